/** The `diff` command: compares two keys or folders, also of two clusters, or one with its past. */

import { quoteConsoleShellWord } from '../../base/text/quote.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import { pinRanges, retryReadWhenCompacted } from '../../client/reading/range-reader.ts';
import { describeReadablePart } from '../../cluster/keys/readable-prefixes.ts';
import { formatCommand } from '../advised-command.ts';
import {
  type CommandArgs,
  type CommandContext,
  type CommandResult,
  defineCommand,
} from '../command.ts';
import {
  type AtRevision,
  CALL_FLAGS,
  callOptions,
  getRequiredArgument,
  limitFlag,
  rowLimit,
  runAtRevision,
} from '../common-args.ts';
import { flag } from '../flag.ts';
import { orTime } from '../past-flag.ts';
import { buildForms } from '../result-forms.ts';
import { createPlanBudget } from './change/plan.ts';
import { rangeOf } from './change/selection.ts';
import { type KeyPair, type Side, visitPairs } from './compare-sides.ts';
import {
  checkExceptFlag,
  EXCEPT_FLAG,
  type Exclusion,
  Exclusions,
  unmatchedError,
} from './exclusions.ts';
import { describeFolder, findFolder } from './folder.ts';
import { INCOMPLETE_LIST, readRecentChanges } from './recent-changes.ts';
import { fromClusterFlag, openSource, type SourceCluster } from './source-cluster.ts';
import { keyValueToJson } from './value-json.ts';

const DEFAULT_CHANGES = 1_000;
/** A signal or a key press is handled only between two turns of the event loop. */
const TURN_MS = 50;

const FLAGS = {
  prefix: flag.switch('compare all keys that begin with OLD and NEW, by the rest of their names'),
  rev: orTime(
    flag.integer(
      'with one name, show everything that has changed since this revision or time, such as 10m or 14:05',
      1,
    ),
  ),
  fromCluster: fromClusterFlag(
    'read NEW in this other cluster; without NEW, both sides are named OLD',
  ),
  except: EXCEPT_FLAG,
  skipLeased: flag.switch('leave out the keys that expire'),
  limit: limitFlag(DEFAULT_CHANGES),
  ...CALL_FLAGS,
};
type Args = AtRevision<CommandArgs<typeof FLAGS>>;

export const DIFF_COMMAND = defineCommand({
  name: 'diff',
  group: 'keys and values',
  summary:
    'Compare two keys or folders, also in two clusters, or one with its past; exit code 3 when they differ.',
  params: [
    { name: 'old', kind: 'key', summary: 'the key, or with --prefix the prefix', required: true },
    {
      name: 'new',
      kind: 'key',
      summary: 'the other one; without it, the last change of OLD is shown',
      required: false,
    },
  ],
  flags: FLAGS,
  examples: [
    'diff user:42',
    'diff production/ staging/ --prefix',
    'diff config/ --prefix --rev 1200',
    'diff app/ --prefix --from-cluster staging --except app/DB_HOST',
  ],
  effect: 'reads',
  run: (context, args) => runAtRevision(context, args, runDiff),
});

async function runDiff(context: CommandContext, args: Args): Promise<CommandResult> {
  checkNames(context, args);
  const { fromCluster, rev } = args.flags;
  await using source =
    fromCluster === null ? null : await openSource(context, fromCluster, context.signal);
  checkReadable(context, args, source);

  const comparison = await (rev === null
    ? retryReadWhenCompacted(() => compare(context, args, source))
    : compare(context, args, source));
  if (comparison.keys + comparison.leftOut === 0) {
    throw await nothingSelectedError(context, args, source);
  }

  const [unmatched] = comparison.unmatched;
  if (unmatched !== undefined) throw unmatchedError(unmatched);
  return resultOf(context, args, comparison);
}

interface Comparison {
  readonly sides: readonly [Side, Side];
  /** The number of names on either side, without those that are left out. */
  readonly keys: number;
  readonly leftOut: number;
  readonly unmatched: readonly Exclusion[];
  readonly differing: number;
  /** The pairs that differ, up to the limit. */
  readonly changes: readonly KeyPair[];
}

function namesOf(args: Args): readonly string[] {
  const other = args.values.get('new');
  return [getRequiredArgument(args, 'old'), ...(other === undefined ? [] : [other])];
}

