/** Reads everything that a stopped node has on its disk, damage included, and changes nothing. */

import { asLogIndex, type LogIndex } from '../../base/brand.ts';
import { HARD_STATE_FILE_NAMES } from '../../protocol/process/file-names.ts';
import type { LogEntryId, MembershipConfiguration } from '../../protocol/raft/log-entry.ts';
import { MembershipHistory } from '../raft/log/membership-history.ts';
import type { LogEntrySequence } from '../raft/log/packed-row.ts';
import type { HardState } from '../raft/stored-state.ts';
import type { RecoveredNodeState } from '../replica/ports.ts';
import { type DirectoryContents, readDirectory } from '../storage/directory.ts';
import { createContext, type DirectoryContext } from '../storage/directory-context.ts';
import type { Disk, ErrorFirstResultCallback } from '../storage/disk.ts';
import { decodeFormatMark, type MarkedFormat } from '../storage/format-mark.ts';
import {
  decodeHardStateCopy,
  type HardStateCopy,
  readHardStateOwner,
} from '../storage/hard-state.ts';
import {
  needsAllSegments,
  planStorageRecovery,
  type StorageRecoveryPlan,
} from '../storage/recovery.ts';
import { mergeSalvaged } from '../storage/repair.ts';
import { type Procedure, run, wait } from '../storage/sequence.ts';
import {
  loadNewestSnapshot,
  readSnapshot,
  type SnapshotSearchResult,
} from '../storage/snapshots/find-snapshots.ts';
import { stateBytesOf } from '../storage/snapshots/history-file.ts';
import { StorageError } from '../storage/storage-error.ts';
import { chooseSegments } from '../storage/wal/read-segments.ts';
import { lastScannedLogEntryId } from '../storage/wal/scan-result.ts';
import {
  parseLogSegmentNumber,
  readLogSegmentOwner,
  type StorageOwner,
} from '../storage/wal/segment.ts';

export interface StorageDamage {
  readonly file: string;
  /** Offset of the damage in the file, in bytes; null if the whole file is affected. */
  readonly offset: number | null;
  readonly detail: string;
  /** Present if a start does not need the damaged bytes, so that nothing is lost. */
  readonly harmless?: true;
  /** Present if the file ends within a snapshot. */
  readonly isCutShort?: true;
}

/**
 * What a start makes of a folder. After `lost-entries`, the leader repairs the node's log, so an
 * only member cannot start. After `lost-vote`, no member can.
 */
export type StartVerdict = 'starts' | 'lost-entries' | 'lost-vote';

export interface DataDirectoryInspection {
  readonly dir: string;
  readonly owner: StorageOwner;
  /** Null if the data needed no mark. */
  readonly formatMark: MarkedFormat | null;
  /** The node's stored term and vote; null if both copies are damaged or missing. */
  readonly hardState: HardState | null;
  readonly snapshot: RecoveredNodeState['snapshot'];
  /** All intact snapshots in the data directory, the oldest first. */
  readonly snapshots: readonly {
    readonly file: string;
    readonly last: LogEntryId;
    readonly sizeBytes: number;
  }[];
  readonly segments: readonly { readonly file: string; readonly sizeBytes: number }[];
  /** Index and term of the log entry before the first of `entries`. */
  readonly offset: LogEntryId;
  /** All readable entries of the node's log, including uncommitted ones. */
  readonly entries: LogEntrySequence;
  readonly last: LogEntryId;
  /** Lower bound of the node's commit index, which is not stored exactly. */
  readonly commitIndex: LogIndex;
  /**
   * The newest in the log or a snapshot; null if neither has one: the node then uses its node.json.
   */
  readonly configuration: MembershipConfiguration | null;
  /** Size in bytes of an unfinished last write to the log. Its entries were never acknowledged. */
  readonly tornBytes: number;
  readonly damage: readonly StorageDamage[];
  readonly start: StartVerdict;
  /**
   * False if `damage` has cost log entries or both copies of the vote. A loss that an earlier start
   * has found shows in `hardState.repairFrom`.
   */
  readonly isWhole: boolean;
}

/**
 * Fails with a StorageError if the directory has no files of a node, or if another release wrote
 * them.
 */
export function inspectDataDirectory(
  disk: Disk,
  dir: string,
  done: ErrorFirstResultCallback<DataDirectoryInspection>,
): void {
  run(inspect(withMissingFolders(disk), dir), done);
}

function* inspect(disk: Disk, dir: string): Procedure<DataDirectoryInspection> {
  const owner = yield* findOwner(disk, dir);
  const context = createContext(disk, dir, owner, {
    limits: { segmentBytes: 0 },
    tailEntries: Number.MAX_SAFE_INTEGER,
  });
  const found = yield* readDirectory(context);
  const judged = yield* judgeLikeStart(context, found);
  return summarize(context, found, judged, yield* checkOlderSnapshots(context, found));
}

