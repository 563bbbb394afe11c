/**
 * Refuses a revert that lacks its revision or names no key, and shows the way to the line that
 * works.
 */

import { ClusterError, errorMessageOf } from '../../base/cluster-error.ts';
import { isCompacted, isTransient, RpcError } from '../../base/errors.ts';
import type { TypedFlags } from '../../base/text/advised-line.ts';
import { quoteConsoleShellWord, quoteWordIfNeeded } from '../../base/text/quote.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { CallOptions, PutOrDeleteEvent } from '../../client/kv-client.ts';
import { formatCommand } from '../advised-command.ts';
import type { CommandContext } from '../command.ts';
import { commonPrefixOf, formatRevert } from './change/advice.ts';
import { type KeySelection, rangeOf } from './change/selection.ts';
import { listSome } from './change/wording.ts';
import { describeFolder, findFolder, listPossibleFolders } from './folder.ts';
import { shorten } from './key-preview.ts';
import { formatTime, INCOMPLETE_LIST, readOrigins, readRecentChanges } from './recent-changes.ts';

const LISTED_REVISIONS = 10;
const READ_CHANGES = 1_000;

export interface TypedRevert {
  readonly context: CommandContext;
  readonly options: CallOptions;
  readonly scope: readonly KeySelection[];
  /** The flags that an advised line repeats. */
  readonly flags: TypedFlags;
}

const isIn = (key: string, { name, isPrefix }: KeySelection): boolean =>
  isPrefix ? key.startsWith(name) : key === name;

/** The changes of the newest revisions, grouped by revision. */
async function readRevisions({
  context,
  options,
  scope,
}: TypedRevert): Promise<readonly (readonly PutOrDeleteEvent[])[]> {
  const revisions = new Map<number, Map<string, PutOrDeleteEvent>>();
  const read = ({ name }: KeySelection): ReturnType<typeof readRecentChanges> =>
    readRecentChanges(context.driver, { prefix: name, limit: READ_CHANGES, before: null }, options);
  const lists = await Promise.all(scope.map(read));
  // A revision from such a list would also take back the changes that are missing from it.
  if (lists.some(({ isComplete }) => !isComplete)) throw new ClusterError(INCOMPLETE_LIST);

  const changes = lists.flatMap((found) => found.changes);
  for (const change of changes.filter(({ key }) => scope.some((each) => isIn(key, each)))) {
    revisions.set(
      change.revision,
      (revisions.get(change.revision) ?? new Map()).set(change.key, change),
    );
  }

  return [...revisions].sort(([a], [b]) => b - a).map(([, byKey]) => [...byKey.values()]);
}

function describeRevision(changes: readonly PutOrDeleteEvent[]): string {
  const [only, second] = changes;
  if (only !== undefined && second === undefined) {
    return only.kv === null
      ? `del ${quoteWordIfNeeded(only.key)}`
      : `put ${quoteWordIfNeeded(only.key)} ${shorten(only.kv.value)}`;
  }

  return [...Map.groupBy(changes, ({ type }) => (type === 'put' ? 'put' : 'del'))]
    .map(
      ([verb, group]) =>
        `${verb} ${formatCountWithNoun(group.length, 'key')}: ${listSome(group.map(({ key }) => key))}`,
    )
    .join('; ');
}

/**
 * For a revert of several keys without `--to`. Lists their recent changes, and advises the line
 * that takes back the newest.
 */
export async function missingRevisionError(typed: TypedRevert): Promise<UsageError> {
  const message = 'several keys need --to REVISION';
  try {
    return await refusalOf(typed, message, await readRevisions(typed));
  } catch (error) {
    return new UsageError(message, {
      details: [`Their recent changes cannot be read: ${errorMessageOf(error)}`],
      next: `${formatCommand(typed.context, 'history KEY')} shows the revision of a change or deletion; subtract 1 to take it back`,
    });
  }
}

async function refusalOf(
  typed: TypedRevert,
  message: string,
  revisions: readonly (readonly PutOrDeleteEvent[])[],
): Promise<UsageError> {
  const { context, options, scope, flags } = typed;
  const listed = revisions.slice(0, LISTED_REVISIONS);
  const newest = listed[0]?.[0]?.revision;
  const history = formatCommand(context, 'history', [], {
    prefix: commonPrefixOf(scope.map(({ name }) => name)),
    limit: 0,
  });
  if (newest === undefined) {
    const next = `to see the changes of all keys: ${formatCommand(context, 'history', [], { prefix: '' })}`;
    return new UsageError(message, {
      details: ['The recent history has no change to these keys.'],
      next,
    });
  }

  const origins = await readOrigins(context.driver, listed.flat(), options);
  const rows = listed.map((changes) => {
    const revision = changes[0]?.revision ?? 0;
    return `  ${[`rev ${revision}`, formatTime(origins.get(revision)) || [], describeRevision(changes)].flat().join('  ')}`;
  });

  const details = [
    'Recent changes, newest first:',
    ...rows,
    ...(revisions.length > listed.length ? [`For older ones: ${history}`] : []),
  ];
  if (newest === 1 || (await countKeysAt(typed, scope[0], newest - 1)) === null) {
    return new UsageError(message, {
      details: [...details, 'The history has no earlier revision to return to.'],
      next: `to list these changes: ${history}`,
    });
  }

  return new UsageError(message, {
    details: [
      ...details,
      'To go back further, give a time, as in --to 10m, or the revision before the oldest change.',
    ],
    next: `to take back rev ${newest}: ${formatRevert(context, scope, { to: newest - 1, ...flags })}`,
  });
}

