/** The commands `copy` and `rename`, for one key or for all keys with a prefix. */

import { quoteConsoleShellWord, quoteWordIfNeeded } from '../../../base/text/quote.ts';
import { UsageError } from '../../../base/usage-error.ts';
import {
  type CommandArgs,
  type CommandContext,
  type CommandResult,
  type CommandSpec,
  defineCommand,
  type WrittenKeys,
} from '../command.ts';
import { CALL_FLAGS, callOptions, getRequiredArgument } from '../common-args.ts';
import { flag } from '../flag.ts';
import { applyBatch, type ChangePlan, describeProgress, planCopy, splitIntoBatches } from './change-plan.ts';
import { describeKeys } from './key-preview.ts';
import { requireTransactionalStore } from './transactional-store.ts';

const FLAGS = {
  prefix: flag.switch('all keys that begin with OLD; NEW replaces that part of their names'),
  overwrite: flag.switch('replace keys that already have a new name'),
  inBatches: flag.switch('allow several transactions, if the keys do not fit into one'),
  dryRun: flag.switch('only list the old and new names'),
  ...CALL_FLAGS,
};
type Args = CommandArgs<typeof FLAGS>;

const WORDS = {
  copy: { present: 'copies', past: 'Copied' },
  rename: { present: 'renames', past: 'Renamed' },
} as const;
type Verb = keyof typeof WORDS;

/** For a plan that stopped: an error, a condition that did not hold, and an unknown outcome. */
const EXIT_CODES = { failed: 1, conflict: 3, unknown: 4 } as const;

const defineCopyCommand = (verb: Verb, summary: string): CommandSpec =>
  defineCommand({
    name: verb,
    group: 'keys and values',
    summary,
    params: [
      { name: 'old', kind: 'key', summary: 'the key, or with --prefix the prefix', required: true },
      { name: 'new', kind: 'key', summary: 'the new name', required: true },
    ],
    flags: FLAGS,
    examples: [`${verb} user:42 user:142`, `${verb} staging/ production/ --prefix`],
    effect: ({ flags }) => (flags.dryRun ? 'reads' : 'changes'),
    preview: async (context, args) => {
      const plan = await readPlan(verb, context, args);
      const replaced =
        args.flags.overwrite && plan.some(({ overwrites }) => overwrites) ? `, and replaces ${describeExisting(plan)}` : '';
      const keys = describeKeys(
        plan.length,
        plan.map(({ key }) => key),
      );
      const warning = findSlashWarning(plan, args);
      return `${WORDS[verb].present} ${keys} to ${quoteConsoleShellWord(getRequiredArgument(args, 'new'))}${replaced}${warning === null ? '' : `; ${warning}`}`;
    },
    run: (context, args) => runCopy(verb, context, args),
  });

export const COPY_COMMANDS: readonly CommandSpec[] = [
  defineCopyCommand('copy', 'Copy a key, or all keys with a prefix; exit code 3 when OLD is missing or NEW exists.'),
  defineCopyCommand('rename', 'Rename a key, or all keys with a prefix; exit code 3 when OLD is missing or NEW exists.'),
];

function readPlan(verb: Verb, context: CommandContext, args: Args): Promise<ChangePlan> {
  const [name, newName] = [getRequiredArgument(args, 'old'), getRequiredArgument(args, 'new')];
  // A script with an empty variable would move every key.
  if (name === '') throw new UsageError('OLD is empty', { next: 'name a key or a prefix' });
  const selection = { name, isPrefix: args.flags.prefix };
  return planCopy(requireTransactionalStore(context), verb, [selection], () => newName, callOptions(context, args));
}

function describeExisting(plan: ChangePlan): string {
  const names = plan.flatMap(({ overwrites, target = '' }) => (overwrites ? [target] : []));
  return describeKeys(names.length, names);
}

