/**
 * Runs a command line typed in the shell and returns its result. Never throws: errors become
 * results.
 */

import { type CommandLineWord, splitCommandLine } from '../base/text/command-line-words.ts';
import { quoteConsoleShellWord } from '../base/text/quote.ts';
import { UsageError, withNextStep } from '../base/usage-error.ts';
import { capabilitiesOf } from '../cluster/driver.ts';
import { explainMissingCapability } from '../cluster/missing-capability.ts';
import type {
  CommandContext,
  CommandResult,
  CommandSpec,
  CommandSurface,
} from '../commands/command.ts';
import { OUTPUT_FORMATS, type OutputFormat } from '../commands/command.ts';
import { requireConsent } from '../commands/consent.ts';
import { commandResultFromError } from '../commands/failure.ts';
import { refreshFor } from '../commands/fresh-status.ts';
import { fixedResult, type PreparedCommand, prepareCommand } from '../commands/gate.ts';
import { AT_COMMAND } from '../commands/keys/at-command.ts';
import { prepareCommandAt, splitTargetNode } from '../commands/keys/send-to-node.ts';
import {
  applyOutputFormat,
  asJsonLine,
  isOutputFormat,
  OUTPUT_FORMAT_COMMAND,
  printsOnlyJson,
  withOutputFormat,
} from '../commands/output.ts';
import { acceptsWords, parseCommandArguments, takesValues } from '../commands/parse-arguments.ts';
import { PROGRAM_COMMANDS } from '../commands/program-commands.ts';
import {
  COMMAND_REGISTRY,
  findCommand,
  listAvailableCommands,
  rejectCliOnlyCommand,
  unknownCommandError,
} from '../commands/registry.ts';
import { expandHome } from '../commands/typed-path.ts';
import { findRefusal, isComment } from './command-reader.ts';
import { answerArgumentGuess, answerCommandGuess, findNodeGuess } from './guesses.ts';
import { formatCommandHelp, formatCommandList } from './help-text.ts';
import { advisePipe, findPipe } from './pipe-advice.ts';
import { assertCommandRepeatable, parseRepeatCount, runCommandRepeatedly } from './repeat.ts';
import {
  REDIS_ETCD_COMMAND_NAMES,
  refuseBareCursor,
  translateRedisEtcdSyntax,
  withNotice,
} from './spellings.ts';

export type CommandPreparationResult =
  | { readonly ok: true; readonly command: PreparedCommand }
  | { readonly ok: false; readonly problem: CommandResult };

/** A parsed line whose nodes are not chosen yet. */
interface ParsedLine<Prepared = CommandPreparationResult> {
  readonly refresh?: () => Promise<void>;
  readonly prepare: () => Prepared;
}

/** Prepares a line with the status that the driver has, for a caller that keeps it current. */
export function parseShellLineToCommand(
  line: string,
  context: CommandContext,
): CommandPreparationResult {
  return parseLine(line, context).prepare();
}

/** Prepares a line, after refreshing the status if its command needs that. */
export async function prepareShellLine(
  line: string,
  context: CommandContext,
): Promise<CommandPreparationResult> {
  const { refresh, prepare } = parseLine(line, context);
  try {
    await refresh?.();
  } catch (error) {
    return { ok: false, problem: errorResult(line, error) };
  }
  return prepare();
}

/** An empty line, or one that begins with `#`, does nothing. */
function parseLine(line: string, context: CommandContext): ParsedLine {
  const { surface = 'shell' } = context;
  let format = context.output?.format();
  const refuse = (error: unknown): CommandPreparationResult => {
    const problem = errorResult(line, withNextStep(error, adviseHelp(line, surface)));
    return { ok: false, problem: format === 'json' ? asJsonLine(problem) : problem };
  };

  try {
    // A script has been checked while it was read, and each `-c` is one command.
    const refusal = context.isInteractive ? findRefusal(line) : null;
    if (refusal !== null) throw refusal;

    const words = isComment(line) ? [] : splitCommandLine(line);
    const [first] = words;
    if (first === undefined || first.text.startsWith('#')) {
      return fixedCommand({ lines: [], json: null, exit: 0 });
    }
    const specs = listAvailableCommands(surface, capabilitiesOf(context.driver));
    if (first.text === 'help' || first.text === '?') {
      return fixedCommand(helpResult(words, specs, context));
    }
    const typed = extractOutputFormatFlag(words, context);
    format = typed.format;
    const parsed = parseWithPipeAdvice(line, typed, specs, context);
    const prepare = (): CommandPreparationResult => {
      try {
        return { ok: true, command: parsed.prepare() };
      } catch (error) {
        return refuse(error);
      }
    };
    return { ...parsed, prepare };
  } catch (error) {
    return { prepare: () => refuse(error) };
  }
}

