/**
 * Plans a copy or a rename. A copy may read its keys in another cluster. No transaction can guard
 * those, so they are read at one revision, and the plan guards only the keys that it writes.
 */

import type { ClusterTime } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import { formatByteSize } from '../../../base/text/byte-size.ts';
import { quoteConsoleShellWord } from '../../../base/text/quote.ts';
import { storedByteLength } from '../../../base/text/stored-value.ts';
import { formatCountWithNoun } from '../../../base/text/wording.ts';
import { UsageError } from '../../../base/usage-error.ts';
import type { CallOptions, KvClient } from '../../../client/kv-client.ts';
import type { Dialect } from '../../../cluster/driver.ts';
import { readClockFor } from '../../../cluster/keys/read-clock.ts';
import { describeReadablePart } from '../../../cluster/keys/readable-prefixes.ts';
import { deadlineOf, isDeadlineId, ttlUntil } from '../../../protocol/keys/deadline.ts';
import { findKeyProblem, singleKeyRange } from '../../../protocol/keys/key-order.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';
import { type Exclusion, Exclusions, unmatchedError } from '../exclusions.ts';
import { type ClusterReach, openSource } from '../source-cluster.ts';
import {
  type CopyRequest,
  createPlanBudget,
  deletionOf,
  isResultOf,
  type Plan,
  type PlannedChange,
  putStep,
  sizeOf,
} from './plan.ts';
import { readKeys } from './read-keys.ts';
import { type KeySelection, rangeOf, visitSelection } from './selection.ts';
import { listSome } from './wording.ts';

interface Move {
  readonly source: KeyValue;
  readonly from: KeySelection;
  readonly target: string;
}

interface SourceKeys {
  readonly moves: readonly Move[];
  /** The new names of the keys that `except` leaves out, and of those that `skipsLeased` does. */
  readonly excepted: readonly string[];
  readonly leased: readonly string[];
  readonly unmatched: readonly Exclusion[];
  /** The revision of the written cluster at which the plan begins. */
  readonly revision: number;
  readonly clock: ClusterTime | undefined;
}

/** Throws a UsageError if the new names cannot work. */
export async function planCopy(
  reach: ClusterReach,
  request: CopyRequest,
  options: CallOptions,
): Promise<Plan> {
  const { kv, dialect } = reach.driver;
  const { verb, selections, dropsLeases, fromCluster = null } = request;
  const keys = await (fromCluster === null
    ? readOwnKeys(kv, request, options)
    : readForeignKeys(reach, fromCluster, request, options));
  const { clock, moves, excepted, leased, revision } = keys;
  await refuseUnmatched(kv, request, keys.unmatched, options);
  checkTargets(request, moves, dialect);

  // Each write is guarded by the version that was read, so the targets need no history.
  const existing = await readKeys(
    kv,
    moves.map(({ target }) => target),
    options,
    createPlanBudget(),
  );
  const changes = moves.flatMap(
    (move) => toChange(request, move, existing.get(move.target), clock) ?? [],
  );

  return {
    verb,
    changes,
    revision,
    clock,
    ...(fromCluster === null && { selections }),
    dropsLeases,
    unchanged: moves.length - changes.length,
    leftOut: excepted.length,
    skippedLeased: leased.length,
    targetOnly: await countTargetOnly(kv, request, keys, existing.size, options),
  };
}

/** The plan without the changes that write these keys. */
export function leaveOut(plan: Plan, targets: ReadonlySet<string>): Plan {
  if (targets.size === 0) return plan;
  const changes = plan.changes.filter(({ target = '' }) => !targets.has(target));
  return { ...plan, changes, leftOut: (plan.leftOut ?? 0) + plan.changes.length - changes.length };
}

async function readSelection(
  kv: KvClient,
  { selections, newName, except = [], skipsLeased }: CopyRequest,
  options: CallOptions,
  isOwnWrite: (kv: KeyValue) => boolean = () => false,
): Promise<SourceKeys> {
  const exclusions = new Exclusions(
    except,
    selections.flatMap((each) => [newName(each), each.name]),
  );
  const moves: Move[] = [];
  const excepted: string[] = [];
  const leased: string[] = [];
  const spend = createPlanBudget();
  const revision = await visitSelection(kv, selections, options, (source, from) => {
    if (isOwnWrite(source)) return;

    const rest = source.key.slice(from.name.length);
    const target = newName(from) + rest;
    if (exclusions.has(rest)) {
      excepted.push(target);
    } else if (skipsLeased && source.lease !== undefined) {
      leased.push(target);
    } else {
      spend(source);
      moves.push({ source, from, target });
    }
  });

  const leases = moves.flatMap(({ source }) => source.lease ?? []);
  const clock = await readClockFor(kv, leases, options);
  return { moves, excepted, leased, unmatched: exclusions.listUnmatched(), revision, clock };
}

function readOwnKeys(
  kv: KvClient,
  request: CopyRequest,
  options: CallOptions,
): Promise<SourceKeys> {
  const { selections, newName, resumes } = request;
  const newNames = selections.map(newName);
  // If the prefixes overlap, the new keys are among the selected ones.
  const isOwnWrite = ({ key, createRevision }: KeyValue): boolean =>
    resumes !== null && createRevision > resumes && newNames.some((name) => key.startsWith(name));
  return readSelection(kv, request, options, isOwnWrite);
}

