/** Typed flags. A command lists them by camel-cased name: `inFlight` is `--in-flight`. */
import { parseByteSize } from '../base/text/byte-size.ts';
import { parseDuration } from '../base/text/duration.ts';
import { didYouMean } from '../base/text/suggest.ts';
import { UsageError } from '../base/usage-error.ts';

/** Names a value in help texts, and selects its completion. */
export type ValueKind =
  | 'key'
  | 'value'
  | 'cluster'
  | 'node'
  | 'node-set'
  | 'groups'
  | 'number'
  | 'duration'
  | 'file'
  | 'text'
  | 'choice';

interface FlagSyntax {
  /** Null for a switch. */
  readonly kind: ValueKind | null;
  readonly summary: string;
  /** Names the value in help texts, instead of `kind`. */
  readonly placeholder?: string;
  readonly choices?: readonly string[];
  readonly range?: readonly [min: number, max: number];
  /** The letter of its short form on the command line. */
  readonly short?: string;
  readonly isPromptOnly?: boolean;
  /** Without a value, the flag takes the only name on the line: see flag-values.ts. */
  readonly selectsKeys?: boolean;
}

export interface Flag<T = unknown> extends FlagSyntax {
  /** The value without the flag. */
  readonly absent: T;
  /** Throws a UsageError that names the flag by `label`. */
  parse(text: string, label: string, previous: T): T;
}

export interface OptionalFlag<T> extends Flag<T | null> {
  /** `value` is written as a user would type it. Help texts show it. */
  default(value: string | number): Flag<T>;
}

export type Flags = Readonly<Record<string, Flag>>;
export type FlagValues<F extends Flags> = { readonly [Key in keyof F]: F[Key]['absent'] };

function custom<T>(syntax: FlagSyntax, parse: (text: string, label: string) => T): OptionalFlag<T> {
  return {
    ...syntax,
    parse,
    absent: null,
    default: (value) => ({
      ...syntax,
      parse,
      summary: `${syntax.summary} (default ${value})`,
      absent: parse(String(value), 'the default'),
    }),
  };
}

export const flag = {
  custom,
  switch: (summary: string): Flag<boolean> => ({
    kind: null,
    summary,
    absent: false,
    parse: () => true,
  }),
  text: (summary: string, placeholder = 'text'): OptionalFlag<string> =>
    custom({ kind: 'text', summary, placeholder }, String),
  key: (summary: string): OptionalFlag<string> => custom({ kind: 'key', summary }, String),
  prefix: (summary: string): OptionalFlag<string> =>
    custom({ kind: 'key', summary, selectsKeys: true }, String),
  file: (summary: string, placeholder = 'file'): OptionalFlag<string> =>
    custom({ kind: 'file', summary, placeholder }, String),
  /** May be repeated. */
  list: (summary: string, placeholder: string): Flag<readonly string[]> => ({
    kind: 'text',
    summary,
    placeholder,
    absent: [],
    parse: (text, _, previous) => [...previous, text],
  }),
  /** Refuses a repetition, where taking the last value would mislead. `next` is the advice. */
  once: <T>(single: Flag<T | null>, next: string): Flag<T | null> => ({
    ...single,
    parse: (text, label, previous) => {
      if (previous !== null) throw new UsageError(`${label} can be given only once`, { next });
      return single.parse(text, label, previous);
    },
  }),
  choice: <const T extends string>(summary: string, choices: readonly T[]): OptionalFlag<T> =>
    custom({ kind: 'choice', summary, choices }, (text, label) =>
      parseChoice(text, label, choices),
    ),
  integer: (summary: string, min = 0, max = Number.MAX_SAFE_INTEGER): OptionalFlag<number> =>
    custom({ kind: 'number', summary, range: [min, max] }, (text, label) =>
      parseIntegerInRange(text, label, min, max),
    ),
  probability: (summary: string): OptionalFlag<number> =>
    custom({ kind: 'number', summary }, parseProbability),
  /** In milliseconds. */
  duration: (summary: string): OptionalFlag<number> =>
    custom({ kind: 'duration', summary }, (text) => parseDuration(text)),
  /** In bytes. */
  size: (summary: string): OptionalFlag<number> =>
    custom({ kind: 'text', summary, placeholder: 'size' }, parseByteSize),
};

export interface NamedFlag extends Flag {
  readonly key: string;
  /** As it is typed, without the dashes. */
  readonly name: string;
}

export function listFlags(flags: Flags): readonly NamedFlag[] {
  return Object.entries(flags).map(([key, each]) => ({
    ...each,
    key,
    name: key.replace(/[A-Z]/g, '-$&').toLowerCase(),
  }));
}

export function flagValuePlaceholder({ choices, placeholder, kind }: Flag): string {
  return choices?.join('|') ?? (placeholder ?? kind ?? '').toUpperCase();
}

/** Longer choices would widen every row of a help text, so they follow the flag's summary. */
const MAX_CHOICES_LENGTH = 40;

const hasLongChoices = (flag: Flag): boolean =>
  flagValuePlaceholder(flag).length > MAX_CHOICES_LENGTH;

export const formatFlag = (flag: NamedFlag): string =>
  `--${flag.name} ${hasLongChoices(flag) ? 'CHOICE' : flagValuePlaceholder(flag)}`.trimEnd();

export const describeFlag = (flag: Flag): string =>
  hasLongChoices(flag) ? `${flag.summary}: ${flag.choices?.join(', ')}` : flag.summary;

export interface GivenFlag {
  readonly key: string;
  readonly text: string;
  readonly column?: number;
}

export function parseFlags<F extends Flags>(flags: F, given: readonly GivenFlag[]): FlagValues<F> {
  const entries = listFlags(flags).map(({ key, name, absent, parse }) => [
    key,
    given
      .filter((each) => each.key === key)
      .reduce(
        (value, { text, column = null }) => atColumn(column, () => parse(text, `--${name}`, value)),
        absent,
      ),
  ]);
  return Object.fromEntries(entries);
}

/** Adds the position in the line to a UsageError of `parse`. */
export function atColumn<T>(column: number | null, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw error instanceof UsageError
      ? new UsageError(error.message, { column, next: error.next })
      : error;
  }
}

export function parseChoice<T extends string>(
  text: string,
  label: string,
  choices: readonly T[],
): T {
  const choice = choices.find((each) => each === text);
  if (choice !== undefined) return choice;
  throw new UsageError(`${label} cannot be "${text}"`, {
    next: didYouMean(text, choices) ?? `choose ${choices.join(choices.length > 2 ? ', ' : ' or ')}`,
  });
}

export function parseIntegerInRange(text: string, label: string, min: number, max: number): number {
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= min && value <= max) return value;
  throw new UsageError(`${label} cannot be "${text}"`, {
    next: `write a whole number from ${min} to ${max}`,
  });
}

function parseProbability(text: string, label: string): number {
  let value = -1;
  if (/^\d+(\.\d+)?%$/.test(text)) value = Number(text.slice(0, -1)) / 100;
  else if (/^\d*\.?\d+$/.test(text)) value = Number(text);
  if (value >= 0 && value <= 1) return value;
  throw new UsageError(`${label} cannot be "${text}"`, { next: 'write a probability: 0.3 or 30%' });
}
