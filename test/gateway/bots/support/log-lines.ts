import type { LogFields, Logger } from '../../../../src/base/logger.ts';

/** A logger that keeps the lines of all levels. */
export function recordLog(): { readonly logger: Logger; readonly lines: string[] } {
  const lines: string[] = [];
  const write = (fields: LogFields, text: string): void =>
    void lines.push(`${text} ${JSON.stringify(fields)}`);
  const logger: Logger = { debug: write, info: write, warn: write, error: write, child: () => logger };
  return { logger, lines };
}