async function readForeignKeys(
  reach: ClusterReach,
  cluster: string,
  request: CopyRequest,
  options: CallOptions,
): Promise<SourceKeys> {
  await using source = await openSource(reach, cluster, options.signal);
  for (const { name, isPrefix } of request.selections) {
    const limited = isPrefix ? describeReadablePart(source.limitedToken, name) : null;
    if (limited === null) continue;
    throw new UsageError(`copy needs all keys of the prefix, but in ${cluster} ${limited}`, {
      next: 'use a longer prefix, or another token',
    });
  }

  const keys = await readSelection(source.kv, request, options);
  if (!request.dropsLeases) refuseLeased(cluster, keys.moves);

  const [first] = keys.moves;
  if (first === undefined) return { ...keys, revision: 0 };
  checkTargets(request, [first], reach.driver.dialect);
  const query = { ...singleKeyRange(first.target), countOnly: true };
  return { ...keys, revision: (await reach.driver.kv.range(query, options)).revision };
}

/** A lease exists only in its own cluster, and a silent copy would turn a lock into a lasting key. */
function refuseLeased(cluster: string, moves: readonly Move[]): void {
  const names = moves.flatMap(({ source }) =>
    source.lease === undefined || isDeadlineId(source.lease) ? [] : source.key,
  );
  if (names.length === 0) return;
  throw new UsageError(
    `${formatCountWithNoun(names.length, 'key expires', 'keys expire')} in ${cluster}, and a lease cannot be copied: ${listSome(names)}`,
    {
      next: 'add --skip-leased to leave such keys out, or --no-lease to make their copies permanent',
    },
  );
}

/** `diff` shows the keys that only the target has, so the same names must fit both commands. */
async function refuseUnmatched(
  kv: KvClient,
  { selections, newName }: CopyRequest,
  unmatched: readonly Exclusion[],
  options: CallOptions,
): Promise<void> {
  const [prefix = ''] = selections.map(newName);
  for (const each of unmatched) {
    const range = rangeOf({ ...each, name: prefix + each.name });
    const { count } = await kv.range({ ...range, countOnly: true }, options);
    if (count === 0) throw unmatchedError(each);
  }
}

function checkTargets(
  { verb, fromCluster = null }: CopyRequest,
  moves: readonly Move[],
  { hasByteKeys = false }: Dialect = {},
): void {
  const sources = new Set(fromCluster === null ? moves.map(({ source }) => source.key) : []);
  const targets = new Set<string>();
  for (const { source, target } of moves) {
    const problem = hasByteKeys && target !== '' ? null : findKeyProblem(target);
    if (problem !== null) throw new UsageError(`a new name is not valid: ${problem.detail}`);
    if (sources.has(target)) {
      throw new UsageError(`${quoteConsoleShellWord(target)} is both an old and a new name`, {
        next: 'choose another name',
      });
    }
    if (targets.has(target)) {
      throw new UsageError(`two keys would get the name ${quoteConsoleShellWord(target)}`, {
        next: `${verb} them separately`,
      });
    }
    if (
      fromCluster !== null &&
      !hasByteKeys &&
      storedByteLength(source.value) > LIMITS.valueBytes
    ) {
      throw new UsageError(
        `the value of ${quoteConsoleShellWord(source.key)} exceeds this store's limit of ${formatByteSize(LIMITS.valueBytes)}`,
        { next: 'leave it out with --except' },
      );
    }
    targets.add(target);
  }
}

/** Null if the copy leaves the key out, because `old` is equal. */
function toChange(
  { verb, dropsLeases, skipsEqual, resumes, fromCluster = null }: CopyRequest,
  { source, from, target }: Move,
  old: KeyValue | undefined,
  clock: ClusterTime | undefined,
): PlannedChange | null {
  // A deadline means nothing in another cluster, so the copy gets the time that is left.
  const deadline = fromCluster === null || dropsLeases ? null : deadlineOf(source.lease);
  const ttlMs = deadline === null || clock === undefined ? null : ttlUntil(deadline, clock);
  const put =
    ttlMs === null
      ? putStep(target, source, dropsLeases)
      : { put: target, value: source.value, ttlMs };
  const maySkip = resumes !== null || (skipsEqual && ttlMs === null);
  if (maySkip && verb === 'copy' && isResultOf(put, old)) return null;

  const deletion = deletionOf(source, from);
  const sourceGuards = fromCluster === null ? deletion.expected : [];
  return {
    ...deletion,
    target,
    overwrites: old !== undefined,
    expected: [...sourceGuards, { key: target, modRevision: old?.modRevision ?? 0 }],
    steps: verb === 'rename' ? [put, ...deletion.steps] : [put],
    replaced: old === undefined ? [] : [old],
    replacedBytes: sizeOf(old) + (verb === 'rename' ? deletion.replacedBytes : 0),
  };
}

/**
 * Undefined unless one whole folder is copied to another. `existingCount` is the number of moves
 * whose target exists.
 */
async function countTargetOnly(
  kv: KvClient,
  { selections, newName, countsTargetOnly, fromCluster = null }: CopyRequest,
  { excepted, leased }: SourceKeys,
  existingCount: number,
  options: CallOptions,
): Promise<number | undefined> {
  const [only, second] = selections;
  if (!countsTargetOnly || !only?.isPrefix || only.search || second !== undefined) return undefined;
  const prefix = newName(only);
  const overlaps = only.name.startsWith(prefix) || prefix.startsWith(only.name);
  if (overlaps && fromCluster === null) return undefined;

  const unmarked = (only.except ?? []).map((key) => prefix + key.slice(only.name.length));
  try {
    const skipped = await readKeys(kv, [...excepted, ...leased, ...unmarked], options, 'keys');
    const { count } = await kv.range({ prefix, countOnly: true }, options);
    return Math.max(0, count - existingCount - skipped.size);
  } catch {
    // A user may be allowed to write the new keys, but not to read their whole folder.
    return undefined;
  }
}
