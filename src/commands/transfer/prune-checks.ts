/**
 * Looks for signs that `import --prune` has the wrong file or prefix, or was not the only writer.
 */

import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import { lastRevisionOf, type Run } from '../keys/change/executor.ts';
import type { PlannedChange } from '../keys/change/plan.ts';
import type { PrunePlan } from '../keys/change/prune-plan.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { repeatLine } from '../terminal/repeat-line.ts';
import { excerpt } from './formats/items.ts';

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

/** A file that was cut short, or a wrong prefix, would delete most keys. */
export function findTooManyDeletions(invocation: Invocation, plan: PrunePlan): UsageError | null {
  const { maxDeletes } = invocation.flags;
  const deleted = deletedKeysOf(plan);
  const existing = plan.unchanged + plan.changes.filter((each) => effectOf(each) !== 'new').length;
  if (deleted.length <= (maxDeletes ?? existing / 2)) return null;

  const deletion = `${formatCountWithNoun(deleted.length, 'key')} (${listSome(deleted)})`;
  const limit =
    maxDeletes === null
      ? `which is more than half of the ${formatWithCommas(existing)} under the prefix`
      : `but --max-deletes is ${maxDeletes}`;
  const line = repeatLine('import', invocation, { 'max-deletes': deleted.length });
  return new UsageError(`the import would delete ${deletion}, ${limit}, so nothing was written`, {
    next: `if the file and the prefix are right: ${line}`,
  });
}

/**
 * Transactions compare only the keys that they write, so another client can change the others
 * unnoticed. Of two prunes that overlap, the one that ends last finds revisions that are not its
 * own, and compares the prefix with its file again.
 */
export async function findOtherWrites(
  run: Run,
  planAgain: () => Promise<PrunePlan>,
): Promise<string | null> {
  if (run.stop !== null || lastRevisionOf(run) - run.plan.revision === run.applied.length) {
    return null;
  }

  const remaining = await planAgain().catch(() => null);
  if (remaining === null) {
    return 'other clients wrote meanwhile, and the prefix could not be read again; check it with --dry-run';
  }
  if (remaining.changes.length === 0) return null;

  const keys = listSome(remaining.changes.map(({ key }) => key));
  return `another client changed ${keys} meanwhile, so the prefix differs from the file. Run the same command again, and use \`lock\` to run one import at a time`;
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
  const folder = [`${prefix}/`, `${prefix}:`, `${prefix}.`].find((each) =>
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
