/**
 * Carries out `recover --live` and `restore --live`. live-plan.ts decides, and store/node/recovery
 * is the nodes' part.
 */
import { asLogIndex, asTerm, type NodeId } from '../../base/brand.ts';
import type { Clock } from '../../base/clock.ts';
import { ClusterError } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { formatLine, type TypedFlags } from '../../base/text/advised-line.ts';
import { formatCountWithNoun, joinWithConjunction as list } from '../../base/text/wording.ts';
import type { MemberAddress } from '../../protocol/calls/answers.ts';
import {
  clusterIdOf,
  type RecoveryState,
  type Successor,
} from '../../protocol/calls/recovery-methods.ts';
import { type ClusterLevel, FIRST_LEVEL } from '../../protocol/raft/level.ts';
import {
  hasIntactQuorum,
  idsOf,
  losesNothing,
  Obstacle,
  originOf,
} from '../../store/offline/recovery/plan.ts';
import {
  assertEmpty,
  assertOnlyCluster,
  awaitsNewCluster,
  chooseReceiver,
  chooseSurvivor,
  isWorking,
  type LivePlan,
  planLive,
} from './live-plan.ts';
import type { MemberCalls, Survey } from './member-calls.ts';
import { UploadWindow } from './upload-window.ts';
import { waitForMembers } from './wait-for-members.ts';

interface BackupIdentity {
  readonly keysHash: string;
  readonly revision: number;
  /** Default: FIRST_LEVEL. */
  readonly level?: ClusterLevel;
}

export interface LiveRestore {
  /** Passes the backup to `send` part by part. It is called once. */
  readonly readBackup: (send: (bytes: Buffer) => Promise<unknown>) => Promise<BackupIdentity>;
  /**
   * `restore` needs a store without keys, and `replace` does not. `empty` begins without a backup,
   * so every member must answer.
   */
  readonly mode: 'restore' | 'replace' | 'empty';
  /** Loads the backup even if the store has come from it. */
  readonly again?: boolean;
  /** What the user can do if the store has keys. */
  readonly advice: {
    readonly whileServing: string;
    readonly whileHalted: string;
    /** The store has come from this backup, and has changed since. */
    readonly afterChanges?: string;
  };
}

export interface LiveOptions {
  readonly calls: MemberCalls;
  readonly clock: Clock;
  /** A new random id, which becomes that of the cluster. */
  readonly attempt: string;
  readonly destroyed: readonly string[];
  /** The flags that select this cluster in an advised command. */
  readonly clusterFlags?: TypedFlags;
  /** Absent for a recovery from the members' logs. */
  readonly restore?: LiveRestore;
  /**
   * For a recovery: returns the parts of a backup that has more than the members' logs, or null.
   */
  readonly findBetterData?: (plan: LivePlan) => Promise<Iterable<Buffer> | null>;
  /**
   * For a recovery: members that still have their whole logs in memory, but whose next start may
   * fail.
   */
  readonly withDamagedFiles?: readonly NodeId[];
  /** Asked before the first change. If it declines, the result is null. */
  readonly confirm: (plan: LivePlan) => Promise<boolean>;
  readonly onProgress: (text: string) => void;
  readonly onStage?: (stage: LiveStage) => void;
}

/** While `leaving`, some members may still be in the old cluster. From `founding` on, none is. */
export type LiveStage = 'leaving' | 'founding';

export interface LiveResult {
  readonly successor: Successor;
  readonly members: readonly RecoveryState[];
  /** The plan that was carried out; null if an earlier run had already begun the cluster. */
  readonly plan: LivePlan | null;
}

/**
 * The member that is to begin the new cluster, or the best one of the cluster that an earlier run
 * has begun.
 */
type Start = Founding | { readonly begun: RecoveryState };

interface Founding {
  readonly founder: RecoveryState;
  /** Whether the founder has received the data, instead of using its own log. */
  readonly hasUpload: boolean;
}

