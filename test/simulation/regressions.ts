import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Plan } from './plan.ts';
import { readPlan } from './stored-plan.ts';

/**
 * Shrunk plans that once exposed a bug of the program or of the simulator. Each checks a rule, which also has a unit test:
 *
 * - change-before-snapshot: a change of members is not applied after the core has accepted a later snapshot
 * - cluster-time-jump: a leader continues the cluster time at the end of its log, even if it has seen a later one
 * - concurrent-snapshots: a follower fetches no snapshot while it installs another one
 * - damage-after-crash: in a log without a seal, damage to the newest record is a torn write
 * - empty-state-write: the state starts no write when nothing is queued
 * - failed-state-write: a failed write of any file of the state ends the node with `DISK_FAILED`
 * - idle-state-failure: a state that cannot be written ends the node at once, not with the next request
 * - late-refusal: a deposed leader's refusal of a change of members is not final
 * - page-opened-offline: a page loads the messages of the open conversation again if that has failed
 * - page-order-in-new-session: a page's new session sends the waiting messages before newer ones
 * - page-read-mark-of-lost-session: a page's new session repeats the read marks that the cluster lacks
 * - page-thread-in-new-session: a page's new session loads the open thread again
 * - paused-leader: the simulated operator trusts only a leader of the newest term
 * - read-from-failing-disk: a read that meets a failing disk is `UNAVAILABLE`, so that the client asks another node
 * - refusal-after-unknown: a refusal is not final while an earlier attempt may be in the log
 * - resumed-unknown-session, resumed-unknown-session-twice: a client that resumes an unknown session begins a new one
 * - reused-request-number: a restarted client does not reuse the number of a request that is still in transit
 * - same-number-after-restarts: two restarts of a client begin at different numbers
 * - truncated-snapshot: a snapshot is used only if everything that its sender announced has arrived
 * - unknown-leader-number: a node that knows the leader's member id learns its node number later
 * - unreported-removal: a removed member is notified whenever it sends something
 * - upload-through-proxy: an upload is repeated often enough to reach another node through a proxy
 * - upload-to-failing-disk: a chunk that cannot be written is `UNAVAILABLE`, so that the client uses another node
 */
export function loadRegressions(): readonly { readonly name: string; readonly plan: Plan }[] {
  const directory = fileURLToPath(new URL('./regressions/', import.meta.url));
  const names = readdirSync(directory).sort();
  return names.map((name) => ({ name, plan: readPlan(`${directory}/${name}`) }));
}