/**
 * A `|` can be an argument, as in `range | head`. Such a line runs as it is typed, and a person
 * gets the advice below its result.
 */
function parseWithPipeAdvice(
  line: string,
  typed: ReturnType<typeof extractOutputFormatFlag>,
  specs: readonly CommandSpec[],
  context: CommandContext,
): ParsedLine<PreparedCommand> {
  const pipe = findPipe(line, typed.words);
  if (pipe === null) return parseWords(typed, specs, context, null);

  const words = splitCommandLine(pipe.command);
  const advice = advisePipe(pipe, words, context);
  const notice = context.isInteractive ? `"|" was read as text; for a pipe, ${advice}` : null;
  try {
    return parseWords(typed, specs, context, notice);
  } catch (error) {
    const spec = findCommand(words[0]?.text ?? '', specs);
    if (spec?.surfaces.includes('shell') === false) throw error;

    // The advised line must work, so a mistake before the pipe is reported first.
    parseWords(extractOutputFormatFlag(words, context), specs, context, null);
    throw new UsageError('this shell has no pipes', {
      column: pipe.column,
      next: advice,
      redactions:
        spec !== null && takesValues(spec) ? [[advice, "use the pipe in your system's shell"]] : [],
    });
  }
}

function parseWords(
  { words, format: typedFormat }: ReturnType<typeof extractOutputFormatFlag>,
  specs: readonly CommandSpec[],
  base: CommandContext,
  notice: string | null,
): ParsedLine<PreparedCommand> {
  const repeated = parseRepeatCount(words);
  const { node, typed } = splitTargetNode(repeated?.rest ?? words);
  refuseBareCursor(typed);
  const [name, ...rest] = withoutGroup(translateRedisEtcdSyntax(typed, specs, base), specs);
  const spec = findCommand(name.text, specs);
  if (node === null) refuseGuessedNode(typed, specs);
  refuseGuessedArgument(name, rest, base);
  if (spec === null) throw unavailableError([name, ...rest], base);

  const format = printsOnlyJson(base) ? 'simple' : typedFormat;
  const { printedForms, ...withAllForms } = base;
  // Of a repeated command, only the last result becomes a table.
  const printing = repeated !== null && format === 'table' ? withAllForms : base;
  const context = { ...withOutputFormat(printing, format), commands: COMMAND_REGISTRY };
  const args = parseCommandArguments(spec, rest);
  const prepare = (): PreparedCommand => {
    const once =
      node === null
        ? prepareCommand(spec, args, context)
        : prepareCommandAt(node, spec, args, context);

    if (repeated !== null) assertCommandRepeatable(spec, repeated.count);
    const runAll =
      repeated === null ? once.run : () => runCommandRepeatedly(repeated.times, context, once.run);
    return {
      ...once,
      run: async () =>
        applyOutputFormat(
          withNotice(await runAll(), notice ?? adviseOnLs(name, base)),
          spec === OUTPUT_FORMAT_COMMAND ? 'simple' : format,
        ),
    };
  };

  return { refresh: () => refreshFor(spec, args, context.driver, node?.name), prepare };
}

/** At a prompt, `ls` is usually meant to list keys. */
function adviseOnLs({ text }: CommandLineWord, { isInteractive }: CommandContext): string | null {
  return isInteractive && text.toLowerCase() === 'ls'
    ? 'ls lists the faults; to list the keys, write: keys'
    : null;
}