/** Resolves once the new cluster serves. Rejects with a ClusterError that says what was changed. */
export async function recoverLive(
  options: LiveOptions,
  survey: Survey,
): Promise<LiveResult | null> {
  const { attempt, confirm, restore } = options;
  const plan = await beforeChanges(async () => planLive(survey, options.clusterFlags));
  const start = await beforeChanges(async () =>
    restore === undefined ? prepareRecovery(options, plan) : prepareRestore(options, restore, plan),
  );
  if ('begun' in start) return { ...(await resume(options, plan, start.begun)), plan: null };
  if (!(await confirm(plan))) return null;

  await beforeChanges(() => assertStillEmpty(options, plan));
  const final = await leaveAndFound(options, plan, start).catch((error: unknown) => {
    const left = 'Members that have left the old cluster keep their data, but do not serve';
    if (error instanceof Obstacle) {
      throw new ClusterError(`${left}. The cluster has changed in the meantime: ${error.message}`);
    }
    throw error instanceof RpcError
      ? new ClusterError(`${error.message}\n${left} until you repeat the command.`)
      : error;
  });

  return { ...(await waitForMembers(options, attempt, final.members.map(addressOf))), plan: final };
}

function beforeChanges<T>(step: () => Promise<T>): Promise<T> {
  return step().catch((error: unknown) => {
    if (error instanceof RpcError) throw new ClusterError(describeEarlyFailure(error));
    throw error instanceof Obstacle
      ? new ClusterError(`Nothing was changed: ${error.message}`)
      : error;
  });
}

/**
 * The members finish an interrupted run by themselves, and close their connections when they join
 * its new cluster.
 */
function describeEarlyFailure({ kind, message }: RpcError): string {
  if (kind !== 'UNKNOWN_OUTCOME' && kind !== 'NO_QUORUM' && kind !== 'SHUTTING_DOWN') {
    return `${message} Nothing was changed.`;
  }
  const advice =
    'If an earlier run was interrupted, the members may still be finishing it. Wait a few seconds, and repeat the command.';
  return `${message} This run has changed nothing.\n${advice}`;
}

/** The number of revisions since a restore or a recovery began the cluster. */
export const countLaterChanges = (state: RecoveryState): number =>
  Math.max(0, state.revision - originOf(state));

const leftIn = ({ members }: LivePlan): readonly NodeId[] =>
  idsOf(members.filter(({ departure }) => departure !== undefined));

const addressOf = ({ id, members }: RecoveryState): MemberAddress => ({
  id,
  url: members.find((member) => member.id === id)?.url ?? '',
});

async function prepareRecovery(options: LiveOptions, plan: LivePlan): Promise<Start> {
  const { clusterFlags, destroyed, findBetterData, withDamagedFiles = [] } = options;
  const { best } = plan;
  const intact = plan.intact.filter(({ id }) => !withDamagedFiles.includes(id));
  if (isWorking(plan) && hasIntactQuorum({ ...plan, intact })) {
    const isFromRecovery =
      best?.successor !== undefined &&
      (best.successor.backupHash === undefined || findBetterData !== undefined);
    if (isFromRecovery && isFresh(best)) return { begun: best };
    throw new Obstacle(
      `a majority is intact (${idsOf(plan.intact).join(', ')}), so the cluster needs no recovery.`,
    );
  }
  assertOnlyCluster(plan, destroyed, leftIn(plan));

  const parts = (await findBetterData?.(plan)) ?? null;
  if (parts === null) return { founder: chooseSurvivor(plan, clusterFlags), hasUpload: false };

  const founder = chooseReceiver(plan);
  const upload = beginUpload(options, founder.id);
  for (const bytes of parts) await upload.send(bytes);
  await upload.finish();
  return { founder, hasUpload: true };
}

function hasSameLogs(before: LivePlan, after: LivePlan): boolean {
  const describeEnds = ({ members }: LivePlan): string =>
    members.map(({ id, last }) => `${id} ${last.index} ${last.term}`).join();
  return describeEnds(before) === describeEnds(after);
}

