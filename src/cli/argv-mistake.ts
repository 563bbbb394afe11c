/**
 * Explains a command line that commander has refused, and suggests the word that the user probably
 * meant.
 */

import { formatLine } from '../base/text/advised-line.ts';
import { quoteForUserShell } from '../base/text/quote.ts';
import { didYouMean, suggestSimilarWords } from '../base/text/suggest.ts';
import { UsageError, withNextStep } from '../base/usage-error.ts';
import { type AdviceTarget, formatCommand } from '../commands/advised-command.ts';
import { argvName, type CommandSpec } from '../commands/command.ts';
import { type GivenFlag, listFlags } from '../commands/flag.ts';
import {
  acceptsWords,
  adviseOnArgumentAsFlag,
  commandLineWordsFromArgv,
  describeUse,
  takesValues,
} from '../commands/parse-arguments.ts';
import { COMMAND_REGISTRY, findCommand, rejectCliOnlyCommand } from '../commands/registry.ts';
import { answerArgumentGuess, answerCommandGuess } from '../shell/guesses.ts';
import {
  type ArgvPosition,
  FAULT_SPECS,
  findFlag,
  flagsOf,
  readArgvPosition,
  TOP_LEVEL_SPECS,
} from './argv-position.ts';
import { typedClusterFlags } from './global-flags.ts';
import { argvExamples, HELP_TOPICS, listManualPages } from './help.ts';

const FAULT_NAMES = FAULT_SPECS.map((spec) => argvName(spec).replace('fault ', ''));
const COMMAND_NAMES = [...TOP_LEVEL_SPECS.map(({ name }) => name), 'fault', 'help'];

/**
 * The flags here that a flag of another tool may stand for. The first one that the command has is
 * suggested.
 */
const FOREIGN_FLAGS: ReadonlyMap<string, readonly string[]> = new Map(
  (
    [
      ['-v -V', 'version'],
      ['-d --daemon --daemonize --background', 'detach'],
      ['-f --force', 'force overwrite yes'],
      ['-y', 'yes'],
      ['-q', 'quiet'],
      ['-r -R -rf --recursive --pattern --match', 'prefix'],
      ['-n', 'dry-run limit'],
      ['-o --output --format', 'out write-out'],
      ['--name', 'cluster'],
      ['-p --port', 'base-port url'],
      ['--host', 'url'],
      ['--ex --expire', 'ttl'],
      ['--revision --rev --at', 'rev to before'],
      ['--timeout', 'deadline'],
    ] as const
  ).flatMap(([typed, own]) => typed.split(' ').map((each) => [each, own.split(' ')] as const)),
);

/** What `-` does in place of the last argument. */
const DASH_MEANINGS: Readonly<Record<string, string>> = {
  put: 'to read the value from standard input',
  import: 'to read standard input',
  restore: 'to read standard input',
  export: 'to write to standard output',
  backup: 'to write to standard output',
};

type TypedCommand = Pick<ArgvPosition, 'positional' | 'given'> & { readonly spec: CommandSpec };

export function argvTargetOf(given: readonly GivenFlag[]): AdviceTarget {
  return { surface: 'argv', commands: COMMAND_REGISTRY, clusterFlags: typedClusterFlags(given) };
}

const adviseHelp = (command: string | undefined): string =>
  `see raftkv-tui ${command === undefined ? '' : `${command} `}--help`;

/**
 * `message` is commander's. Throws, instead of returning, for a command that works only in the
 * shell or the console.
 */
export function explainArgvMistake(message: string, argv: readonly string[]): UsageError {
  const position = readArgvPosition(argv);
  const { spec, words } = position;
  const [first = '', second] = words;
  const advice = adviseOnOneNode(message, position);
  if (advice !== null) return new UsageError(message, { next: advice });
  if (message.startsWith('unknown command')) return unknownCommandError(position, argv);
  if (spec === null && first === 'fault' && second !== undefined) {
    return unknownFaultError(second, position.given);
  }

  const help = adviseHelp(
    spec === null ? COMMAND_NAMES.find((name) => name === first) : argvName(spec),
  );

  const option = /^unknown option '(-[^=']*)/.exec(message)?.[1];
  if (option !== undefined) {
    return (
      misplacedOptionError(option, argv) ??
      programOptionError(option, position, argv) ??
      unknownOptionError(message, option, position, help)
    );
  }
  if (spec === null || !/^(too many arguments|missing required argument)/.test(message)) {
    return new UsageError(message, { next: help });
  }

  return wrongCountError(message, { ...position, spec });
}

/** For `put b 1 --node n4` and `@n4 put b 1`. */
function adviseOnOneNode(message: string, { spec, given }: ArgvPosition): string | null {
  const hasFlag = /^unknown option '--node[=']/.test(message) && spec?.group === 'keys and values';
  if (!hasFlag && !message.startsWith("unknown command '@")) return null;
  return `to ask one node, use at in the shell: ${formatCommand(argvTargetOf(given), 'sh -c', ['at NODE COMMAND'])}`;
}