/** Refuses `put b 1 --node n4` and `@n4 put b 1`, and shows the same command with `at`. */
function refuseGuessedNode(words: readonly CommandLineWord[], specs: readonly CommandSpec[]): void {
  const guess = findNodeGuess(words);
  const [name, ...rest] = guess?.others ?? [];
  const spec = findCommand(name?.text ?? '', specs);
  if (
    guess === null ||
    spec?.group !== 'keys and values' ||
    findCommand(AT_COMMAND.name, specs) === null
  ) {
    return;
  }

  // In `put b @n4`, the word is a value.
  if (words[0] === name && acceptsWords(spec, words.slice(1))) return;
  const line = [
    spec.name,
    ...rest.map(({ text, quoted }) => (quoted ? quoteConsoleShellWord(text) : text)),
  ].join(' ');

  const message = guess.word.text.startsWith('@')
    ? `"${guess.word.text}" does not choose a node`
    : `${spec.name} has no flag --node`;

  throw new UsageError(message, {
    column: guess.word.start,
    next: `to ask one node, write at ${guess.node} ${line}`,
  });
}

/** Refuses lines such as `stop n1` and `rm KEY`, whose commands take no such argument. */
function refuseGuessedArgument(
  name: CommandLineWord,
  rest: readonly CommandLineWord[],
  context: CommandContext,
): void {
  const argument = rest.find(({ text, quoted }) => quoted || !/^-[a-z]+$/.test(text));
  if (argument === undefined || (!argument.quoted && argument.text.startsWith('--'))) return;
  const command = name.text.toLowerCase();
  const next = answerArgumentGuess(command, argument.text, context);
  if (next !== null) {
    throw new UsageError(`${command} cannot take "${argument.text}"`, {
      column: argument.start,
      next,
    });
  }
}

function adviseHelp(line: string, surface: CommandSurface): string {
  const spec = findCommand(/\S+/.exec(line)?.[0] ?? '', listAvailableCommands(surface, null));
  return spec === null ? 'help lists all commands' : `see help ${spec.name}`;
}

/** Runs a command line of a script. Only a loss that the command foresees needs consent. */
export async function runShellLine(line: string, context: CommandContext): Promise<CommandResult> {
  const prepared = await prepareShellLine(line, context);
  if (!prepared.ok) return prepared.problem;

  try {
    const question = await prepared.command.question('script');
    if (question !== null) await requireConsent(context.consent, question);
  } catch (error) {
    return errorResult(line, error);
  }

  return prepared.command.run();
}

/**
 * Only the command line needs the word `fault`: the shell accepts both `fault kill n2` and
 * `kill n2`.
 */
function withoutGroup(
  words: readonly CommandLineWord[],
  specs: readonly CommandSpec[],
): readonly [CommandLineWord, ...CommandLineWord[]] {
  const [first, second] = words;
  if (first === undefined) throw new UsageError('the line is empty');
  if (first.text !== 'fault') return [first, ...words.slice(1)];

  const faults = specs.filter((spec) => spec.group === 'faults');
  if (second === undefined) {
    throw new UsageError('which fault?', {
      column: first.end,
      next: `one of ${faults.map((spec) => spec.name).join(', ')}`,
    });
  }

  // The caller explains a fault that this cluster lacks.
  const allFaults = COMMAND_REGISTRY.filter((spec) => spec.group === 'faults');
  if (findCommand(second.text, allFaults) === null) {
    throw unknownCommandError(second.text, faults, second.start);
  }

  return [second, ...words.slice(2)];
}

const OTHER_COMMANDS = 'help lists the commands that work here';

