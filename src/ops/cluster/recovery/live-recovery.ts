/** Carries out `recover --live` and `restore --live`. live-plan.ts decides, and store/node/recovery is the nodes' part. */
import { asLogIndex, asTerm, type NodeId } from '../../../base/brand.ts';
import { type Clock, sleep } from '../../../base/clock.ts';
import { ClusterError, errorMessageOf } from '../../../base/cluster-error.ts';
import { RpcError } from '../../../base/errors.ts';
import { joinWithConjunction as list } from '../../../base/text/wording.ts';
import type { MemberAddress } from '../../../store/net/api/service.ts';
import { listMemberIds } from '../../../store/raft/quorum.ts';
import { clusterIdOf, type RecoveryState, type Successor } from '../../../store/wire/recovery-methods.ts';
import {
  assertOnlyCluster,
  chooseReceiver,
  chooseSurvivor,
  idsOf,
  isWorking,
  type LivePlan,
  losesNothing,
  Obstacle,
  originOf,
  planLive,
} from './live-plan.ts';
import type { MemberCalls, Survey } from './member-calls.ts';

const POLL_MS = 200;
/** How long the command waits without any change. A member shows none while it receives or loads a large snapshot. */
const STALLED_MS = 60_000;
const STALLED_MS_PER_KEY = 0.1;

export interface LiveOptions {
  readonly calls: MemberCalls;
  readonly clock: Clock;
  /** A new random id, which becomes that of the cluster. */
  readonly attempt: string;
  readonly destroyed: readonly string[];
  readonly needsEveryMember?: boolean;
  /** For a restore: passes the backup to `send` part by part, and returns the hash of its keys. It is called once. */
  readonly readBackup?: (send: (bytes: Buffer) => Promise<unknown>) => Promise<string>;
  /** Asked before the first change. If it declines, the result is null. */
  readonly confirm: (plan: LivePlan) => Promise<boolean>;
  readonly onProgress: (text: string) => void;
}

export interface LiveResult {
  readonly successor: Successor;
  readonly members: readonly RecoveryState[];
  /** The plan that was carried out; null if an earlier run had already begun the cluster. */
  readonly plan: LivePlan | null;
}

/** Resolves once every member serves in the new cluster. Rejects with a ClusterError that says what was changed. */
export async function recoverLive(options: LiveOptions, survey: Survey): Promise<LiveResult | null> {
  const { attempt, confirm } = options;
  const prepared = await prepare(options, survey).catch((error: unknown) => {
    if (error instanceof RpcError) throw new ClusterError(`${error.message} Nothing was changed.`);
    throw error instanceof Obstacle ? new ClusterError(`Nothing was changed: ${error.message}`) : error;
  });
  const { founder, isFounded, plan } = prepared;
  if (isFounded) return { ...(await waitForMembers(options, clusterIdOf(founder), founder.members)), plan: null };
  if (!(await confirm(plan))) return null;
  const final = await leaveAndFound(options, plan, founder).catch((error: unknown) => {
    const left = 'Members that have left the old cluster keep their data, but do not serve';
    if (error instanceof Obstacle) throw new ClusterError(`The cluster has changed in the meantime: ${error.message}\n${left}.`);
    throw error instanceof RpcError ? new ClusterError(`${error.message}\n${left} until you repeat the command.`) : error;
  });
  return { ...(await waitForMembers(options, attempt, final.members.map(addressOf))), plan: final };
}

const leftIn = ({ members }: LivePlan): readonly NodeId[] => idsOf(members.filter(({ departure }) => departure !== undefined));

const addressOf = ({ id, members }: RecoveryState): MemberAddress => ({
  id,
  url: members.find((member) => member.id === id)?.url ?? '',
});

async function prepare(
  { attempt, calls, destroyed, needsEveryMember, readBackup }: LiveOptions,
  survey: Survey,
): Promise<{ readonly plan: LivePlan; readonly founder: RecoveryState; readonly isFounded: boolean }> {
  const plan = planLive(survey);
  const { best } = plan;
  if (best?.successor !== undefined && isWorking(plan) && isFresh(best)) {
    // The backup can be read only once. If the cluster has keys, any other backup is refused anyway.
    const isSame =
      readBackup === undefined
        ? best.successor.backupHash === undefined
        : best.keys > 0 && best.successor.backupHash === (await readBackup(async () => {}));
    if (isSame) return { plan, founder: best, isFounded: true };
  }
  if (readBackup === undefined && isWorking(plan))
    throw new Obstacle(`a majority is intact (${idsOf(plan.intact).join(', ')}), so the cluster needs no recovery.`);
  if (needsEveryMember === true && plan.silent.size > 0)
    throw new Obstacle(`there is no answer from ${list([...plan.silent.keys()])}, which may have data. Start every member.`);
  assertOnlyCluster(plan, destroyed, leftIn(plan));
  const founder = readBackup === undefined ? chooseSurvivor(plan) : chooseReceiver(plan);
  let sentBytes = 0;
  await readBackup?.(async (bytes) => {
    await calls.call(founder.id, 'recovery.upload', { attempt, offset: sentBytes, bytes: bytes.toString('base64') });
    sentBytes += bytes.length;
  });
  return { plan, founder, isFounded: false };
}

