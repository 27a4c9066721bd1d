/** Makes the log of a real node hang, without special rights: a preloaded module holds its writes back while a marker file exists. */
import { rmSync, writeFileSync } from 'node:fs';

const markerOf = (dataPath: string): string => `${dataPath}.hangs`;

/** The arguments for Node.js. The module is a text because the built drill has no source files. */
export function preloadArguments(dataPath: string): readonly string[] {
  const source = `
    import fs from 'node:fs';
    import { syncBuiltinESMExports } from 'node:module';

    const { write, writeSync } = fs;
    // Writes to stdout have no position.
    const hangs = (values) => typeof values[4] === 'number' && fs.existsSync(${JSON.stringify(markerOf(dataPath))});
    fs.write = (...values) => (hangs(values) ? setTimeout(fs.write, 10, ...values) : write(...values));
    fs.writeSync = (...values) => {
      while (hangs(values)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
      return writeSync(...values);
    };
    syncBuiltinESMExports();`;
  return ['--import', `data:text/javascript,${encodeURIComponent(source)}`];
}

export function setDiskHanging(dataPath: string, hangs: boolean): void {
  if (hangs) writeFileSync(markerOf(dataPath), '');
  else rmSync(markerOf(dataPath), { force: true });
}
