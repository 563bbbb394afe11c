/**
 * Looks for signs that `import --prune` has the wrong file or prefix, or was not the only writer.
 */

import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import { lastRevisionOf, type Run } from '../commands/keys/change/executor.ts';
import type { PlannedChange } from '../commands/keys/change/plan.ts';
import type { PrunePlan } from '../commands/keys/change/prune-plan.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { repeatLine } from '../terminal/repeat-line.ts';
import { excerpt, type ImportFormat } from './formats/items.ts';
import { isTable, ZERO_RUN } from './formats/zeros.ts';

const MAX_NAMED_KEYS = 5;

type Invocation = CliCommandInvocation<'import'>;
type Records = ReadonlyMap<string, string>;

export function effectOf({ overwrites }: PlannedChange): 'new' | 'changed' | 'deleted' {
  if (overwrites === undefined) return 'deleted';
  return overwrites ? 'changed' : 'new';
}

function deletedKeysOf({ changes }: PrunePlan): readonly string[] {
  return changes.filter((change) => effectOf(change) === 'deleted').map(({ key }) => key);
}

function listSome(keys: readonly string[]): string {
  const named = keys.slice(0, MAX_NAMED_KEYS).map(excerpt).join(', ');
  return keys.length > MAX_NAMED_KEYS
    ? `${named} and ${formatWithCommas(keys.length - MAX_NAMED_KEYS)} more`
    : named;
}

/** Null if the plan may be applied. `loss` says why the history cannot hold it. */
export function findRefusal(
  invocation: Invocation,
  plan: PrunePlan,
  loss: readonly string[],
): UsageError | null {
  const { maxDeletes } = invocation.flags;
  const deleted = deletedKeysOf(plan);
  if (maxDeletes !== null && deleted.length > maxDeletes) {
    const deletion = `${formatCountWithNoun(deleted.length, 'key')} (${listSome(deleted)})`;
    const line = repeatLine('import', invocation, { 'max-deletes': deleted.length });
    return new UsageError(
      `the import would delete ${deletion}, but --max-deletes is ${maxDeletes}, so nothing was written`,
      {
        next: `if the file and the prefix are right: ${line}`,
      },
    );
  }
  if (loss.length === 0 || invocation.globals.yes) return null;

  return new UsageError('the history cannot hold this change, so it needs --yes', {
    details: loss,
    next: `to make it anyway: ${repeatLine('import', invocation, { 'dry-run': null, yes: true })}`,
  });
}

/** Warns if the file seems to describe other keys than the prefix has. */
export function warnOfMismatch(
  { flags }: Invocation,
  plan: PrunePlan,
  records: Records,
): readonly string[] {
  const deleted = deletedKeysOf(plan);
  const warnings: string[] = [];
  const addedCount = plan.changes.filter((change) => effectOf(change) === 'new').length;
  if (deleted.length > 0 && addedCount === records.size) {
    warnings.push(
      `the file has none of the keys under ${excerpt(flags.prefix ?? '')}, so check that the file and the prefix are right`,
    );
  }

  const folders = [...new Set(deleted.flatMap((key) => findReplacedFolder(key, records) ?? []))];
  if (folders.length > 0) {
    const hint = flags.flatten ? '' : '; with --flatten, each member of an object becomes a key';
    warnings.push(
      `an object of the file replaces the keys under ${listSome(folders)} with one value in JSON${hint}`,
    );
  }

  return warnings;
}

export function warnOfOtherDocuments(
  plan: PrunePlan,
  otherKeys: ReadonlySet<string>,
): readonly string[] {
  const shared = deletedKeysOf(plan).filter((key) => otherKeys.has(key));
  if (shared.length === 0) return [];
  return [
    `--prune deletes ${listSome(shared)}, which another document of the file has; give each document its own prefix`,
  ];
}

/**
 * An export writes the zeros of a key or value into a table as they are, so they do not prove that
 * the file is damaged.
 */
export function warnOfZeros(
  format: ImportFormat,
  plan: PrunePlan,
  records: Records,
): readonly string[] {
  if (!isTable(format) || deletedKeysOf(plan).length === 0) return [];
  const suspects = plan.changes
    .map(({ key }) => key)
    .filter((key) => records.has(key) && `${key}\t${records.get(key)}`.includes(ZERO_RUN));
  if (suspects.length === 0) return [];
  return [
    `the file has a run of zero bytes at ${listSome(suspects)}; if it is damaged, the deleted keys may have stood there`,
  ];
}

function findReplacedFolder(deletedKey: string, records: Records): string | null {
  for (const { index } of deletedKey.matchAll(/[/.:]/g)) {
    if (records.get(deletedKey.slice(0, index))?.startsWith('{') === true) {
      return deletedKey.slice(0, index + 1);
    }
  }
  return null;
}

/**
 * Transactions compare only the keys that they write, so another client can change the others
 * unnoticed. Of two prunes that overlap, the one that ends last finds revisions that are not its
 * own, and compares the prefix with its file again.
 */
export async function warnOfOtherWriters(
  run: Run,
  planAgain: () => Promise<PrunePlan>,
): Promise<readonly string[]> {
  if (run.stop !== null || lastRevisionOf(run) - run.plan.revision === run.applied.length) {
    return [];
  }

  const remaining = await planAgain().catch(() => null);
  if (remaining === null) {
    return [
      'other clients wrote meanwhile, and the prefix could not be read again; check it with --dry-run',
    ];
  }
  if (remaining.changes.length === 0) return [];

  const keys = listSome(remaining.changes.map(({ key }) => key));
  return [
    `another client changed ${keys} meanwhile, so the prefix differs from the file. Run the same command again, and use \`lock\` to run one import at a time`,
  ];
}

/**
 * A prefix that ends within a word also matches other words. It may delete only within the one
 * folder that has all records.
 */
export function refuseNeighbours(
  invocation: Invocation,
  prefix: string,
  plan: PrunePlan,
  records: Records,
): void {
  const deleted = deletedKeysOf(plan);
  if (/[/:]$/.test(prefix) || deleted.length === 0) return;

  const keys = [...records.keys(), ...deleted];
  const folder = [`${prefix}/`, `${prefix}:`].find((each) =>
    keys.some((key) => key.startsWith(each)),
  );

  const isSafe =
    folder === undefined
      ? /[^\p{L}\p{N}]$/u.test(prefix)
      : keys.every((key) => key.startsWith(folder));
  if (isSafe) return;

  const meant = folder ?? `${prefix}/`;
  const example = deleted.find((key) => !key.startsWith(meant)) ?? deleted[0] ?? '';
  const line = repeatLine('import', invocation, { prefix: meant, 'dry-run': true });
  throw new UsageError(
    `the prefix ${excerpt(prefix)} is not a folder, and --prune would delete ${excerpt(example)}`,
    {
      next: `to see what it would do with the folder ${excerpt(meant)}: ${line}`,
    },
  );
}
