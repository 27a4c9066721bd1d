/**
 * `npm run simulate`: runs whole clusters with clients under a virtual clock, network and disk, from seeds. Exit code 0 when all checks
 * pass, 1 when one fails or a mutant is not detected, 64 for a wrong command line.
 */
import '../src/cli/program/require-node.ts';
import { availableParallelism } from 'node:os';
import { CodedError } from '../src/base/errors.ts';
import { type Arguments, type Program, runProgram } from '../src/cli/program/arguments.ts';
import { mutants } from '../test/simulation/mutants/list.ts';
import { isProfile, type ProfileName, profileNames } from '../test/simulation/profiles.ts';
import { readPlan } from '../test/simulation/stored-plan.ts';
import { Summary } from '../test/simulation/summary.ts';
import { searchMutants } from './support/simulate/hunt.ts';
import { runInPool } from './support/simulate/pool.ts';
import { Progress } from './support/simulate/progress.ts';
import { replay } from './support/simulate/replay.ts';
import { describeFailure, summaryJson, summaryTable } from './support/simulate/report.ts';

const program: Program = {
  command: 'npm run simulate --',
  summary:
    'Runs whole clusters with retrying clients in one thread and checks every guarantee. The same seed gives the same run.',
  flags: [
    { name: 'seed', value: 'S', help: 'the first seed (default 1)' },
    { name: 'runs', value: 'N', help: 'how many seeds (default 100)' },
    { name: 'seconds', value: 'V', help: 'virtual seconds of each run with faults (default 100)' },
    { name: 'nodes', value: '1|3|5', help: 'nodes of the cluster (default: 3 or 5, by the seed)' },
    { name: 'profile', value: 'NAME', help: `${profileNames.join(', ')} (default everything)` },
    { name: 'small-bounds', help: 'shrinks queues, batches and caches, so that they overflow' },
    { name: 'trace', value: 'FILE', help: 'with one run: writes a readable trace' },
    {
      name: 'shrink',
      help: 'with one failing run: searches for the fewest faults and operations that still fail',
    },
    {
      name: 'save',
      value: 'FILE',
      help: 'with one run: saves its plan, reduced by --shrink if given',
    },
    { name: 'plan', value: 'FILE', help: 'runs a plan that --save wrote' },
    {
      name: 'mutant',
      value: 'NAME',
      help: 'plants a known bug; the exit code is 1 when it is found, as for any bug',
    },
    {
      name: 'mutants',
      help: 'runs every mutant until its bug is found, with at most --runs seeds each (default 2000)',
    },
    { name: 'workers', value: 'W', help: 'threads (default: one per core)' },
    { name: 'json', help: 'one JSON object on stdout' },
  ],
};

interface Wanted {
  readonly firstSeed: number;
  readonly runs: number;
  readonly seconds: number;
  readonly nodes: number | null;
  readonly profile: ProfileName | null;
  readonly mutant: string | null;
  readonly smallBounds: boolean;
  readonly workers: number;
  readonly json: boolean;
}

function read(args: Arguments): Wanted {
  const nodes = args.integer('nodes', 1, 5) ?? null;
  if (nodes === 2 || nodes === 4) throw new CodedError('USAGE', '--nodes must be 1, 3 or 5');
  const profile = args.text('profile') ?? null;
  if (profile !== null && !isProfile(profile)) {
    throw new CodedError('USAGE', `there is no profile "${profile}"; there are: ${profileNames.join(', ')}`);
  }
  const mutant = args.text('mutant') ?? null;
  if (mutant !== null && !mutants.some(({ name }) => name === mutant)) {
    throw new CodedError(
      'USAGE',
      `there is no mutant "${mutant}"; there are: ${mutants.map(({ name }) => name).join(', ')}`,
    );
  }
  return {
    firstSeed: args.integer('seed', 0, 2 ** 40) ?? 1,
    runs: args.integer('runs', 1, 10_000_000) ?? (args.has('mutants') ? 2_000 : 100),
    seconds: args.integer('seconds', 5, 100_000) ?? 100,
    nodes,
    profile,
    mutant,
    smallBounds: args.has('small-bounds'),
    workers: args.integer('workers', 1, 256) ?? availableParallelism(),
    json: args.has('json'),
  };
}

async function main(args: Arguments): Promise<number> {
  const wanted = read(args);
  const tell = (line: string): void => console.error(line);
  if (args.has('mutants')) return searchMutants(wanted, tell);
  const [traceFile = null, saveFile = null, planFile = null] = ['trace', 'save', 'plan'].map(args.text);
  if (args.has('shrink') || [traceFile, saveFile, planFile].some((file) => file !== null)) {
    const plan = planFile === null ? null : readPlan(planFile);
    return replay({ ...wanted, plan, planFile, traceFile, saveFile, shrink: args.has('shrink'), tell });
  }
  const summary = new Summary();
  const progress = new Progress(wanted.runs, tell);
  await runInPool({ ...wanted, untilFailure: false }, wanted.workers, (report, last) => {
    summary.add(report);
    if (report.findings.length > 0) tell(describeFailure(report, wanted, last));
    progress.show(summary);
  });
  console.log(
    wanted.json ? summaryJson(summary, progress.elapsedMs) : summaryTable(summary, progress.elapsedMs),
  );
  return summary.failures.length === 0 ? 0 : 1;
}

await runProgram(program, main);
