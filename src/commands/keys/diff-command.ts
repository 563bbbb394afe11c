/** The `diff` command: compares two keys or folders, or one of them with its past. */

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
  CALL_FLAGS,
  callOptions,
  getRequiredArgument,
  limitFlag,
  rowLimit,
} from '../common-args.ts';
import { flag } from '../flag.ts';
import { buildForms } from '../result-forms.ts';
import { createPlanBudget } from './change/plan.ts';
import { type KeySelection, rangeOf } from './change/selection.ts';
import { type KeyPair, type Side, visitPairs } from './compare-sides.ts';
import { describeFolder, findFolder } from './folder.ts';
import { INCOMPLETE_LIST, readRecentChanges } from './recent-changes.ts';
import { keyValueToJson } from './value-json.ts';

const DEFAULT_CHANGES = 1_000;
/** A signal or a key press is handled only between two turns of the event loop. */
const TURN_MS = 50;

const FLAGS = {
  prefix: flag.switch('compare all keys that begin with OLD and NEW, by the rest of their names'),
  rev: flag.integer('with one name, show everything that has changed since this revision', 1),
  limit: limitFlag(DEFAULT_CHANGES),
  ...CALL_FLAGS,
};
type Args = CommandArgs<typeof FLAGS>;

export const DIFF_COMMAND = defineCommand({
  name: 'diff',
  group: 'keys and values',
  summary: 'Compare two keys or folders, or one with its past; exit code 3 when they differ.',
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
  ],
  effect: 'reads',
  run: async (context, args) => {
    checkNames(context, args);
    const comparison = await (args.flags.rev === null
      ? retryReadWhenCompacted(() => compare(context, args))
      : compare(context, args));
    if (comparison.keys === 0) throw await nothingSelectedError(context, args);
    return resultOf(context, comparison);
  },
});

interface Comparison {
  readonly sides: readonly [Side, Side];
  /** The number of names on either side. */
  readonly keys: number;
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
  if (names[0] === names[1]) {
    const past = formatCommand(context, 'diff', names.slice(1), {
      prefix: args.flags.prefix,
      rev: args.flags.rev,
    });
    throw new UsageError('OLD and NEW are the same, and diff reads only one cluster', {
      next: `to compare two clusters, export both; to compare with the past, write ${past}`,
    });
  }
  if (names.length === 2 && args.flags.rev !== null) {
    throw new UsageError('--rev takes one name, which it compares with its own past', {
      next: 'leave out NEW or --rev',
    });
  }
  if (!args.flags.prefix) return;

  const unfinished = names.find((name) => /[\p{L}\p{N}]$/u.test(name));
  if (unfinished !== undefined && names.some((name) => name.endsWith('/'))) {
    const folders = names.map((name) => (name === unfinished ? `${name}/` : name));
    throw new UsageError('only one of the names ends with a slash, so their keys would not match', {
      next: `write ${formatCommand(context, 'diff', folders, { prefix: true })}`,
    });
  }

  for (const name of names) {
    const limited = describeReadablePart(context.driver.status().limitedToken, name);
    if (limited === null) continue;
    throw new UsageError(`diff needs all keys of the prefix, but ${limited}`, {
      next: 'use a longer prefix, or another token',
    });
  }
}

async function compare(context: CommandContext, args: Args): Promise<Comparison> {
  const sides = await findSides(context, args);
  const limit = rowLimit(context, args.flags.limit, DEFAULT_CHANGES);
  const spend = createPlanBudget('add --limit, or compare smaller folders');
  const changes: KeyPair[] = [];
  let keys = 0;
  let differing = 0;
  await visitPairs(context.driver.kv, sides, callOptions(context, args), (pair) => {
    keys += 1;
    if (pair.before?.value === pair.after?.value) return;
    differing += 1;
    if (differing > limit) return;
    spend({ key: pair.name, value: (pair.before?.value ?? '') + (pair.after?.value ?? '') });
    changes.push(pair);
  });

  return { sides, keys, differing, changes };
}

async function findSides(context: CommandContext, args: Args): Promise<readonly [Side, Side]> {
  const [name = '', otherName] = namesOf(args);
  const { prefix: isPrefix, rev } = args.flags;
  const selection = { name, isPrefix };
  if (otherName === undefined && rev === null) return findLastChange(context, args, selection);

  const other = { name: otherName ?? name, isPrefix };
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
  selection: KeySelection,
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

async function nothingSelectedError(context: CommandContext, args: Args): Promise<UsageError> {
  const names = namesOf(args);
  const { prefix, rev } = args.flags;
  const quoted = names.map(quoteConsoleShellWord).join(' or ');
  const next = 'to see which keys exist, run keys';
  if (prefix) return new UsageError(`no key begins with ${quoted}`, { next });

  const folders = await Promise.all(
    names.map((name) => findFolder(context.driver.kv, name, callOptions(context, args))),
  );
  const folder = names.find((_, i) => folders[i] !== null);
  if (folder === undefined) return new UsageError(`there is no key ${quoted}`, { next });

  const prefixes = names.map((name, i) => folders[i] ?? name.replace(/(?<![/:])$/, '/'));
  return new UsageError(describeFolder(folder), {
    next: `write ${formatCommand(context, 'diff', prefixes, { prefix: true, rev })}`,
  });
}

async function describeChanges(
  { sides: [old, next], changes }: Comparison,
  signal: AbortSignal,
): Promise<Pick<CommandResult, 'lines'>> {
  if (changes.length === 0) return { lines: ['Nothing differs.'] };

  const { describeChange } = await import('../../base/text/change-rows.ts');
  const lines: string[] = [];
  let pausedAt = performance.now();
  for (const { name, before, after } of changes) {
    // The keys of two folders are named by the part that they share.
    const key = old.name === next.name || name === '' ? ((after ?? before)?.key ?? '') : name;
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

async function resultOf(context: CommandContext, comparison: Comparison): Promise<CommandResult> {
  const { sides, keys, differing, changes } = comparison;
  const [old, next] = sides;
  const more = differing > changes.length;
  const cut = `only the first ${formatWithCommas(changes.length)} are shown: raise --limit`;
  const count = `${formatWithCommas(differing)} of ${formatCountWithNoun(keys, 'key')} ${differing === 1 ? 'differs' : 'differ'}`;
  const revisions =
    old.revision === next.revision
      ? `rev ${next.revision}`
      : `from rev ${old.revision} to rev ${next.revision}`;

  const forms = await buildForms(context, {
    lines: () => describeChanges(comparison, context.signal),
    ...(differing === 0 && { raw: () => '' }),
    json: () => ({
      oldRevision: old.revision,
      newRevision: next.revision,
      keys,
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
    trailer: [count, revisions, ...(more ? [cut] : [])].join('  '),
    ...(more && { notice: `${count}; ${cut}` }),
  };
}