/** Whether the cluster has not changed any key since it began, or its founder is still the only voter. */
function isFresh(state: RecoveryState): boolean {
  const { joining, voters } = state.configuration;
  return state.revision === originOf(state) || (voters.length === 1 && joining.length > 0);
}

async function leaveAndFound(options: LiveOptions, shown: LivePlan, receiver: RecoveryState): Promise<LivePlan> {
  const { attempt, calls, clock, destroyed, onProgress, readBackup } = options;
  const after = Math.max(...shown.members.map(originOf));
  const states: RecoveryState[] = [];
  // All attempts go through the members in the same order, so the loser of a race stops at the first one.
  for (const state of shown.members) {
    onProgress(`${state.id} is leaving the old cluster`);
    const replaces = state.departure?.attempt ?? clusterIdOf(state);
    states.push(await calls.call(state.id, 'recovery.leave', { attempt, after, replaces }));
  }
  const plan = planLive({ states, failures: shown.silent });
  assertOnlyCluster(plan, destroyed, leftIn(shown));
  const isRestore = readBackup !== undefined;
  if (isRestore) chooseReceiver(plan);
  else if (losesNothing(shown) && !losesNothing(plan)) throw new Obstacle('writes may be lost. Repeat the command.');
  const founder = isRestore ? receiver : chooseSurvivor(plan);
  const { joining = [], learners = [], removed = [] } = plan.best?.configuration ?? {};
  onProgress(`${founder.id} is writing the data of the new cluster`);
  const founding = calls.call(founder.id, 'recovery.found', {
    attempt,
    last: isRestore ? null : founder.last,
    highest: {
      index: asLogIndex(Math.max(after, ...states.flatMap(({ last, revision }) => [last.index, revision]))),
      term: asTerm(Math.max(...states.map(({ term }) => term))),
    },
    now: Math.floor(clock.wallTime()),
    members: plan.members.map(addressOf),
    learners: learners.filter((id) => !joining.includes(id)),
    removed: [...removed.filter((id) => !idsOf(plan.members).includes(id)), ...plan.silent.keys()],
  });
  await founding.catch((error: unknown) => {
    // The founder closes its connections to start again, which may cut off its response.
    if (!(error instanceof RpcError) || error.kind !== 'UNKNOWN_OUTCOME') throw error;
  });
  return plan;
}

async function waitForMembers(
  { calls, clock, onProgress }: LiveOptions,
  clusterId: string,
  addresses: readonly MemberAddress[],
): Promise<Omit<LiveResult, 'plan'>> {
  let shown = '';
  let changedAt = clock.now();
  for (; ; await sleep(clock, POLL_MS)) {
    const answers = await Promise.all(addresses.map(({ id, url }) => calls.stateOf(id, [url]).catch(errorMessageOf)));
    const members = answers.filter((answer) => typeof answer !== 'string').filter((state) => clusterIdOf(state) === clusterId);
    const serving = idsOf(members.filter(hasJoined));
    const missing = addresses.map(({ id }) => id).filter((id) => !serving.includes(id));
    const successor = members[0]?.successor;
    if (successor !== undefined && missing.length === 0) return { successor, members };
    const text = `waiting for ${list(missing)} to join the new cluster`;
    if (text !== shown) {
      shown = text;
      changedAt = clock.now();
      onProgress(text);
    }
    if (clock.now() - changedAt < STALLED_MS + STALLED_MS_PER_KEY * (successor?.keys ?? 0)) continue;
    const problems = answers.filter((answer) => typeof answer === 'string').map((problem) => `\n  ${problem}`);
    const next = successor === undefined ? 'It may not have begun' : 'It has begun, and its nodes continue by themselves';
    throw new ClusterError(`Stopped ${text}. ${next}. Repeat the command, or run raftkv-tui doctor.${problems.join('')}`);
  }
}

function hasJoined(state: RecoveryState): boolean {
  const { configuration, disk, halt, id, leader, revision } = state;
  const isSettled = configuration.outgoing.length === 0 && !configuration.joining.includes(id);
  const hasData = disk === 'whole' && revision >= originOf(state);
  return hasData && halt === undefined && leader !== null && isSettled && listMemberIds(configuration).includes(id);
}
