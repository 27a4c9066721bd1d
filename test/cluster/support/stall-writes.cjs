/**
 * Preloaded into nodes. Once the file `stall-<pid>` exists in STALL_DIRECTORY, the next synchronous write to the log renames it to
 * `stalled-<pid>`, and blocks until that file is removed.
 */
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');

const wanted = `${process.env.STALL_DIRECTORY}/stall-${process.pid}`;
const stalled = `${process.env.STALL_DIRECTORY}/stalled-${process.pid}`;

fs.writeSync = new Proxy(fs.writeSync, {
  apply(writeSync, self, values) {
    const hasPosition = typeof values[4] === 'number';
    if (hasPosition && fs.existsSync(wanted)) {
      fs.renameSync(wanted, stalled);
      while (fs.existsSync(stalled)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    }
    return Reflect.apply(writeSync, self, values);
  },
});
syncBuiltinESMExports();