function checkNames(context: CommandContext, args: Args): void {
  const names = namesOf(args);
  // A script with an empty variable would get an answer about other keys.
  if (names.includes('')) {
    throw new UsageError(`${names[0] === '' ? 'OLD' : 'NEW'} is empty`, {
      next: 'name a key or a prefix',
    });
  }
  const { prefix, rev, fromCluster, except } = args.flags;
  checkExceptFlag(except, prefix);
  if (fromCluster !== null && rev !== null) {
    throw new UsageError(
      '--rev cannot be used with --from-cluster, since each cluster has its own revisions',
      {
        next: 'leave one of them out',
      },
    );
  }
  if (names[0] === names[1] && fromCluster === null) {
    const past = formatDiff(context, args, names.slice(1), prefix);
    throw new UsageError('OLD and NEW are the same', {
      next: `to compare two clusters, add --from-cluster NAME; to compare with the past, write ${past}`,
    });
  }
  if (names.length === 2 && rev !== null) {
    throw new UsageError('--rev takes one name, which it compares with its own past', {
      next: 'leave out NEW or --rev',
    });
  }
  if (!prefix) return;

  const unfinished = names.find((name) => /[\p{L}\p{N}]$/u.test(name));
  if (unfinished !== undefined && names.some((name) => name.endsWith('/'))) {
    const folders = names.map((name) => (name === unfinished ? `${name}/` : name));
    throw new UsageError('only one of the names ends with a slash, so their keys would not match', {
      next: `write ${formatDiff(context, args, folders, true)}`,
    });
  }
}

function formatDiff(
  context: CommandContext,
  { flags }: Args,
  names: readonly string[],
  prefix: boolean,
): string {
  return formatCommand(context, 'diff', names, {
    prefix,
    rev: flags.rev,
    'skip-leased': flags.skipLeased,
    'from-cluster': flags.fromCluster,
    except: flags.except,
  });
}

function checkReadable(context: CommandContext, args: Args, source: SourceCluster | null): void {
  if (!args.flags.prefix) return;
  const [oldName, newName = oldName] = namesOf(args);
  const own = context.driver.status();
  const sides = [
    [own.limitedToken, oldName],
    [(source ?? own).limitedToken, newName],
  ] as const;

  for (const [token, name] of sides) {
    const limited = describeReadablePart(token, name);
    if (limited === null) continue;
    throw new UsageError(`diff needs all keys of the prefix, but ${limited}`, {
      next: 'use a longer prefix, or another token',
    });
  }
}

/**
 * The rows of two folders in one cluster are named by the part that their keys share. All others
 * have the whole key of the old side, as the rows of a copy to it do.
 */
const showsWholeKeys = ({ flags }: Args, [old, next]: Comparison['sides']): boolean =>
  old.name === next.name || flags.fromCluster !== null;

async function compare(
  context: CommandContext,
  args: Args,
  source: SourceCluster | null,
): Promise<Comparison> {
  const sides = await (source === null
    ? findSides(context, args)
    : findSidesAcross(context, args, source));
  const { except, skipLeased } = args.flags;
  const exclusions = new Exclusions(
    except,
    showsWholeKeys(args, sides) ? sides.map(({ name }) => name) : [],
  );
  const limit = rowLimit(context, args.flags.limit, DEFAULT_CHANGES);
  const spend = createPlanBudget('add --limit, or compare smaller folders');
  const changes: KeyPair[] = [];
  let keys = 0;
  let leftOut = 0;
  let differing = 0;
  await visitPairs(sides, callOptions(context, args), (pair) => {
    if (
      exclusions.has(pair.name) ||
      (skipLeased && (pair.after ?? pair.before)?.lease !== undefined)
    ) {
      leftOut += 1;
      return;
    }

    keys += 1;
    if (pair.before?.value === pair.after?.value) return;
    differing += 1;
    if (differing > limit) return;
    spend({ key: pair.name, value: (pair.before?.value ?? '') + (pair.after?.value ?? '') });
    changes.push(pair);
  });

  return { sides, keys, leftOut, unmatched: exclusions.listUnmatched(), differing, changes };
}

/** Each side has the newest revision of its own cluster. */
function findSidesAcross(
  context: CommandContext,
  args: Args,
  source: SourceCluster,
): Promise<readonly [Side, Side]> {
  const [oldName = '', newName = oldName] = namesOf(args);
  const pin = async (kv: Side['kv'], name: string): Promise<Side> => {
    const selection = { kv, name, isPrefix: args.flags.prefix };
    const [newest] = await pinRanges(kv, [rangeOf(selection)], callOptions(context, args));
    return { ...selection, revision: 0, ...newest };
  };
  return Promise.all([pin(context.driver.kv, oldName), pin(source.kv, newName)]);
}

async function findSides(context: CommandContext, args: Args): Promise<readonly [Side, Side]> {
  const [name = '', otherName] = namesOf(args);
  const { prefix: isPrefix, rev } = args.flags;
  const selection = { kv: context.driver.kv, name, isPrefix };
  if (otherName === undefined && rev === null) return findLastChange(context, args, selection);

  const other = { ...selection, name: otherName ?? name };
  const ranges = (rev === null ? [selection, other] : [other]).map(rangeOf);
  const pins = await pinRanges(context.driver.kv, ranges, callOptions(context, args));
  const newest = { revision: 0, ...pins.at(-1) };
  if (rev !== null && rev > newest.revision) {
    throw new UsageError(`revision ${rev} does not exist yet`, {
      next: `the newest is ${newest.revision}`,
    });
  }

  return [
    { ...selection, revision: rev ?? newest.revision, ...(rev === null && pins[0]) },
    { ...other, ...newest },
  ];
}

