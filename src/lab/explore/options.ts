/**
 * Checks the arguments of `explore`, since a mistyped option would silently change what is
 * searched.
 */
import { propertiesOf } from '../../base/properties.ts';
import { didYouMean } from '../../base/text/suggest.ts';
import type { ExploreOptions } from './api.ts';
import { type Fault, kindsOf, parseFaults } from './faults.ts';
import { currentProgram } from './globals.ts';

type Rule = readonly [wanted: string, holds: (value: unknown) => boolean];

const integerFrom = (min: number): Rule => [
  `a whole number of at least ${min}`,
  (value) => Number.isSafeInteger(value) && Number(value) >= min,
];

const RULES: Readonly<Record<keyof ExploreOptions, Rule>> = {
  replay: [
    "the text that a failure prints, such as 'crash at worker#2'",
    (value) => typeof value === 'string' && parseFaults(value, 'test') !== null,
  ],
  faults: [
    `an array with some of ${kindsOf('test').join(', ')}`,
    (value) =>
      Array.isArray(value) &&
      value.length > 0 &&
      value.every((kind) => kindsOf('test').includes(kind)),
  ],
  combinations: integerFrom(0),
  seed: integerFrom(0),
  budgetMs: integerFrom(1),
  signal: [
    'an AbortSignal',
    (value) => typeof propertiesOf(value)['throwIfAborted'] === 'function',
  ],
  maxRuns: integerFrom(2),
  timeoutMs: integerFrom(1),
  outageMs: integerFrom(1),
  file: ['a path or false', (value) => value === false || typeof value === 'string'],
  log: ['a function', (value) => typeof value === 'function'],
};

/** Throws a TypeError. Returns the faults of `replay`, or null if there is none. */
export function checkOptions(test: unknown, options: ExploreOptions): readonly Fault[] | null {
  if (typeof test !== 'function' || typeof options !== 'object' || options === null) {
    throw new TypeError('The call is: await explore(async (world) => { … }, options)');
  }
  if (currentProgram.getStore() !== undefined) {
    throw new TypeError('explore cannot be called inside a test that it runs.');
  }

  const names = Object.keys(RULES);
  for (const [name, value] of Object.entries(options)) {
    if (!names.includes(name)) {
      throw new TypeError(
        `explore has no option '${name}': ${didYouMean(name, names) ?? `it has ${names.join(', ')}`}`,
      );
    }
    const [wanted, holds] = RULES[name as keyof ExploreOptions];
    if (value !== undefined && !holds(value)) {
      throw new TypeError(`The option ${name} must be ${wanted}.`);
    }
  }

  return options.replay === undefined ? null : parseFaults(options.replay, 'test');
}