/**
 * The backup can be read only once, and only its end shows whether the store has come from it. If
 * the store has come from any backup, a refusal therefore waits until the whole file is read.
 */
async function prepareRestore(
  options: LiveOptions,
  restore: LiveRestore,
  plan: LivePlan,
): Promise<Start> {
  const restored = findRestored(plan, restore);
  let refusal: unknown = null;
  const refuse = (error: unknown): null => {
    if (restored === null) throw error;
    refusal = error;
    return null;
  };

  let receiver: RecoveryState | null;
  try {
    receiver = admitBackup(options, restore, plan);
  } catch (error) {
    receiver = refuse(error);
  }

  const upload = receiver === null ? null : beginUpload(options, receiver.id);
  const giveUp = (error: unknown): void => {
    receiver = refuse(error);
  };

  const backup = await restore.readBackup(async (bytes) => {
    if (receiver !== null) await upload?.send(bytes).catch(giveUp);
  });

  if (receiver !== null) await upload?.finish().catch(giveUp);
  if (restored !== null && hasComeFrom(restored, backup)) {
    return keepRestored(options, restore, plan, restored);
  }
  if (receiver === null) throw refusal;

  await assertMembersCanRead(options, plan, backup);
  return { founder: receiver, hasUpload: true };
}

/** A member of release 0.15.0 would leave the old cluster, and the new one would refuse it. */
async function assertMembersCanRead(
  { calls }: LiveOptions,
  { members }: LivePlan,
  { level = FIRST_LEVEL }: BackupIdentity,
): Promise<void> {
  if (level === FIRST_LEVEL) return;

  const statuses = await Promise.all(members.map(({ id }) => calls.statusOf(id)));
  const old = statuses
    .filter((status) => status !== null)
    .filter((status) => status.level === undefined);
  if (old.length === 0) return;

  const names = list(old.map(({ id }) => id));
  throw new Obstacle(
    `the backup needs format ${level}, which ${names} cannot read. Upgrade ${names}, and repeat the command.`,
  );
}

/** A backup from the origin on was taken after that restore, even if it has the same keys. */
const hasComeFrom = (
  { successor }: RecoveryState,
  { keysHash, revision }: BackupIdentity,
): boolean => successor?.backupHash === keysHash && revision < successor.origin;

/** A repeated restore loads nothing. It succeeds only if the store is then what was asked for. */
function keepRestored(
  { clusterFlags }: LiveOptions,
  { advice, mode }: LiveRestore,
  plan: LivePlan,
  restored: RecoveryState,
): Start {
  const changes = formatCountWithNoun(countLaterChanges(restored), 'later change');
  if (!isWorking(plan)) {
    const recover = formatLine('argv', 'recover --live', [], clusterFlags);
    throw new Obstacle(
      `this backup is already restored, but the cluster has lost its majority since. To keep its ${changes}, start the other members, or run ${recover}`,
    );
  }
  if (mode === 'replace' && !isFresh(restored)) {
    throw new Obstacle(
      `this backup was restored before, and the store has ${changes}. ${advice.afterChanges ?? ''}`,
    );
  }

  return { begun: restored };
}

function beginUpload({ attempt, calls, clock }: LiveOptions, receiver: NodeId): UploadWindow {
  return new UploadWindow(clock, (offset, bytes) =>
    calls.call(receiver, 'recovery.upload', { attempt, offset, bytes: bytes.toString('base64') }),
  );
}

/**
 * The best member, if the store has come from a backup, and loading that backup again would be a
 * mistake.
 */
function findRestored(plan: LivePlan, { again, mode }: LiveRestore): RecoveryState | null {
  if (again === true) return null;
  const { best } = plan;
  // Members leave only for a command that was confirmed, and that must be able to finish.
  if (
    best?.successor?.backupHash === undefined ||
    best.keys === 0 ||
    awaitsNewCluster(plan) ||
    mode === 'empty'
  ) {
    return null;
  }

  return isWorking(plan) || countLaterChanges(best) > 0 || best.hasUnappliedWrites ? best : null;
}

