/** Must be the first import of every program, and import nothing: other modules fail on older versions. */
const oldest = 26;

if (Number.parseInt(process.versions.node, 10) < oldest) {
  console.error(
    `Conclave needs Node.js ${oldest} or later; ${process.execPath} is ${process.versions.node}. See https://nodejs.org/en/download`,
  );
  // Same exit code as for an invalid configuration: no supervisor restarts the program.
  process.exit(78);
}
