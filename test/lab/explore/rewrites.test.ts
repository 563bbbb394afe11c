import { expect, it } from 'vitest';
import { type ExploreOptions, explore } from '../../../src/cli/testing/testing-library.ts';
import { RUNS_LONG_SEARCHES } from '../../support/search-size.ts';
import { KINDS, PROGRAMS } from './programs.ts';
import { COMBINED_REWRITES, REWRITES, type Rewrite } from './rewrites.ts';

const WAYS = { ...REWRITES, ...COMBINED_REWRITES };
type Case = readonly [rewrite: keyof typeof WAYS, program: string];

/** A helper hides a call only if earlier calls of the same method have used it. */
const HIDDEN: Case = ['through helpers, after harmless calls', 'two writes that should be one'];
const ALL: readonly Case[] = [
  ...Object.keys(REWRITES).flatMap((rewrite) =>
    Object.keys(PROGRAMS).map((program) => [rewrite, program] as Case),
  ),
  HIDDEN,
  ['as a class, after harmless calls', 'two writes that should be one'],
  ['with signals, 10 times as slow', 'a repeated write'],
  ['with signals, 10 times as slow', 'a failed listing that is taken for an empty one'],
];
const SOME: readonly Case[] = [
  ['as a service', 'a mail that is sent twice'],
  ['with callbacks', 'a repeated write'],
  ['with signals', 'a lock that is never released'],
  ['10 times as slow', 'a mirror that is taken to be current'],
  ['10 times as slow', 'a repeated write'],
  HIDDEN,
];

it.each(RUNS_LONG_SEARCHES ? ALL : SOME)(
  'keeps both verdicts %s: %s',
  { timeout: 600_000 },
  async (how, name) => {
    const { options, wrap }: Rewrite = WAYS[how];
    const test = PROGRAMS[name] ?? expect.fail(name);
    const kind = KINDS[name] ?? expect.fail(name);

    // A delay has a fixed length. A pause is the same fault for a program that takes longer.
    const faults: ExploreOptions['faults'] = kind === 'delay' ? [kind, 'pause'] : [kind];
    const search = (isCareful: boolean): Promise<unknown> =>
      explore((world) => test(wrap(world), isCareful), {
        log: () => {},
        file: false,
        combinations: 0,
        faults,
        ...options,
      });

    await expect(search(false)).rejects.toThrow(
      /^(?:AssertionError|The test has not finished).*reduced to 1 fault/s,
    );

    expect(await search(true)).toMatchObject({ untried: [] });
  },
);