/** Returns the member that gets the backup. */
function admitBackup(
  { destroyed }: LiveOptions,
  { advice, mode }: LiveRestore,
  plan: LivePlan,
): RecoveryState {
  if (mode === 'empty' && plan.silent.size > 0) {
    throw new Obstacle(
      `there is no answer from ${list([...plan.silent.keys()])}, which may have data. Start every member.`,
    );
  }
  assertOnlyCluster(plan, destroyed, leftIn(plan));
  if (mode !== 'replace') {
    assertEmpty(plan.members, isWorking(plan) ? advice.whileServing : advice.whileHalted);
  }
  return chooseReceiver(plan);
}

/**
 * A program may have written during the upload or the question. A refusal at this point leaves the
 * cluster serving.
 */
async function assertStillEmpty(
  { calls, restore }: LiveOptions,
  { members }: LivePlan,
): Promise<void> {
  if (restore === undefined || restore.mode === 'replace') return;
  const states = await Promise.all(members.map(({ id }) => calls.call(id, 'recovery.state', {})));
  assertEmpty(states, restore.advice.whileServing);
}

/**
 * Whether the cluster has not changed any key since it began, or its founder is still the only
 * voter.
 */
function isFresh(state: RecoveryState): boolean {
  const { joining, voters } = state.configuration;
  return state.revision === originOf(state) || (voters.length === 1 && joining.length > 0);
}

/**
 * A cluster that is already in use may have members that are down, so only a fresh one is awaited.
 */
async function resume(
  options: LiveOptions,
  { members }: LivePlan,
  begun: RecoveryState,
): Promise<Omit<LiveResult, 'plan'>> {
  const clusterId = clusterIdOf(begun);
  const { successor } = begun;
  if (successor === undefined || isFresh(begun)) {
    return waitForMembers(options, clusterId, begun.members);
  }
  return { successor, members: members.filter((state) => clusterIdOf(state) === clusterId) };
}

async function leaveAndFound(
  options: LiveOptions,
  shown: LivePlan,
  start: Founding,
): Promise<LivePlan> {
  const { attempt, calls, clock, clusterFlags, destroyed, onProgress, restore } = options;
  const after = Math.max(...shown.members.map(originOf));
  const states: RecoveryState[] = [];
  options.onStage?.('leaving');

  // All attempts go through the members in the same order, so the loser of a race stops at the
  // first one.
  for (const state of shown.members) {
    onProgress(`${state.id} is leaving the old cluster`);
    const replaces = state.departure?.attempt ?? clusterIdOf(state);
    states.push(await calls.call(state.id, 'recovery.leave', { attempt, after, replaces }));
  }

  const plan = planLive({ states, failures: shown.silent }, clusterFlags);
  assertOnlyCluster(plan, destroyed, leftIn(shown));
  const isRestore = restore !== undefined;
  if (isRestore && restore.mode !== 'replace') {
    assertEmpty(plan.members, restore.advice.whileHalted);
  }

  if (!isRestore && losesNothing(shown) && !losesNothing(plan)) {
    throw new Obstacle('writes may be lost. Repeat the command.');
  }
  if (!isRestore && start.hasUpload && !hasSameLogs(shown, plan)) {
    throw new Obstacle('the copies are out of date. Copy them again.');
  }

  const founder = start.hasUpload ? start.founder : chooseSurvivor(plan, clusterFlags);
  const { joining = [], learners = [], removed = [] } = plan.best?.configuration ?? {};
  options.onStage?.('founding');
  onProgress(`${founder.id} is writing the data of the new cluster`);
  const founding = calls.call(founder.id, 'recovery.found', {
    attempt,
    last: start.hasUpload ? null : founder.last,
    highest: {
      index: asLogIndex(
        Math.max(after, ...states.flatMap(({ last, revision }) => [last.index, revision])),
      ),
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
