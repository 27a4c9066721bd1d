import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { programArguments } from '../harness/built-programs.ts';

async function run(
  program: 'drill' | 'bench',
  ...args: readonly string[]
): Promise<{ code: unknown; out: string; err: string }> {
  const child = spawn(process.execPath, [...programArguments(program), ...args]);
  const ended = once(child, 'close');
  const [out, err] = await Promise.all([text(child.stdout), text(child.stderr)]);
  const [code] = await ended;
  return { code, out, err };
}

t.test('bench: refuses flags that would be ignored', async (t) => {
  t.match(await run('bench', '--peers', '--idle'), {
    code: 64,
    err: /--peers and --idle exclude each other/,
  });
  t.match(await run('bench', '--people', '50', '--minimal', '--stop'), {
    code: 64,
    err: /exclude each other/,
  });
  t.match(await run('bench', '--stop'), { code: 64, err: /--stop needs --people/ });
  t.match(await run('bench', '--bare'), { code: 64, err: /--bare needs --fan-out/ });
  t.match(await run('bench', '--picture', 'a.svg'), { code: 64, err: /--picture needs --peers/ });
  t.match(await run('bench', '--idle', '--conversations', '9'), { code: 64, err: /exclude each other/ });
});

t.test('drill: refuses flags that do not fit together', async (t) => {
  t.match(await run('bench', '--people', '50', '--hang', '--stop'), { code: 64, err: /exclude each other/ });
  t.match(await run('drill', '--round-trip', '9', '--damage', '1'), { code: 64, err: /exclude each other/ });
  t.match(await run('drill', '--power-cuts', '1', '--file-system', 'fat'), { code: 64, err: /not "fat"/ });
  t.match(await run('drill', '--transfers', '1', '--nodes', '1'), { code: 64, err: /needs 3 or 5 nodes/ });
});

t.test('drill: with --round-trip, an outage takes several of them', async (t) => {
  const { code, out, err } = await run(
    'drill',
    '--round-trip',
    '90',
    '--kills',
    '1',
    '--rate',
    '50',
    '--json',
  );
  t.equal(code, 0, err);
  t.ok(JSON.parse(out).maxMs > 3 * 90);
});

t.test('drill and bench: they print help and version, and refuse invalid flags in one line', async (t) => {
  const [help, version, unknown, outside, notNumber] = await Promise.all([
    run('drill', '--help'),
    run('bench', '--version'),
    run('bench', '--colour', 'blue'),
    run('drill', '--nodes', '4'),
    run('drill', '--kills', 'many'),
  ]);
  t.match(help, { code: 0, err: '' });
  t.match(help.out, /--kills N/);
  t.match(version, { code: 0, out: /^conclave \d+\.\d+\.\d+\n$/ });
  t.match(unknown, { code: 64, out: '', err: /^[^\n]*--colour[^\n]*\n$/ });
  t.match(outside, { code: 64, err: /--nodes must be 1 or 3 or 5, not "4"/ });
  t.match(notNumber, { code: 64, err: /--kills must be a whole number from 0 to 1000/ });
});
