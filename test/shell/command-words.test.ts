import { expect, it } from 'vitest';
import { listMatches } from '../../src/shell/command-words.ts';
import { COMMAND_GUESSES } from '../../src/shell/guesses.ts';

it('lists the words of a pattern', () => {
  expect(listMatches(/^(b?[lr]pop|flush(all)?)$/).toSorted()).toEqual([
    'blpop',
    'brpop',
    'flush',
    'flushall',
    'lpop',
    'rpop',
  ]);
});

it('understands the pattern of every guess', () => {
  for (const [names] of COMMAND_GUESSES) {
    expect(listMatches(names).filter((word) => !names.test(word))).toEqual([]);
  }
});
