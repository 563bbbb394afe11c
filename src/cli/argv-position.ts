/**
 * Reads a command line that is unfinished or wrong, which commander cannot do. Completion and
 * suggestions use it.
 */

import type { CommandSpec } from '../commands/command.ts';
import { flag, type GivenFlag, listFlags, type NamedFlag } from '../commands/flag.ts';
import { settleFlagValues } from '../commands/flag-values.ts';
import { commandLineWordsFromArgv } from '../commands/parse-arguments.ts';
import { findCommand, listAvailableCommands } from '../commands/registry.ts';
import { GLOBAL_FLAGS } from './global-flags.ts';

export interface ArgvPosition {
  /** Null if the words name no command. */
  readonly spec: CommandSpec | null;
  /** The words that are neither flags nor their values, the command's name included. */
  readonly words: readonly string[];
  /** The words after the command's name. */
  readonly positional: readonly string[];
  readonly given: readonly GivenFlag[];
  /** The flag whose value comes next. */
  readonly openFlag: NamedFlag | null;
  /** Whether `--` has ended the flags. */
  readonly flagsEnded: boolean;
}

const SPECS = listAvailableCommands('argv', null).filter(({ isHidden }) => isHidden !== true);
export const FAULT_SPECS = SPECS.filter(({ group }) => group === 'faults');
export const TOP_LEVEL_SPECS = SPECS.filter(({ group }) => group !== 'faults');

export function readArgvPosition(argv: readonly string[]): ArgvPosition {
  const words: string[] = [];
  const given: GivenFlag[] = [];
  let openFlag: NamedFlag | null = null;
  let flagsEnded = false;
  for (const word of argv) {
    if (openFlag !== null) {
      given.push({ key: openFlag.key, text: word });
      openFlag = null;
    } else if (flagsEnded || !/^-./.test(word)) {
      words.push(word);
    } else if (word === '--') {
      flagsEnded = true;
    } else {
      const [name = '', value] = word.split(/=(.*)/s);
      const found = findFlag(commandOf(words), name);
      if (found === null) continue;
      if (found.kind !== null && value === undefined) openFlag = found;
      else given.push({ key: found.key, text: value ?? '' });
    }
  }

  return {
    spec: commandOf(words),
    words,
    positional: words.slice(words[0] === 'fault' ? 2 : 1),
    given,
    openFlag,
    flagsEnded,
  };
}

/** Commander adds this flag to every command. */
const HELP_FLAG = listFlags({ help: { ...flag.switch('print the help'), short: 'h' } });

/**
 * Commander takes any word for the value of a flag, so the values are settled first. Throws a
 * UsageError.
 */
export function settleArgv(argv: readonly string[]): readonly string[] {
  const flags = [...flagsOf(readArgvPosition(argv).spec), ...HELP_FLAG];
  return settleFlagValues(flags, commandLineWordsFromArgv(argv), 'argv').map(({ text }) => text);
}

/** The flags of a command, followed by the global ones. */
export function flagsOf(spec: CommandSpec | null): readonly NamedFlag[] {
  const own = spec?.flags ?? {};
  const globals = listFlags(GLOBAL_FLAGS).filter(({ key }) => !(key in own));
  return [...listFlags(own), ...globals].filter(({ isPromptOnly }) => isPromptOnly !== true);
}

/** `typed` includes the dashes. */
export function findFlag(spec: CommandSpec | null, typed: string): NamedFlag | null {
  return (
    flagsOf(spec).find(
      ({ name, short }) => typed === `--${name}` || (short !== undefined && typed === `-${short}`),
    ) ?? null
  );
}

function commandOf([first = '', second = '']: readonly string[]): CommandSpec | null {
  return first === 'fault' ? findCommand(second, FAULT_SPECS) : findCommand(first, TOP_LEVEL_SPECS);
}
