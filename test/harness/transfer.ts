/** Exports and imports a chat state in memory. */

import { systemClock } from '../../src/base/system-clock.ts';
import { type Line, LineImport } from '../../src/cli/transfer/line-import.ts';
import { Report } from '../../src/cli/transfer/report.ts';
import type { Target } from '../../src/cli/transfer/target.ts';
import { Exporter } from '../../src/gateway/transfer/exporter.ts';
import type { ExportLine } from '../../src/gateway/transfer/file-exporter.ts';
import { Importer, type ImporterOptions } from '../../src/gateway/transfer/importer.ts';
import { Inventory } from '../../src/gateway/transfer/inventory.ts';
import type { World } from '../chat/support/world.ts';
import { PlainHasher } from './gateway.ts';

/** Such a world has no files. */
const noFiles: ImporterOptions['files'] = {
  get holdings(): never {
    throw new Error('there are no files here');
  },
  get reader(): never {
    throw new Error('there are no files here');
  },
};

export function storeOf(world: World): ConstructorParameters<typeof Exporter>[1] {
  return {
    readStream: async (stream, { from, to, limit }) => {
      world.store();
      const first = world.firsts.get(stream) ?? 1;
      const begin = Math.max(from, first);
      const records = (world.streams.get(stream) ?? []).slice(begin - first, to - first + 1).slice(0, limit);
      return records.map((record, at) => ({ sequence: begin + at, record }));
    },
  };
}

export async function exported(
  world: World,
  files: ConstructorParameters<typeof Exporter>[2] = null,
): Promise<readonly ExportLine[]> {
  const exporter = new Exporter(world.machine, storeOf(world), files, systemClock);
  const lines: ExportLine[] = [];
  for await (const line of exporter.lines()) lines.push(line);
  return lines;
}

/** A node's side of an import, without HTTP. */
export function targetOf(world: World, replaced: Partial<ImporterOptions> = {}): Target {
  const inventory = new Inventory(world.machine, storeOf(world), { names: 'ascii', keepDays: null });
  const importer = new Importer({
    hasher: new PlainHasher(),
    files: noFiles,
    inventory,
    proposeOwn: async (command) => {
      const { result } = world.raw(command);
      return { kind: 'applied', index: world.index, result };
    },
    ...replaced,
  });
  return {
    directory: async () => [...inventory.directory()],
    history: (questions) => inventory.history(questions),
    send: (records) => importer.run(records),
    pause: () => Promise.resolve(),
  };
}

export async function importLines(lines: Iterable<Line>, send: Target['send']): Promise<Report> {
  const report = new Report();
  const into = new LineImport({ send, pause: () => Promise.resolve() }, report);
  let number = 0;
  for (const line of lines) await into.add(line, `line ${++number}`);
  await into.flush();
  return report;
}

export function importInto(world: World, lines: Iterable<Line>): Promise<Report> {
  return importLines(lines, targetOf(world).send);
}