/**
 * Only global flags may come before the command. Null if the flag is not one of a command that
 * follows it.
 */
function misplacedOptionError(option: string, argv: readonly string[]): UsageError | null {
  const at = argv.findIndex((word) => word.replace(/=.*/s, '') === option);
  if (at < 0 || readArgvPosition(argv.slice(0, at)).words.length > 0) return null;
  // The word after the flag may be its value.
  const spec =
    readArgvPosition(argv.slice(at + 1)).spec ?? readArgvPosition(argv.slice(at + 2)).spec;
  if (spec === null || findFlag(spec, option) === null) return null;
  return new UsageError(`${option} must follow the command`, {
    next: `write ${argvName(spec)} first, and ${adviseHelp(argvName(spec))}`,
  });
}

/** For `lock L ls -d /tmp`. Null unless the option follows the name of a program to run. */
function programOptionError(
  option: string,
  { spec, positional }: ArgvPosition,
  argv: readonly string[],
): UsageError | null {
  const at = spec?.params.findIndex(({ name, rest }) => name === 'command' && rest === true) ?? -1;
  const program = positional[at];
  if (program === undefined || argv.includes('--')) return null;

  const start = argv.lastIndexOf(
    program,
    argv.findIndex((word) => word.startsWith(option)),
  );
  if (start < 0) return null;

  // After `--`, a flag such as --cluster would go to the program.
  if (argv.slice(start).some((word) => findFlag(spec, word.replace(/=.*/s, '')) !== null)) {
    return new UsageError(`unknown option '${option}'`, {
      next: `if it is for ${program}, put the flags of ${spec?.name} first, and -- before that program`,
    });
  }

  const line = argv.toSpliced(start, 0, '--').map(quoteForUserShell).join(' ');
  return new UsageError(`unknown option '${option}'`, {
    next: `if it is for ${program}, put -- before that program: raftkv-tui ${line}`,
  });
}

function unknownOptionError(
  message: string,
  option: string,
  { spec, words, positional, given }: ArgvPosition,
  help: string,
): UsageError {
  const flags = [
    ...flagsOf(spec).map(({ name }) => name),
    'help',
    ...(words.length === 0 ? ['version'] : []),
  ];

  const name = option.replace(/^--?/, '');
  // `rm -rf KEY` is wrong in more than its flag.
  const other =
    spec &&
    (adviseOnArgumentAsFlag(spec, name) ??
      (spec.name === 'rm' ? adviseOnGuess({ spec, positional, given }) : null));
  if (other !== null) return new UsageError(message, { next: other });

  const foreign = FOREIGN_FLAGS.get(option)?.find((each) => flags.includes(each));
  // A single letter is similar to too many flags, so it is compared only with those of the command
  // itself.
  const candidates =
    name.length > 1
      ? flags
      : flags.filter((each) => listFlags(spec?.flags ?? {}).some((own) => own.name === each));

  const near =
    foreign === undefined ? didYouMean(name, candidates, '--') : `did you mean --${foreign}?`;
  const mayBeValue = near === null || name.length === 1;
  return new UsageError(near === null ? message : `${message} (${near})`, {
    next:
      mayBeValue && (spec?.params.length ?? 0) > 0
        ? `${help}; put -- before a value that begins with -`
        : help,
  });
}

export function wrongCountError(message: string, typed: TypedCommand): UsageError {
  const { spec, positional } = typed;
  const examples = argvExamples(spec).map((example) => `raftkv-tui ${example}`);
  const help = adviseHelp(argvName(spec));
  const bareFlag = positional.find(
    (word) => word === 'help' || flagsOf(spec).some(({ name }) => name === word),
  );

  const isExcess = positional.length > spec.params.length;
  const next =
    isExcess && bareFlag !== undefined ? `did you mean --${bareFlag}? Otherwise ${help}` : null;
  return new UsageError(message, {
    details: describeUse({ summary: spec.summary, examples }),
    next: next ?? adviseOnGuess(typed) ?? adviseOnLastArgument(typed) ?? help,
    redactions: isExcess && takesValues(spec) ? [[`: ${positional.join(', ')}`, '']] : [],
  });
}

function adviseOnGuess({ spec, positional: [argument], given }: TypedCommand): string | null {
  if (argument === undefined || spec.group === 'faults') return null;
  return answerArgumentGuess(spec.name, argument, argvTargetOf(given));
}