function unavailableError(
  words: readonly [CommandLineWord, ...CommandLineWord[]],
  context: CommandContext,
): UsageError {
  const { driver, readOnlyReason, surface = 'shell', wall } = context;
  const [{ text, start }] = words;
  const spec = findCommand(text, listAvailableCommands(surface, null));
  // The driver of a past moment has no capabilities, whatever its cluster can do.
  if (spec !== null && wall !== undefined && readOnlyReason !== undefined) {
    return new UsageError(`${spec.name} needs the live cluster. ${readOnlyReason}`);
  }
  if (spec?.needs === 'virtual-time') {
    return new UsageError(`${spec.name} works in virtual time only`, { next: 'raftkv-tui debug' });
  }
  if (spec?.name === 'undo') {
    return new UsageError(explainMissingCapability(spec.name, spec.needs), {
      next: 'to take back a change to keys, use revert',
    });
  }

  const limit = spec && driver.faultLimits?.explainKind(spec.name);
  if (limit) return new UsageError(limit, { next: OTHER_COMMANDS });
  if (spec !== null) {
    return new UsageError(explainMissingCapability(spec.name, spec.needs), {
      next: OTHER_COMMANDS,
    });
  }

  const line = words.map((word) => (word.quoted ? word.text : expandHome(word.text)));
  const other = findCommand(text, COMMAND_REGISTRY);

  // The shell reads `-d` as an argument, but the command line as a flag.
  const hasShortFlag = words.some((word) => /^-[a-z]/i.test(word.text));
  // A command in capitals, such as `CONFIG GET`, has the arguments of redis-cli.
  const isForeign = hasShortFlag || text !== text.toLowerCase();
  if (other === null || (!isForeign && acceptsWords(other, words.slice(1)))) {
    rejectCliOnlyCommand(context, text, line);
  } else if (other.surfaces.includes('argv')) {
    rejectCliOnlyCommand({}, text, `${other.name} --help`);
  } else {
    rejectCliOnlyCommand(context, text, `help ${other.name}`);
  }

  return unknownCommandError(
    text,
    listAvailableCommands(surface, capabilitiesOf(driver)),
    start,
    REDIS_ETCD_COMMAND_NAMES,
  );
}

function helpResult(
  words: readonly CommandLineWord[],
  specs: readonly CommandSpec[],
  context: CommandContext,
): CommandResult {
  const about = words[1];
  if (about === undefined) {
    return {
      lines: formatCommandList(specs),
      json: { help: formatCommandList(specs) },
      exit: 0,
      prose: true,
    };
  }

  const spec = findCommand(about.text === 'fault' ? (words[2]?.text ?? '') : about.text, specs);
  if (spec === null) {
    if (findCommand(about.text, PROGRAM_COMMANDS) !== null) {
      rejectCliOnlyCommand({}, about.text, `${about.text} --help`);
    }
    const next = answerCommandGuess(about.text, undefined, context);
    if (next !== null) {
      throw new UsageError(`there is no command "${about.text}"`, { column: about.start, next });
    }
    throw unknownCommandError(about.text, specs, about.start);
  }

  return {
    lines: formatCommandHelp(spec),
    json: { help: formatCommandHelp(spec) },
    exit: 0,
    prose: true,
  };
}

function fixedCommand(result: CommandResult): ParsedLine {
  return { prepare: () => ({ ok: true, command: fixedResult(result) }) };
}

/**
 * The first line of the result says where in the command the mistake is. In a script, the command
 * begins on `firstLine`.
 */
export function errorResult(
  line: string,
  error: unknown,
  firstLine: number | null = null,
): CommandResult {
  const result = commandResultFromError(error, false);
  if (!(error instanceof UsageError) || error.column === null) return result;
  const [first = '', ...others] = result.lines;
  const before = line.slice(0, error.column).split('\n');
  const column = `column ${(before.at(-1)?.length ?? 0) + 1}`;
  const row =
    firstLine === null ? `${before.length} of the command` : firstLine + before.length - 1;
  const place = before.length === 1 ? column : `line ${row}, ${column}`;
  return { ...result, lines: [`${first} (${place})`, ...others] };
}

/**
 * Removes `-w FORMAT` (as in etcdctl), and returns the other words and the format. Throws a
 * UsageError.
 */
function extractOutputFormatFlag(
  words: readonly CommandLineWord[],
  { output }: Pick<CommandContext, 'output'>,
): { readonly words: readonly CommandLineWord[]; readonly format: OutputFormat } {
  const at = words.findIndex(
    ({ text, quoted }) => !quoted && (text === '-w' || text === '--write-out'),
  );

  const end = words.findIndex(({ text, quoted }) => !quoted && text === '--');
  const format = words[at + 1];
  if (at < 0 || (end >= 0 && end < at)) return { words, format: output?.format() ?? 'simple' };
  if (format === undefined || !isOutputFormat(format.text)) {
    const column = format?.start ?? words[at]?.end ?? null;
    throw new UsageError('-w needs a format', {
      column,
      next: `write -w ${OUTPUT_FORMATS.join(', -w ')}; for the literal text, quote "-w"`,
    });
  }

  return { words: [...words.slice(0, at), ...words.slice(at + 2)], format: format.text };
}
