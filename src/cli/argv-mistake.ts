/** Explains a command line that commander has refused, and suggests the word that the user probably meant. */

import { didYouMean, suggestSimilarWords } from '../base/text/suggest.ts';
import { UsageError } from '../base/usage-error.ts';
import { argvName } from '../ops/commands/command.ts';
import { findCommand, rejectCliOnlyCommand } from '../ops/commands/registry.ts';
import { FAULT_SPECS, flagsOf, readArgvPosition, TOP_LEVEL_SPECS } from './argv-position.ts';
import { HELP_TOPICS, listManualPages } from './help.ts';

const FAULT_NAMES = FAULT_SPECS.map((spec) => argvName(spec).replace('fault ', ''));
const COMMAND_NAMES = [...TOP_LEVEL_SPECS.map(({ name }) => name), 'fault', 'help'];

/** `message` is commander's. Throws, instead of returning, for a command that works only in the shell or the console. */
export function explainArgvMistake(message: string, argv: readonly string[]): UsageError {
  const { spec, words, positional } = readArgvPosition(argv);
  const [first = '', second] = words;
  if (message.startsWith('unknown command')) return unknownCommandError(first, argv, second !== undefined);
  if (spec === null && first === 'fault' && second !== undefined) return unknownFaultError(second);
  const command = spec === null ? COMMAND_NAMES.find((name) => name === first) : argvName(spec);
  const help = `see raftkv-tui ${command === undefined ? '' : `${command} `}--help`;
  const option = /^unknown option '(-[^=']*)/.exec(message)?.[1];
  const flags = [...flagsOf(spec).map(({ name }) => name), 'help', ...(command === undefined ? ['version'] : [])];
  const bareFlag = message.startsWith('too many arguments') ? positional.find((word) => flags.includes(word)) : undefined;
  if (bareFlag !== undefined) return new UsageError(message, { next: `did you mean --${bareFlag}? Otherwise ${help}` });
  if (option === undefined) return new UsageError(message, { next: help });
  // A single letter is similar to too many flags.
  const near = option.length > 2 ? didYouMean(option.replace(/^--?/, ''), flags, '--') : null;
  if (near !== null) return new UsageError(`${message} (${near})`, { next: help });
  return new UsageError(message, { next: `${help}; put -- before a value that begins with -` });
}

export function unknownFaultError(name: string): UsageError {
  if (findCommand(name, TOP_LEVEL_SPECS) !== null)
    return new UsageError(`${name} is not a fault`, { next: `leave out the word fault: raftkv-tui ${name}` });
  return new UsageError(`there is no fault "${name}"`, {
    next: didYouMean(name, FAULT_NAMES) ?? `choose ${FAULT_NAMES.join(', ')}`,
  });
}

export function unknownHelpError(name: string): UsageError {
  rejectCliOnlyCommand(name, `help ${name}`);
  const known = [...HELP_TOPICS.keys(), ...COMMAND_NAMES, ...listManualPages().keys()];
  return new UsageError(`unknown command or topic "${name}"`, {
    next: didYouMean(name, known) ?? didYouMean(name, FAULT_NAMES, 'fault ') ?? 'see raftkv-tui help --all',
  });
}

function unknownCommandError(name: string, argv: readonly string[], hasArguments: boolean): UsageError {
  const message = `unknown command '${name}'`;
  const fault = findCommand(name, FAULT_SPECS);
  if (fault !== null) {
    const isIncomplete = !hasArguments && fault.params.some(({ kind, required }) => required || kind === 'node-set');
    const next = isIncomplete ? `see raftkv-tui fault ${name} --help` : `raftkv-tui fault ${argv.join(' ')}`;
    return new UsageError(message, { next });
  }
  if (name === 'logs')
    return new UsageError(message, { next: 'each node writes NODE/node.log in the folder that raftkv-tui ls shows' });
  rejectCliOnlyCommand(name, name);
  if (HELP_TOPICS.has(name) || listManualPages().has(name))
    return new UsageError(message, { next: `see raftkv-tui help ${name}` });
  const near = suggestSimilarWords(name, [...COMMAND_NAMES, ...FAULT_NAMES]).map(withFaultWord);
  const suggestion = near.length === 0 ? '' : ` (did you mean ${near.join(' or ')}?)`;
  return new UsageError(message + suggestion, { next: 'see raftkv-tui --help' });
}

const withFaultWord = (name: string): string => (COMMAND_NAMES.includes(name) ? name : `fault ${name}`);