export function identifyOwner(
  disk: Disk,
  dir: string,
  done: ErrorFirstResultCallback<StorageOwner>,
): void {
  run(findOwner(withMissingFolders(disk), dir), done);
}

/** Loads the snapshot that `inspectDataDirectory` would, without the log. */
export function loadSnapshotOf(
  disk: Disk,
  dir: string,
  owner: StorageOwner,
  done: ErrorFirstResultCallback<SnapshotSearchResult>,
): void {
  run(loadNewestSnapshot(createContext(withMissingFolders(disk), dir, owner, {})), done);
}

interface JudgedLog {
  readonly plan: StorageRecoveryPlan;
  /** Why a start would refuse the stored vote. */
  readonly lostVote: StorageError | null;
  /** Damage in a segment that a start does not read. */
  readonly skippedDamage: StorageError | null;
}

/**
 * Checks all segments. If one is damaged, it finds out whether a start would read that one at all.
 */
function* judgeLikeStart(
  context: DirectoryContext,
  found: DirectoryContents,
): Procedure<JudgedLog> {
  const all = judge(context, found);
  const { damage } = all.plan.scanned;
  if (damage === null) return all;

  const startContext = createContext(context.disk, context.dir, context.identity, {});
  const numbers = found.segments.map(({ segment }) => segment);
  const { skipped } = yield* chooseSegments(
    startContext,
    numbers,
    all.plan.snapshot?.last.index ?? 0,
  );
  if (skipped.length === 0) return all;

  const needed = judge(context, {
    ...found,
    skipped,
    segments: found.segments.slice(skipped.length),
  });

  return needsAllSegments(needed.plan) ? all : { ...needed, skippedDamage: damage };
}

function judge(context: DirectoryContext, found: DirectoryContents): JudgedLog {
  const asMember = planStorageRecovery(context, found, { alone: false, acceptLoss: false });
  if (!(asMember instanceof StorageError)) {
    return { plan: asMember, lostVote: null, skippedDamage: null };
  }
  if (asMember.kind !== 'vote') throw asMember;
  const withoutVote = planStorageRecovery(context, found, { alone: true, acceptLoss: true });
  if (withoutVote instanceof StorageError) throw withoutVote;
  return { plan: withoutVote, lostVote: asMember, skippedDamage: null };
}

function verdictOf({ plan, lostVote }: JudgedLog): StartVerdict {
  if (lostVote !== null) return 'lost-vote';
  return plan.damage === null ? 'starts' : 'lost-entries';
}

/** Wraps a disk so that a directory that does not exist counts as one without files. */
const withMissingFolders = (disk: Disk): Disk => ({
  ...disk,
  list: (path, done) =>
    disk.list(path, (...[error, names]) => {
      if (error === null) done(null, names);
      else if ('code' in error && error.code === 'ENOENT') done(null, []);
      else done(error, null);
    }),
});

/** Finds the node to which a data directory belongs, from any undamaged file. */
function* findOwner(disk: Disk, dir: string): Procedure<StorageOwner> {
  const inDir = yield* wait<readonly string[]>((done) => disk.list(dir, done));
  const inWal = yield* wait<readonly string[]>((done) => disk.list(`${dir}/wal`, done));
  const copies = HARD_STATE_FILE_NAMES.filter((name) => inDir.includes(name)).map(
    (name) => `${dir}/${name}`,
  );

  const segments = inWal
    .filter((name) => parseLogSegmentNumber(name) !== null)
    .map((name) => `${dir}/wal/${name}`);

  for (const file of [...copies, ...segments]) {
    const bytes = yield* wait<Buffer>((done) => disk.read(file, done));
    const owner = file.endsWith('.log') ? readLogSegmentOwner(bytes) : readHardStateOwner(bytes);
    if (owner !== null) return owner;
  }

  throw new StorageError({
    kind: 'corrupt',
    file: dir,
    offset: null,
    detail: 'no file identifies the node that owns this data',
    nextStep: 'If it has a snapshot in snap/, restore can read that file.',
  });
}

type OlderSnapshot = DataDirectoryInspection['snapshots'][number] | StorageDamage;

/**
 * Verifies the snapshots that a node does not read at startup: all except the newest intact one.
 */
function* checkOlderSnapshots(
  { disk, snapDir, identity }: DirectoryContext,
  { snapshots }: DirectoryContents,
): Procedure<readonly OlderSnapshot[]> {
  const checked: OlderSnapshot[] = [];
  for (const name of [...snapshots.names.slice(0, -1), ...snapshots.damaged.toReversed()]) {
    const path = `${snapDir}/${name}`;
    const loaded = yield* readSnapshot({
      disk,
      path,
      clusterId: identity.clusterId,
      restores: false,
    });
    checked.push(
      loaded instanceof StorageError ? damageOf(loaded) : { ...loaded.snapshot, file: path },
    );
  }

  return checked;
}

