/** Runs a command line typed in the shell and returns its result. Never throws: errors become results. */

import { assert } from '../../base/assert.ts';
import { type CommandLineWord, splitCommandLine } from '../../base/text/command-line-words.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ClusterAction } from '../cluster/driver.ts';
import {
  type CommandArgs,
  type CommandContext,
  type CommandResult,
  type CommandSpec,
  type CommandSurface,
  effectOf,
} from '../commands/command.ts';
import { commandResultFromError } from '../commands/failure.ts';
import { applyOutputFormat, asJsonLine, createFormattedResultEmitter, OUTPUT_FORMAT_COMMAND } from '../commands/output.ts';
import { parseCommandArguments } from '../commands/parse-arguments.ts';
import { findCommand, listAvailableCommands, unknownCommandError } from '../commands/registry.ts';
import { runAction } from '../commands/run-action.ts';
import { type ActionConsequence, predictActionConsequence } from '../explain/consequence.ts';
import { formatCommandHelp, formatCommandList } from './help-text.ts';
import { extractOutputFormatFlag } from './output-flag.ts';
import { assertCommandRepeatable, parseRepeatCount, runCommandRepeatedly } from './repeat.ts';
import {
  appendNoticeToCommandResult,
  REDIS_ETCD_COMMAND_NAMES,
  redisEtcdctlDifferenceNotice,
  translateRedisEtcdSyntax,
} from './spellings.ts';

/**
 * A parsed command that is ready to run. Its targets are already chosen: a `random` node is the same when the command
 * is confirmed and when it runs.
 */
export interface PreparedCommand {
  readonly spec: CommandSpec | null;
  readonly action: ClusterAction | null;
  /**
   * Predicted effect of the command on the cluster, which determines how the user must confirm it; null for commands without a
   * cluster action.
   */
  readonly consequence: ActionConsequence | null;
  /** Predicts the effect of a command on a key by reading the key. Present where the user must confirm such changes. */
  readonly readConsequence?: () => Promise<ActionConsequence | null>;
  readonly run: () => Promise<CommandResult>;
}

export type CommandPreparationResult =
  | { readonly ok: true; readonly line: PreparedCommand }
  | { readonly ok: false; readonly problem: CommandResult };

/** Parses a command line of the shell without running it. An empty line, or one that begins with `#`, does nothing. */
export function parseShellLineToCommand(
  line: string,
  context: CommandContext,
  surface: CommandSurface = 'shell',
): CommandPreparationResult {
  let form = context.output?.form();
  try {
    const words = splitCommandLine(line);
    const [first] = words;
    if (first === undefined || first.text.startsWith('#')) return inert({ lines: [], json: null, exit: 0 });
    const among = listAvailableCommands(surface, context.driver.capabilities);
    if (first.text === 'help' || first.text === '?') return inert(help(words, among));
    const typed = extractOutputFormatFlag(words, context);
    form = typed.form;
    return { ok: true, line: prepareWords(typed, among, context, surface) };
  } catch (error) {
    const problem = pointAt(line, error);
    return { ok: false, problem: form === 'json' ? asJsonLine(problem) : problem };
  }
}

function prepareWords(
  { words, form }: ReturnType<typeof extractOutputFormatFlag>,
  among: readonly CommandSpec[],
  given: CommandContext,
  surface: CommandSurface,
): PreparedCommand {
  const repeated = parseRepeatCount(words);
  const typed = repeated?.rest ?? words;
  const [name, ...rest] = withoutGroup(translateRedisEtcdSyntax(typed, among), among);
  const spec = findCommand(name.text, among);
  if (spec === null) throw missing(name, surface, among);
  const emit = createFormattedResultEmitter(given.emit, form);
  const context = { ...given, ...(emit === undefined ? {} : { emit }) };
  const once = prepareCommand(spec, parseCommandArguments(spec, rest), context);
  if (repeated !== null) assertCommandRepeatable(spec, repeated.count);
  const whole = repeated === null ? once.run : () => runCommandRepeatedly(repeated.times, context, once.run);
  return {
    ...once,
    run: async () =>
      applyOutputFormat(
        appendNoticeToCommandResult(await whole(), redisEtcdctlDifferenceNotice(typed)),
        spec === OUTPUT_FORMAT_COMMAND ? 'simple' : form,
      ),
  };
}

