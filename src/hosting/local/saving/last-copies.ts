/** Saves the nodes whose memory may be the last copy of the data, before a command stops them. */
import type { NodeId } from '../../../base/brand.ts';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { majority } from '../../../base/majority.ts';
import { formatCountWithNoun, joinWithConjunction } from '../../../base/text/wording.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import type { LastCopies, SavedCopy } from '../../../cluster/driver.ts';
import {
  findAppliedTerm,
  hasHarmfulDamage,
  whyNotServing,
} from '../../../protocol/status/status.ts';
import { mayHoldLog } from '../../../store/offline/data-files.ts';
import type { SavedMemory } from '../../../store/offline/recovery/memory-schema.ts';
import { clusterFilePaths, readUncheckedClusterConfig } from '../folder/directory.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { hasMemoryList } from '../folder/memory-list.ts';
import { createLocalClusterClient } from '../processes/local-client.ts';
import type { SavedNode } from './node-backup.ts';
import {
  BUSY_TIMEOUT_MS,
  type Danger,
  hasLostData,
  type RunningMember,
  type StopRequest,
  StopSurvey,
} from './stop-survey.ts';

const NONE: LastCopies = { saved: [], notes: [], failures: [], finish: async () => [] };

interface Rescue {
  readonly client: ClusterClient;
  readonly dir: string;
  readonly config: ClusterConfig;
  readonly signal: AbortSignal;
  readonly onProgress: StopRequest['onProgress'];
  /** Leaves the nodes that still run as they were. */
  readonly undo: () => Promise<void>;
}

/**
 * A cluster whose own files cannot be read must still stop, so nothing is saved then. After an
 * abort, the caller must not stop a node.
 */
export async function saveLastCopies(dir: string, request: StopRequest): Promise<LastCopies> {
  const config = await readUncheckedClusterConfig(dir).catch(() => null);
  if (config === null || config.engine !== undefined) return NONE;
  const client = await createLocalClusterClient(dir, config, 'admin').catch(() => null);
  if (client === null) return NONE;

  const survey = new StopSurvey(client, dir, request);
  const undo = async (): Promise<void> => {
    client.close();
    await survey.pauseAgain().catch(() => {});
  };
  const { onProgress, signal = new AbortController().signal } = request;
  try {
    const danger = await survey.findDanger(config);
    const finish: LastCopies['finish'] = (until = signal) =>
      undo().then(() => reviewList(dir, config, until));
    if (danger === null || signal.aborted) return { ...NONE, finish };
    if (!mayNeedRecovery(danger)) {
      return { ...NONE, failures: danger.silent.map(describeSilent), finish };
    }
    return await saveEndangered({ client, dir, config, signal, onProgress, undo }, danger);
  } catch (error) {
    await undo();
    throw error;
  }
}

/** An earlier command may have saved the memory that the nodes no longer have. */
async function reviewList(
  dir: string,
  config: ClusterConfig,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (!hasMemoryList(dir)) return [];

  const { prepareNextSteps } = await import('./next-steps.ts');
  const none = { saved: [], memory: [], lastRuns: [], isHarmless: true };
  return prepareNextSteps(dir, config, none, signal);
}

const mayNeedRecovery = ({ endangered, members }: Danger): boolean =>
  endangered.length > 0 ||
  members.some(({ status }) => status !== null && whyNotServing(status) !== null);

async function saveEndangered(
  rescue: Rescue,
  { endangered, members, silent }: Danger,
): Promise<LastCopies> {
  const { client, config, dir } = rescue;
  const [{ WriteHold }, { prepareNextSteps }, { readLastRuns }] = await Promise.all([
    import('./write-hold.ts'),
    import('./next-steps.ts'),
    import('../folder/saved-memory.ts'),
  ]);

  // Any node that has not halted can acknowledge a write, since a follower forwards it.
  const serving =
    endangered.length === 0
      ? []
      : members.filter(({ status }) => status !== null && status.halted === undefined);
  const hold = new WriteHold(client, dir);
  const unheld = await hold.begin(serving);
  const { copies, failures } = await saveEach(rescue, endangered);

  const saved = copies.map(({ copy }) => copy);
  const placed = (await Promise.all(copies.map((copy) => placeInLog(rescue, copy)))).flat();
  const lastRuns = readLastRuns(dir, config);
  const isHarmless = !endangered.some((each) => hasLostData(each) || hasHarmfulDamage(each.status));
  const mayDropEntries =
    !isHarmless && !members.some(isLeader) && hasLostMajority(rescue, endangered);
  const unapplied = mayDropEntries ? describeUnapplied(copies) : [];
  return {
    saved,
    notes: endangered.flatMap((member) =>
      saved.filter(({ node }) => node === member.id).map((copy) => describeSaved(member, copy)),
    ),
    failures: [
      ...silent.map(describeSilent),
      ...unheld.map(describeUnheld),
      ...failures,
      ...unapplied,
    ],
    finish: async (until = rescue.signal) => {
      const wasHeldToTheEnd = silent.length + unheld.length === 0 && (await hold.haveAllEnded());
      const held = wasHeldToTheEnd ? { heldUntil: Date.now() } : {};
      const memory = placed.map((copy) => ({ ...copy, ...held }));
      await hold.release();
      await rescue.undo();
      return prepareNextSteps(dir, config, { saved, memory, lastRuns, isHarmless }, until);
    },
  };
}

