/** Waits until all members serve in the cluster that a restore or a recovery has begun. */
import type { NodeId } from '../../base/brand.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import { ClusterError, errorMessageOf } from '../../base/cluster-error.ts';
import { formatLine, type TypedFlags } from '../../base/text/advised-line.ts';
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { MemberAddress } from '../../protocol/calls/answers.ts';
import {
  clusterIdOf,
  type RecoveryState,
  type Successor,
} from '../../protocol/calls/recovery-methods.ts';
import { listMemberIds } from '../../protocol/raft/quorum.ts';
import type { MemberStatus } from '../../protocol/status/status.ts';
import { idsOf, originOf } from '../../store/offline/recovery/plan.ts';
import type { MemberCalls } from './member-calls.ts';

const POLL_MS = 200;
/**
 * How long the command waits without any progress. A member shows none while it loads a large
 * snapshot.
 */
const STALLED_MS = 60_000;
const STALLED_MS_PER_KEY = 0.1;
/** Without a terminal, each change of the text is a new line. */
const SHOWN_PERCENT_STEP = 10;

export interface WaitOptions {
  readonly calls: Pick<MemberCalls, 'stateOf' | 'peersOf'>;
  readonly clock: Clock;
  /** The flags that select this cluster in an advised command. */
  readonly clusterFlags?: TypedFlags;
  readonly onProgress: (text: string) => void;
}

type Peers = MemberStatus['peers'];

export async function waitForMembers(
  { calls, clock, clusterFlags, onProgress }: WaitOptions,
  clusterId: string,
  addresses: readonly MemberAddress[],
): Promise<{ readonly successor: Successor; readonly members: readonly RecoveryState[] }> {
  const progress = new JoinProgress();
  let shown = '';
  let changedAt = clock.now();
  for (; ; await sleep(clock, POLL_MS)) {
    const answers = await Promise.all(
      addresses.map(({ id, url }) => calls.stateOf(id, [url]).catch(errorMessageOf)),
    );
    const members = answers
      .filter((answer) => typeof answer !== 'string')
      .filter((state) => clusterIdOf(state) === clusterId);
    const serving = idsOf(members.filter(hasJoined));
    const missing = addresses.map(({ id }) => id).filter((id) => !serving.includes(id));
    const successor = members[0]?.successor;
    if (successor !== undefined && missing.length === 0) return { successor, members };
    const leader = members.find((state) => state.id === state.leader);
    const peers =
      leader === undefined
        ? []
        : (await calls.peersOf(leader.id)).filter(({ id }) => missing.includes(id));
    if (progress.update(missing, peers, leader?.last.index ?? 0)) changedAt = clock.now();
    const text = `waiting for ${list(missing)} to join the new cluster${describeTransfers(peers)}`;
    if (text !== shown) onProgress(text);
    shown = text;
    if (clock.now() - changedAt >= STALLED_MS + STALLED_MS_PER_KEY * (successor?.keys ?? 0)) {
      throw giveUp(text, successor, answers, clusterFlags);
    }
  }
}

/**
 * Only a new low of the remaining work counts, so that neither clients' writes nor a transfer that
 * restarts prolong the wait.
 */
class JoinProgress {
  readonly #lows = new Map<string, number>();

  update(missing: readonly NodeId[], peers: Peers, lastIndex: number): boolean {
    const changes = peers.map(({ id, matchIndex, snapshot }) =>
      snapshot === undefined
        ? this.#lower(`entries for ${id}`, lastIndex - matchIndex)
        : this.#lower(
            `${snapshot.totalBytes} bytes for ${id}`,
            snapshot.totalBytes - snapshot.receivedBytes,
          ),
    );
    return this.#lower(`members ${missing.join()}`, 0) || changes.includes(true);
  }

  #lower(work: string, left: number): boolean {
    if (left >= (this.#lows.get(work) ?? Number.POSITIVE_INFINITY)) return false;
    this.#lows.set(work, left);
    return true;
  }
}

function describeTransfers(peers: Peers): string {
  const shares = peers.flatMap(({ snapshot }) =>
    snapshot ? snapshot.receivedBytes / Math.max(1, snapshot.totalBytes) : [],
  );
  const percent = SHOWN_PERCENT_STEP * Math.floor((100 * Math.min(...shares)) / SHOWN_PERCENT_STEP);
  return shares.length === 0 || percent === 0 ? '' : ` (${percent} % of the data sent)`;
}

function giveUp(
  text: string,
  successor: Successor | undefined,
  answers: readonly (RecoveryState | string)[],
  clusterFlags?: TypedFlags,
): ClusterError {
  const problems = answers
    .filter((answer) => typeof answer === 'string')
    .map((problem) => `\n  ${problem}`);
  const next =
    successor === undefined
      ? 'It may not have begun'
      : 'It has begun, and its nodes continue by themselves';
  const doctor = formatLine('argv', 'doctor', [], clusterFlags);
  return new ClusterError(
    `Stopped ${text}. ${next}. Repeat the command, or run ${doctor}${problems.join('')}`,
  );
}

function hasJoined(state: RecoveryState): boolean {
  const { configuration, disk, halt, id, leader, revision } = state;
  const isSettled = configuration.outgoing.length === 0 && !configuration.joining.includes(id);
  const hasData = disk === 'whole' && revision >= originOf(state);
  return (
    hasData &&
    halt === undefined &&
    leader !== null &&
    isSettled &&
    listMemberIds(configuration).includes(id)
  );
}