/** Determines what a command with these arguments will do, without running it. Throws a UsageError. */
export function prepareCommand(spec: CommandSpec, args: CommandArgs, context: CommandContext): PreparedCommand {
  const action = spec.action?.(context, args) ?? null;
  if (context.readOnly !== undefined && effectOf(spec, args) !== 'reads') return refused(spec, context.readOnly);
  const consequence = action === null ? null : predictActionConsequence(context.driver.status(), action);
  const start = (): Promise<CommandResult> => {
    if (action !== null) return runAction(context.driver, action);
    assert(spec.run !== undefined, 'a command has an action or runs');
    return spec.run(context, args);
  };
  const run = async (): Promise<CommandResult> => {
    try {
      return await start();
    } catch (error) {
      return commandResultFromError(error, isMutatingCommand(spec, args));
    }
  };
  const prepared = { spec, action, consequence, run };
  const mustConfirm = context.driver.capabilities.has('confirmed-changes') && spec.group !== 'faults';
  return mustConfirm ? requireConfirmation(prepared, args, context) : prepared;
}

/** Makes a command ask the user before it changes something, even if the change is harmless. */
function requireConfirmation(command: PreparedCommand, args: CommandArgs, context: CommandContext): PreparedCommand {
  const { consequence, spec } = command;
  if (consequence?.level === 0) return { ...command, consequence: { ...consequence, level: 1 } };
  const preview = spec?.preview;
  if (preview === undefined) return command;
  const readConsequence = async (): Promise<ActionConsequence | null> => {
    const text = await preview(context, args);
    return text === null ? null : { level: 1, text };
  };
  return { ...command, readConsequence };
}

function refused(spec: CommandSpec, reason: string): PreparedCommand {
  const json = { error: { kind: 'FAILED', outcome: 'definite', message: reason, next: null } };
  const run = (): Promise<CommandResult> => Promise.resolve({ lines: [`(error) ${reason}`], json, exit: 1 });
  return { spec, action: null, consequence: null, run };
}

/** Runs a command line of the shell without asking for confirmation. For scripts. */
export async function runShellLine(
  line: string,
  context: CommandContext,
  surface: CommandSurface = 'shell',
): Promise<CommandResult> {
  const prepared = parseShellLineToCommand(line, context, surface);
  return prepared.ok ? prepared.line.run() : prepared.problem;
}

/**
 * Whether a command may change the cluster or the store with these arguments. Without `args`: whether it may do so with any
 * arguments.
 */
export function isMutatingCommand(spec: CommandSpec, args: CommandArgs | null = null): boolean {
  return (args === null ? spec.effect : effectOf(spec, args)) !== 'reads';
}

/**
 * Removes the word `fault` before a fault command. Only the command line needs it: the shell accepts both `fault kill n2` and
 * `kill n2`.
 */
function withoutGroup(
  words: readonly CommandLineWord[],
  among: readonly CommandSpec[],
): readonly [CommandLineWord, ...CommandLineWord[]] {
  const [first, second] = words;
  if (first === undefined) throw new UsageError('the line is empty');
  if (first.text !== 'fault') return [first, ...words.slice(1)];
  const faults = among.filter((spec) => spec.group === 'faults');
  if (second === undefined) {
    throw new UsageError('which fault?', { column: first.end, next: `one of ${faults.map((spec) => spec.name).join(', ')}` });
  }
  if (findCommand(second.text, faults) === null) throw unknownCommandError(second.text, faults, second.start);
  return [second, ...words.slice(2)];
}

function missing(name: CommandLineWord, surface: CommandSurface, among: readonly CommandSpec[]): UsageError {
  const elsewhere = findCommand(name.text, listAvailableCommands(surface, null));
  if (elsewhere === null) return unknownCommandError(name.text, among, name.start, REDIS_ETCD_COMMAND_NAMES);
  return new UsageError(`${elsewhere.name} does not work on this cluster: it lacks ${elsewhere.needs}`, { column: name.start });
}

function help(words: readonly CommandLineWord[], among: readonly CommandSpec[]): CommandResult {
  const about = words[1];
  if (about === undefined)
    return { lines: formatCommandList(among), json: { help: formatCommandList(among) }, exit: 0, prose: true };
  const spec = findCommand(about.text === 'fault' ? (words[2]?.text ?? '') : about.text, among);
  if (spec === null) throw unknownCommandError(about.text, among, about.start);
  return { lines: formatCommandHelp(spec), json: { help: formatCommandHelp(spec) }, exit: 0, prose: true };
}

function inert(result: CommandResult): CommandPreparationResult {
  return { ok: true, line: { spec: null, action: null, consequence: null, run: () => Promise.resolve(result) } };
}

/** Converts the error of a command line to a result. If the position of the mistake in the line is known, its column is added. */
function pointAt(line: string, error: unknown): CommandResult {
  const result = commandResultFromError(error, false);
  if (!(error instanceof UsageError) || error.column === null) return result;
  const [first = '', ...others] = result.lines;
  return { ...result, lines: [`${first} (column ${Math.min(error.column, line.length) + 1})`, ...others] };
}