async function saveEach(
  { client, dir, onProgress, signal }: Rescue,
  members: readonly RunningMember[],
): Promise<{ readonly copies: readonly SavedNode[]; readonly failures: readonly string[] }> {
  const copies: SavedNode[] = [];
  const failures: string[] = [];
  for (const member of members) {
    try {
      const { SAVE_TIMEOUT_MS, saveNodeAnywhere } = await import('./node-backup.ts');
      if (member.status === null) onProgress?.(describeWait(member, SAVE_TIMEOUT_MS));
      copies.push(await saveNodeAnywhere(client, dir, member.id, signal));
    } catch (error) {
      if (signal.aborted) break;
      failures.push(
        `${describeDanger(member)}, and its memory could not be saved: ${errorMessageOf(error)}`,
      );
    }
  }

  return { copies, failures };
}

/** Empty if the state of the node is not known to be committed. */
async function placeInLog(
  { client, signal }: Rescue,
  { copy, savedAt, status }: SavedNode,
): Promise<readonly SavedMemory[]> {
  const { appliedIndex: index, divergence, durableIndex, halted, life } = status;
  if (divergence?.stopped === true || halted?.cause === 'log-conflict') return [];

  const options = { deadlineMs: BUSY_TIMEOUT_MS, retry: false, signal };
  const [entry] = await client.logRows(copy.node, index, 1, options).catch(() => []);
  const term = findAppliedTerm(status) ?? entry?.term;
  if (term === undefined) return [];

  const applied = { index, term };
  return [
    {
      ...copy,
      savedAt,
      life,
      applied,
      nodeTerm: status.term,
      appliedTime: entry?.time,
      durableIndex,
    },
  ];
}

/** A leader applies each write before it acknowledges it. */
const isLeader = ({ status }: RunningMember): boolean =>
  status?.role === 'leader' && whyNotServing(status) === null;

/** An acknowledged write is on a majority of the disks, so it outlasts the loss of fewer. */
function hasLostMajority({ config, dir }: Rescue, endangered: readonly RunningMember[]): boolean {
  const lost = config.nodes.filter(
    ({ id }) =>
      endangered.some((each) => each.id === id) || !mayHoldLog(clusterFilePaths.data(dir, id)),
  );
  return lost.length >= majority(config.nodes.length);
}

/** A follower applies a write only after its leader has acknowledged it. */
function describeUnapplied(copies: readonly SavedNode[]): readonly string[] {
  const lastSaved = Math.max(...copies.map(({ status }) => status.appliedIndex));
  const ahead = copies.map(({ status }) => status).filter(({ lastIndex }) => lastIndex > lastSaved);
  if (ahead.length === 0) return [];

  const count = Math.max(...ahead.map(({ lastIndex }) => lastIndex)) - lastSaved;
  const entries = formatCountWithNoun(count, 'log entry', 'log entries');
  const nodes = joinWithConjunction(ahead.map(({ id }) => id));
  return [
    `the saved memory lacks ${entries} that ${nodes} had not applied; an acknowledged write among them is lost, unless a disk has it`,
  ];
}

const describeDanger = (member: RunningMember): string =>
  `${member.id} has ${hasLostData(member) ? 'lost data on its disk' : 'reported damaged files'}`;

function describeSaved(member: RunningMember, { file, keys, revision }: SavedCopy): string {
  return `${describeDanger(member)}, so its memory was saved: ${formatCountWithNoun(keys, 'key')} at revision ${revision} in ${file}`;
}

const describeWait = (member: RunningMember, timeoutMs: number): string =>
  `${describeDanger(member)}, but does not answer; waiting up to ${timeoutMs / 1_000} s more to save its memory`;

const describeSilent = ({ id }: RunningMember): string =>
  `${id} has not answered for ${BUSY_TIMEOUT_MS / 1_000} s, so it is unknown whether its disk has all that it has in memory`;

const describeUnheld = (id: NodeId): string =>
  `${id} could not be kept from acknowledging writes, which the saved memory may lack`;
