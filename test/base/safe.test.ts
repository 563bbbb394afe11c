import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { escapeForTerminal } from '../../src/base/safe.ts';
import { anyCodePoint } from '../support/code-points.ts';

describe('safe', () => {
  it('shows what would steer a terminal', () => {
    expect(escapeForTerminal('\u001b]52;c;ZXZpbA==\u0007')).toBe('\\x1b]52;c;ZXZpbA==\\x07');
    expect(escapeForTerminal('\u009d8;;http://x\u009c')).toBe('\\x9d8;;http://x\\x9c');
    expect(escapeForTerminal('a\r\n\tb')).toBe('a\\r\\n\\tb');
  });

  it('shows what would hide or reorder text', () => {
    expect(escapeForTerminal('\u202etxt.exe')).toBe('\\u{202e}txt.exe');
    expect(escapeForTerminal('a\u200bb\u2066c\ufeff')).toBe('a\\u{200b}b\\u{2066}c\\u{feff}');
    expect(escapeForTerminal('\u{e0041}\ud800')).toBe('\\u{e0041}\\u{d800}');
  });

  it('leaves printable text of any script alone', () => {
    for (const text of ['user:42', 'naïve café', '東京', 'Привет', '😀', '{"a":"\\u0000"}']) {
      expect(escapeForTerminal(text)).toBe(text);
    }
  });

  it('treats each character alone as it does beside an unsafe one', () => {
    const characters = Array.from({ length: 0x10000 }, (_, unit) => String.fromCharCode(unit));
    const overlooked = characters.filter(
      (character) => `${escapeForTerminal(character)}\\n` !== escapeForTerminal(`${character}\n`),
    );
    expect(overlooked).toEqual([]);
  });

  it('is idempotent, and no control or invisible character survives, whatever comes', async () => {
    const anything = fc.string({ unit: anyCodePoint, maxLength: 60 });
    await fc.assert(
      fc.property(anything, (text) => {
        const shown = escapeForTerminal(text);
        expect(escapeForTerminal(shown)).toBe(shown);
        expect(/[\p{Cc}\p{Cf}\p{Cs}\p{Default_Ignorable_Code_Point}]/u.test(shown)).toBe(false);
      }),
      { numRuns: 2_000 },
    );
  });
});
