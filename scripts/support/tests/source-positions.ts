/** Maps the positions in a failed test's output to the sources. With `--enable-source-maps`, each passing file would pay up to a second for it. */
import { existsSync, readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { dirname, relative, resolve } from 'node:path';

const inDiagnostics = /fileName: (\S+\.js)\n( *)lineNumber: (\d+)\n *columnNumber: (\d+)/g;
const inStack = /(?:file:\/\/)?([^\s(]{1,512}\.js):(\d+):(\d+)/g;

/** Paths are relative to `cwd`. Positions in files without a map stay as they are. */
export function withSourcePositions(output: string, cwd: string): string {
  const maps = new Map<string, SourceMap>();
  const originOf = (file: string, line: string, column: string) => {
    const path = resolve(cwd, `${file}.map`);
    if (!existsSync(path)) return null;
    const map = maps.get(path) ?? new SourceMap(JSON.parse(readFileSync(path, 'utf8')));
    maps.set(path, map);
    const entry = map.findEntry(Number(line) - 1, Number(column) - 1);
    if (!('originalSource' in entry)) return null;
    return {
      file: relative(cwd, resolve(dirname(path), entry.originalSource)),
      line: entry.originalLine + 1,
    };
  };
  return output
    .replace(inDiagnostics, (whole, file, indent, line, column) => {
      const origin = originOf(file, line, column);
      return origin === null ? whole : `fileName: ${origin.file}\n${indent}lineNumber: ${origin.line}`;
    })
    .replace(inStack, (whole, file, line, column) => {
      const origin = originOf(file, line, column);
      return origin === null ? whole : `${origin.file}:${origin.line}`;
    });
}