/**
 * For `revert NAME` without `--to`, if the history has no such key. The keys of a folder may all be
 * deleted.
 */
export async function unknownKeyError(typed: TypedRevert, name: string): Promise<UsageError> {
  const { context, options } = typed;
  const existing = await findFolder(context.driver.kv, name, options);
  const candidates = (existing === null ? listPossibleFolders(name) : [existing]).map((folder) => ({
    ...typed,
    scope: [{ name: folder, isPrefix: true }],
  }));

  // A token may be allowed to read the key, but not the prefix.
  const ignoreRefusal = (error: unknown): [] => {
    if (error instanceof RpcError && !isTransient(error)) return [];
    throw error;
  };

  const found = await Promise.all(
    candidates.map((each) => readRevisions(each).catch(ignoreRefusal)),
  );

  const at = existing === null ? found.findIndex(({ length }) => length > 0) : 0;
  const folder = candidates[at];
  if (folder !== undefined) return refusalOf(folder, describeFolder(name), found[at] ?? []);

  return new UsageError(`the recent history has no change to ${quoteConsoleShellWord(name)}`, {
    next: `check the name, or add --to REVISION; to see recent changes: ${formatCommand(context, 'history', [], { prefix: '' })}`,
  });
}

/** Null if the revision is compacted. */
async function countKeysAt(
  { context, options }: TypedRevert,
  selection: KeySelection | undefined,
  revision: number,
): Promise<number | null> {
  if (revision === 0) return 0;
  try {
    return (
      await context.driver.kv.range(
        { ...(selection && rangeOf(selection)), countOnly: true },
        { ...options, revision },
      )
    ).count;
  } catch (error) {
    if (isCompacted(error)) return null;
    throw error;
  }
}

/**
 * Resolves with warnings about the names that have no value at either revision. Throws a UsageError
 * if the history does not know such a name either, or if it is a folder and no other name is left.
 */
export async function checkNames(
  typed: TypedRevert,
  to: number,
  until: number,
): Promise<readonly string[]> {
  const { context, options, scope, flags } = typed;
  const folders = new Map<KeySelection, string>();
  const unknown: KeySelection[] = [];
  for (const each of scope) {
    if (
      (await countKeysAt(typed, each, to)) !== 0 ||
      (await countKeysAt(typed, each, until)) !== 0
    ) {
      continue;
    }
    unknown.push(each);
    // A prefix that ends in a star was meant as a pattern too.
    const mayBeFolder = !each.isPrefix || each.name.endsWith('*');
    const findAt = (revision: number): Promise<string | null> =>
      findFolder(context.driver.kv, each.name, { ...options, revision });
    const folder = mayBeFolder ? ((await findAt(until)) ?? (await findAt(to))) : null;
    if (folder !== null) folders.set(each, folder);
  }

  const lineFor = (names: readonly string[]): string =>
    formatRevert(
      context,
      names.map((name) => ({ name, isPrefix: true })),
      { to, ...flags },
    );

  const [first] = folders.keys();
  if (first !== undefined && unknown.length === scope.length) {
    throw new UsageError(describeFolder(first.name), {
      next: `to revert its keys: ${lineFor([...folders.values()])}`,
    });
  }

  const warnings = [...folders].map(
    ([{ name }, folder]) => `${describeFolder(name)}; to revert its keys too: ${lineFor([folder])}`,
  );

  const missing = unknown.filter((each) => !folders.has(each) && each.name !== '');
  if (missing.length === 0) return warnings;

  const when = `at revision ${to}${until === to ? '' : ` or at revision ${until}`}`;
  const history = formatCommand(context, 'history', [], { prefix: '' });
  for (const each of missing) {
    if (await mayHaveChanged(typed, each)) continue;
    throw new UsageError(
      `no key matches ${listSome([each.name])} ${when}, so nothing was reverted`,
      {
        next: `check the name; to see recent changes: ${history}`,
      },
    );
  }

  const names = listSome(missing.map(({ name }) => name));
  return [...warnings, `No key matches ${names} ${when}. To see recent changes: ${history}`];
}

/** A revert may have deleted all keys of a name, and must succeed when it is repeated. */
async function mayHaveChanged(
  { context: { driver }, options }: TypedRevert,
  { name, isPrefix }: KeySelection,
): Promise<boolean> {
  if (!isPrefix) return (await driver.kv.history(name, { limit: 1 }, options)).versions.length > 0;

  const recent = await readRecentChanges(driver, { prefix: name, limit: 1, before: null }, options);
  return recent.changes.length > 0 || !recent.isComplete;
}