/** A pipe needs `-` in place of the last argument, and a value with spaces needs quotes. */
function adviseOnLastArgument({ spec, positional, given }: TypedCommand): string | null {
  const own = listFlags(spec.flags).some(({ key }) => given.some((each) => each.key === key));
  const required = spec.params.filter((param) => param.required).length;
  const meaning = DASH_MEANINGS[spec.name];
  if (meaning !== undefined && positional.length === required - 1) {
    // A line without the user's own flags, such as --dry-run, would do something else.
    return own
      ? `${meaning}, add the argument -`
      : `${meaning}: ${formatCommand(argvTargetOf(given), spec.name, [...positional, '-'])}`;
  }

  return spec.params.at(-1)?.kind === 'value' && positional.length > spec.params.length
    ? `quote a value that has spaces, and ${adviseHelp(spec.name)}`
    : null;
}

/** Makes sure that a refusal of a command that commander has accepted names a next step. */
export function completeRefusal(error: unknown, argv: readonly string[]): unknown {
  if (!(error instanceof UsageError)) return error;
  const { spec, ...typed } = readArgvPosition(argv);
  // `start demo` has the right number of arguments.
  const guess = spec?.name === 'start' ? adviseOnGuess({ spec, ...typed }) : null;
  if (guess !== null) return new UsageError(error.message, { next: guess });
  return withNextStep(error, adviseHelp(spec === null ? undefined : argvName(spec)));
}

/**
 * `help shell` names pages of the manual, but the user may be looking for the command `sh`. Empty
 * for most pages.
 */
export function adviseInsteadOfPage(name: string): string {
  const answer = answerCommandGuess(name, undefined, argvTargetOf([]));
  return answer === null ? '' : `${answer.charAt(0).toUpperCase()}${answer.slice(1)}\n`;
}

export function unknownFaultError(name: string, given: readonly GivenFlag[] = []): UsageError {
  if (findCommand(name, TOP_LEVEL_SPECS) !== null) {
    return new UsageError(`${name} is not a fault`, {
      next: `leave out the word fault: ${formatCommand(argvTargetOf(given), name)}`,
    });
  }
  return new UsageError(`there is no fault "${name}"`, {
    next: didYouMean(name, FAULT_NAMES) ?? `choose ${FAULT_NAMES.join(', ')}`,
  });
}

export function unknownHelpError(name: string): UsageError {
  rejectCliOnlyCommand({}, name, `help ${name}`);
  const known = [...HELP_TOPICS.keys(), ...COMMAND_NAMES, ...listManualPages().keys()];
  return new UsageError(`unknown command or topic "${name}"`, {
    next:
      answerCommandGuess(name, undefined, argvTargetOf([])) ??
      didYouMean(name, known) ??
      didYouMean(name, FAULT_NAMES, 'fault ') ??
      'see raftkv-tui help --all',
  });
}

function unknownCommandError({ words, given }: ArgvPosition, argv: readonly string[]): UsageError {
  const [name = ''] = words;
  const message = `unknown command '${name}'`;
  const fault = findCommand(name, FAULT_SPECS);
  if (fault !== null) {
    const isIncomplete =
      words.length === 1 &&
      fault.params.some(({ kind, required }) => required || kind === 'node-set');
    const hasForeignFlag = argv.some(
      (word) => word.startsWith('-') && findFlag(fault, word.replace(/=.*/s, '')) === null,
    );
    const line = formatLine('argv', ['fault', ...argv]);
    const next = isIncomplete || hasForeignFlag ? `see raftkv-tui fault ${name} --help` : line;
    if (fault.name !== 'undo') return new UsageError(message, { next });
    const revert = formatCommand(argvTargetOf(given), 'revert KEY');
    return new UsageError(message, {
      next: `to end a fault: ${next}; to take back a change to a key: ${revert}`,
    });
  }

  const other = findCommand(name, COMMAND_REGISTRY);
  // `words` lacks the command's own flags, without which the line would do something else.
  const hasOwnFlag = argv.some(
    (word) =>
      word.startsWith('-') &&
      word !== '--' &&
      !words.includes(word) &&
      findFlag(null, word.replace(/=.*/s, '')) === null,
  );

  const args = commandLineWordsFromArgv(words.slice(1)).map((word) => ({ ...word, quoted: true }));
  const isComplete = other !== null && !hasOwnFlag && acceptsWords(other, args);
  rejectCliOnlyCommand(
    argvTargetOf(given),
    name,
    isComplete ? name : 'help',
    isComplete ? words.slice(1) : [name],
  );

  if (HELP_TOPICS.has(name) || listManualPages().has(name)) {
    return new UsageError(message, { next: `see raftkv-tui help ${name}` });
  }

  const near = suggestSimilarWords(name, [...COMMAND_NAMES, ...FAULT_NAMES]).map(withFaultWord);
  const suggestion = near.length === 0 ? '' : ` (did you mean ${near.join(' or ')}?)`;
  return new UsageError(message + suggestion, { next: 'see raftkv-tui --help' });
}

const withFaultWord = (name: string): string =>
  COMMAND_NAMES.includes(name) ? name : `fault ${name}`;
