/** Checks that no read mark is lost while its client and session live. Run it before the closing round, whose messages move all marks. */
import type { Violation } from '../checkers/history.ts';
import type { FinishedRun } from './final-checks.ts';

/** Longer than an idle client needs to give up a silent node. */
const TIMEOUT_MS = 20_000;

export async function checkReadMarks(run: FinishedRun): Promise<readonly Violation[]> {
  const { world } = run;
  const endMs = world.nowMs + TIMEOUT_MS;
  while (missingMarks(run).length > 0 && world.nowMs < endMs) await world.run(world.nowMs + 100, () => false);
  return missingMarks(run);
}

function missingMarks({ cluster, users }: FinishedRun): readonly Violation[] {
  const chat = cluster.leader?.chat;
  return users.flatMap(({ name, readMarks }) =>
    Array.from(readMarks).flatMap(([conversation, sequence]): Violation[] => {
      const account = chat?.accountByName(name)?.id ?? 0;
      const read = chat?.conversation(conversation)?.read(account) ?? 0;
      const text = `${name} has marked ${conversation} as read up to ${sequence}, and the cluster has ${read}`;
      return read < sequence ? [{ kind: 'lost', text }] : [];
    }),
  );
}