const damageOf = ({ file, offset, detail, isCutShort }: StorageError): StorageDamage => ({
  file,
  offset,
  detail,
  ...(isCutShort && { isCutShort }),
});

const markHarmless = (damage: StorageDamage, isHarmless: boolean): StorageDamage =>
  isHarmless ? { ...damage, harmless: true } : damage;

function summarize(
  context: DirectoryContext,
  found: DirectoryContents,
  judged: JudgedLog,
  older: readonly OlderSnapshot[],
): DataDirectoryInspection {
  const { dir, identity, snapDir } = context;
  const { plan, lostVote, skippedDamage } = judged;
  const { newest, names } = found.snapshots;
  const copies = found.copies.map((bytes, i) =>
    copyOf(bytes, `${dir}/${HARD_STATE_FILE_NAMES[i] ?? ''}`, identity),
  );

  const whole = copies.flatMap(({ copy }) => (copy === null ? [] : [copy]));
  const { offset, entries, last } = logOf(plan, newest?.snapshot.last ?? null);
  const commitIndex = asLogIndex(
    Math.max(plan.scanned.commitHint, newest?.snapshot.last.index ?? 0),
  );

  const newestFile =
    newest === null
      ? []
      : [
          {
            last: newest.snapshot.last,
            sizeBytes: stateBytesOf(newest.snapshot),
            file: `${snapDir}/${names.at(-1) ?? ''}`,
          },
        ];

  const { torn, damage } = plan.scanned;
  const historyError = newest?.snapshot.historyError;
  return {
    dir,
    owner: identity,
    formatMark: decodeFormatMark(found.formatMark),
    hardState: whole.toSorted((a, b) => b.sequence - a.sequence)[0]?.hardState ?? null,
    snapshot: newest,
    snapshots: [...older.filter((one) => 'last' in one), ...newestFile].map(
      ({ file, last: end, sizeBytes }) => ({
        file,
        last: end,
        sizeBytes,
      }),
    ),
    segments: found.segments.map(({ file, bytes }) => ({ file, sizeBytes: bytes.length })),
    offset,
    entries,
    last,
    commitIndex,
    configuration: configurationOf(newest?.snapshot ?? null, entries),
    start: verdictOf(judged),
    isWhole: plan.damage === null,
    tornBytes: torn === null || damage !== null ? 0 : torn.to - torn.from,
    damage: [
      ...copies.flatMap(({ problem }) =>
        problem === null ? [] : [markHarmless(problem, lostVote === null)],
      ),
      ...(lostVote !== null && whole.length > 0 ? [damageOf(lostVote)] : []),
      ...(skippedDamage === null ? [] : [markHarmless(damageOf(skippedDamage), true)]),
      ...(damage === null ? [] : [damageOf(damage)]),
      ...older.flatMap((one) => ('last' in one ? [] : [markHarmless(one, damage === null)])),
      ...(historyError instanceof StorageError ? [damageOf(historyError)] : []),
    ],
  };
}

function copyOf(
  bytes: Buffer,
  file: string,
  owner: StorageOwner,
): { readonly copy: HardStateCopy | null; readonly problem: StorageDamage | null } {
  const copy = decodeHardStateCopy(bytes, file, owner);
  if (copy instanceof StorageError) return { copy: null, problem: damageOf(copy) };
  const detail =
    bytes.length === 0
      ? 'this copy of the term and the vote is missing'
      : 'this copy of the term and the vote is damaged';
  return { copy, problem: copy === null ? { file, offset: null, detail } : null };
}

/**
 * Returns the log as a start of the node would recover it, plus the undamaged entries of an
 * incomplete batch.
 */
function logOf(
  { scanned, resetsLog }: StorageRecoveryPlan,
  snapshot: LogEntryId | null,
): Pick<DataDirectoryInspection, 'offset' | 'entries' | 'last'> {
  if (resetsLog && snapshot !== null) return { offset: snapshot, entries: [], last: snapshot };
  const { offset, salvaged } = scanned;
  const entries = mergeSalvaged(scanned, salvaged);
  if (entries === null) {
    return { offset, entries: scanned.entries, last: lastScannedLogEntryId(scanned) };
  }
  const { index, term } = salvaged.at(-1) ?? offset;
  return { offset, entries, last: { index, term } };
}

const NO_MEMBERS: MembershipConfiguration = { voters: [], outgoing: [], learners: [] };

export function configurationOf(
  snapshot: { readonly last: LogEntryId; readonly configuration: MembershipConfiguration } | null,
  entries: LogEntrySequence,
): MembershipConfiguration | null {
  const from = snapshot?.last.index ?? asLogIndex(0);
  const { current } = new MembershipHistory(snapshot?.configuration ?? NO_MEMBERS, entries, from);
  return current.voters.length === 0 ? null : current;
}