/** NEW replaces OLD as plain text, so a forgotten slash joins two parts of a name or doubles a slash. */
function findSlashWarning(plan: ChangePlan, args: Args): string | null {
  const [name, newName] = [getRequiredArgument(args, 'old'), getRequiredArgument(args, 'new')];
  if (!args.flags.prefix || newName === '' || name.endsWith('/') === newName.endsWith('/')) return null;
  const example = name.endsWith('/') ? plan[0] : plan.find(({ key }) => key.startsWith(`${name}/`));
  if (example === undefined) return null;
  return `only ${name.endsWith('/') ? 'OLD' : 'NEW'} ends with a slash, which gives names such as ${quoteConsoleShellWord(example.target ?? '')}`;
}

/** Null if the flags allow the plan. */
function findRefusal(
  plan: ChangePlan,
  transactions: number,
  { flags }: Args,
): { readonly exit: 2 | 3; readonly problem: string } | null {
  if (!flags.overwrite && plan.some(({ overwrites }) => overwrites))
    return { exit: 3, problem: `it would replace ${describeExisting(plan)}; --overwrite allows that` };
  if (transactions > 1 && !flags.inBatches)
    return { exit: 2, problem: `it takes ${transactions} transactions; --in-batches allows that` };
  return null;
}

const HOW_TO_FINISH: Readonly<Record<Verb, string>> = {
  copy: 'To finish, run the same command again with --overwrite.',
  rename: 'To finish, run the same command again.',
};

async function runCopy(verb: Verb, context: CommandContext, args: Args): Promise<CommandResult> {
  const plan = await readPlan(verb, context, args);
  const batches = splitIntoBatches(plan);
  const written: WrittenKeys[] = [];
  let done = 0;
  const warning = findSlashWarning(plan, args);
  const finish = (exit: CommandResult['exit'], lines: readonly string[], more: object = {}): CommandResult => ({
    lines: warning === null ? lines : [...lines, `Warning: ${warning}.`],
    json: {
      keys: plan.length,
      done,
      transactions: batches.length,
      revision: written.at(-1)?.revision ?? null,
      ...(warning !== null && { warning }),
      ...more,
    },
    exit,
    written,
  });
  const stop = (exit: CommandResult['exit'], problem: string, unknown = 0): CommandResult =>
    finish(
      exit,
      [
        `${describeProgress(WORDS[verb].past, plan, done, unknown)} Reason: ${problem}.`,
        ...(done + unknown === 0 ? [] : [HOW_TO_FINISH[verb]]),
      ],
      { problem, unknown },
    );

  if (plan.length === 0)
    return stop(3, args.flags.prefix ? 'no key has this prefix' : 'there is no such key; for a folder, add --prefix');
  const refusal = findRefusal(plan, batches.length, args);
  if (args.flags.dryRun) {
    const changes = plan.map(({ key, target = '', overwrites }) => ({ key, target, overwrites }));
    const lines = changes.map(
      ({ key, target, overwrites }) =>
        `${quoteWordIfNeeded(key)} -> ${quoteWordIfNeeded(target)}${overwrites ? '  (exists)' : ''}`,
    );
    if (refusal === null) return finish(0, lines, { changes });
    const { exit, problem } = refusal;
    return finish(exit, [...lines, `The ${verb} would be refused: ${problem}.`], { changes, problem });
  }
  if (refusal?.exit === 3) return stop(3, refusal.problem);
  if (refusal !== null)
    throw new UsageError(`these keys take ${batches.length} transactions`, {
      next: 'add --in-batches; other clients may then see the change half done',
    });
  for (const batch of batches) {
    if (context.signal.aborted) return stop(1, 'it was interrupted');
    const outcome = await applyBatch(context.driver.kv, batch, callOptions(context, args));
    if (outcome.type !== 'applied')
      return stop(EXIT_CODES[outcome.type], outcome.problem, outcome.type === 'unknown' ? batch.length : 0);
    written.push(outcome.written);
    done += batch.length;
  }
  return { ...finish(0, [describeProgress(WORDS[verb].past, plan, done)]), trailer: `rev ${written.at(-1)?.revision}` };
}
