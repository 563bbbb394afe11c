import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { findJsonSyntaxProblem } from '../../src/base/json-problem.ts';

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

describe('a problem of JSON', () => {
  it.each([
    ['{\n  "theme": "dark",\n}\n', 2, 'extra comma'],
    ['{\n  "theme": "dark",,\n  "ascii": true\n}', 2, 'extra comma'],
    ['[1,\n2,\n]', 2, 'extra comma'],
    ['{\n  "theme": dark\n}', 2, 'unexpected dark'],
    ['{\n  "theme": "dark"\n  "ascii": true\n}', 3, 'unexpected "ascii": true'],
    ['{\n  "theme": "dark\n}', 2, 'unexpected "dark'],
    ['{\n  // mine\n}', 2, 'unexpected // mine'],
    ['{\n  "theme": "dark"\n', 2, 'unexpected end of the text'],
    ['', 1, 'unexpected end of the text'],
    ['{}\n{}', 2, 'unexpected {}'],
    [',', 1, 'unexpected ,'],
  ])('%j is in line %i: %s', (text, line, problem) => {
    expect(findJsonSyntaxProblem(text)).toEqual({ line, problem });
  });

  it('is found where JSON.parse finds one, and nowhere else', async () => {
    const edited = fc
      .tuple(
        fc.json(),
        fc.nat(),
        fc.nat(3),
        fc.constantFrom(
          '',
          ',',
          '"',
          '}',
          '{',
          '[',
          ']',
          ':',
          ' ',
          '\n',
          '0',
          '-',
          '\\',
          'é',
          '\t',
          '\u0007',
          '\u007f',
        ),
      )
      .map(([text, place, gone, added]) => {
        const at = place % (text.length + 1);
        return text.slice(0, at) + added + text.slice(at + gone);
      });

    await fc.assert(
      fc.property(fc.oneof(fc.json(), edited), (text) => {
        expect(findJsonSyntaxProblem(text) === null).toBe(isJson(text));
      }),
      { seed: 7, numRuns: 5_000 },
    );
  });
});