/** The sides before and after the newest revision that has changed one of the keys. */
async function findLastChange(
  context: CommandContext,
  args: Args,
  selection: Omit<Side, 'revision'>,
): Promise<readonly [Side, Side]> {
  const { driver } = context;
  const options = callOptions(context, args);
  const { name, isPrefix } = selection;
  const around = (change: number, revision: number, isEmpty = false): readonly [Side, Side] => [
    { ...selection, revision: change - 1, ...(isEmpty && { count: 0 }) },
    { ...selection, revision },
  ];

  if (!isPrefix) {
    const { versions, revision } = await driver.kv.history(name, { limit: 1 }, options);
    const [last] = versions;
    if (last === undefined) throw await nothingSelectedError(context, args);
    return around(last.revision, revision, last.type === 'put' && last.kv.version === 1);
  }

  const recent = await readRecentChanges(driver, { prefix: name, limit: 1, before: null }, options);
  if (!recent.isComplete) throw new Error(INCOMPLETE_LIST);
  const [last] = recent.changes;
  if (last !== undefined) return around(last.revision, recent.revision);
  if (recent.since <= 1) throw await nothingSelectedError(context, args);
  throw new UsageError(`no key with this prefix has changed since revision ${recent.since}`, {
    next: 'name a second prefix, or a revision with --rev',
  });
}

async function nothingSelectedError(
  context: CommandContext,
  args: Args,
  source: SourceCluster | null = null,
): Promise<UsageError> {
  const names = namesOf(args);
  const quoted = names.map(quoteConsoleShellWord).join(' or ');
  const next = 'to see which keys exist, run keys';
  if (args.flags.prefix) return new UsageError(`no key begins with ${quoted}`, { next });

  const options = callOptions(context, args);
  const folders = await Promise.all(
    names.map(
      async (name) =>
        (await findFolder(context.driver.kv, name, options)) ??
        (source && findFolder(source.kv, name, options)),
    ),
  );
  const folder = names.find((_, i) => folders[i] !== null);
  if (folder === undefined) return new UsageError(`there is no key ${quoted}`, { next });

  const prefixes = names.map((name, i) => folders[i] ?? name.replace(/(?<![/:])$/, '/'));
  return new UsageError(describeFolder(folder), {
    next: `write ${formatDiff(context, args, prefixes, true)}`,
  });
}

async function describeChanges(
  args: Args,
  { sides, changes }: Comparison,
  signal: AbortSignal,
): Promise<Pick<CommandResult, 'lines'>> {
  if (changes.length === 0) return { lines: ['Nothing differs.'] };

  const { describeChange } = await import('../../base/text/change-rows.ts');
  const lines: string[] = [];
  let pausedAt = performance.now();
  for (const { name, before, after } of changes) {
    const key = showsWholeKeys(args, sides)
      ? sides[0].name + name
      : name || ((after ?? before)?.key ?? '');
    lines.push(
      ...describeChange({ key, before: before?.value ?? null, after: after?.value ?? null }),
    );

    if (performance.now() - pausedAt >= TURN_MS) {
      await new Promise((resolve) => setImmediate(resolve));
      signal.throwIfAborted();
      pausedAt = performance.now();
    }
  }

  return { lines };
}

function describeRevisions(
  { driver }: CommandContext,
  { flags }: Args,
  [old, next]: Comparison['sides'],
): string {
  if (flags.fromCluster !== null) {
    return `from ${driver.status().name} rev ${old.revision} to ${flags.fromCluster} rev ${next.revision}`;
  }
  return old.revision === next.revision
    ? `rev ${next.revision}`
    : `from rev ${old.revision} to rev ${next.revision}`;
}

async function resultOf(
  context: CommandContext,
  args: Args,
  comparison: Comparison,
): Promise<CommandResult> {
  const { sides, keys, leftOut, differing, changes } = comparison;
  const [old, next] = sides;
  const more = differing > changes.length;
  const cut = `only the first ${formatWithCommas(changes.length)} are shown: raise --limit`;
  const count = `${formatWithCommas(differing)} of ${formatCountWithNoun(keys, 'key')} ${differing === 1 ? 'differs' : 'differ'}`;
  const excepted = leftOut === 0 ? [] : [`${formatWithCommas(leftOut)} left out`];
  const revisions = describeRevisions(context, args, sides);

  const forms = await buildForms(context, {
    lines: () => describeChanges(args, comparison, context.signal),
    ...(differing === 0 && { raw: () => '' }),
    json: () => ({
      oldRevision: old.revision,
      newRevision: next.revision,
      keys,
      ...(leftOut > 0 && { leftOut }),
      differing,
      more,
      changes: changes.map(({ name, before, after }) => ({
        name,
        old: before && keyValueToJson(before),
        new: after && keyValueToJson(after),
      })),
    }),
  });

  return {
    ...forms,
    exit: differing === 0 ? 0 : 3,
    isAnswer: true,
    showsChanges: true,
    trailer: [count, ...excepted, revisions, ...(more ? [cut] : [])].join('  '),
    ...(more && { notice: `${count}; ${cut}` }),
  };
}
