import * as fc from 'fast-check';
import stringWidth from 'string-width';
import { describe, expect, it } from 'vitest';
import {
  isSingleWidthText,
  measureTextWidth,
  padEndToWidth,
  sanitizeUntrustedText,
  textPrefixOfWidth,
  truncateTextToWidth,
  wrapTextByWord,
  wrapWithHangingIndent,
} from '../../../src/base/text/cell-width.ts';
import { UTF8_GLYPHS } from '../../../src/console/drawing/theme.ts';
import { anyCodePoint } from '../../support/code-points.ts';

const anyText = fc.oneof(
  fc.string(),
  fc.string({ unit: 'grapheme' }),
  fc.string({ unit: anyCodePoint }),
);

describe('width in cells', () => {
  it('counts wide characters twice', () => {
    expect(measureTextWidth('漢字')).toBe(4);
    expect(measureTextWidth('abc')).toBe(3);
  });

  it('has room for graphemes that a terminal draws as one character, and as several', () => {
    expect(measureTextWidth('नमस्ते')).toBe(4);
    expect(measureTextWidth('👍🏽')).toBe(4);
  });

  it('is at least what string-width says, which Ink asks, and for our own glyphs the same', async () => {
    const drawn = fc.string({
      unit: fc.constantFrom(
        ...Object.values(UTF8_GLYPHS)
          .flat()
          .filter((glyph) => typeof glyph === 'string'),
        'a',
        '7',
        ' ',
      ),
    });

    await fc.assert(
      fc.property(fc.oneof(anyText, drawn), (text) => {
        expect(measureTextWidth(text)).toBeGreaterThanOrEqual(stringWidth(text));
        if (isSingleWidthText(text)) expect(measureTextWidth(text)).toBe(stringWidth(text));
      }),
    );
  });

  it('never cuts a grapheme in two', () => {
    expect(textPrefixOfWidth('漢字', 3)).toBe('漢');
    expect(truncateTextToWidth('e\u0301e\u0301e\u0301', 2, '~')).toBe('e\u0301~');
  });

  it('cuts any text to the width that is asked for', async () => {
    await fc.assert(
      fc.property(anyText, fc.integer({ min: 0, max: 60 }), (text, width) => {
        expect(
          measureTextWidth(truncateTextToWidth(sanitizeUntrustedText(text, width), width, '~')),
        ).toBeLessThanOrEqual(width);
      }),
    );
  });

  it('leaves what fits as it is', async () => {
    await fc.assert(
      fc.property(fc.string({ maxLength: 20 }), (text) => {
        expect(truncateTextToWidth(text, 20, '~')).toBe(text);
      }),
    );
  });

  it('knows its own glyphs as well as the library does', () => {
    for (let code = 0x2500; code <= 0x25fc; code += 1) {
      expect(stringWidth(String.fromCodePoint(code))).toBe(1);
    }
    const glyphs = Object.values(UTF8_GLYPHS).flat().join('');
    expect(measureTextWidth(glyphs)).toBe(stringWidth(glyphs));
    expect([...glyphs]).toHaveLength(stringWidth(glyphs));
  });

  it('pads to a width', () => {
    expect(padEndToWidth('漢', 4)).toBe('漢  ');
  });

  it('escapes a bounded beginning of foreign text', () => {
    const long = sanitizeUntrustedText('\x1b'.repeat(1_000_000), 10);
    expect(long.length).toBeLessThan(2_000);
    expect(long.startsWith('\\x1b\\x1b')).toBe(true);
  });

  it('keeps what follows below where the text of a line began', () => {
    expect(wrapWithHangingIndent('  put    set a key to a value', 20, '~')).toEqual([
      '  put    set a key',
      '         to a value',
    ]);
    expect(wrapWithHangingIndent('  put it  in words', 12, '~')).toEqual([
      '  put it  in',
      '  words',
    ]);
    expect(wrapWithHangingIndent('  an indent holds', 12, '~')).toEqual(['  an indent', '  holds']);
    expect(wrapWithHangingIndent('plain words here', 11, '~')).toEqual(['plain words', 'here']);
    expect(wrapWithHangingIndent('', 12, '~')).toEqual(['']);
  });

  it('wraps sentences between words', () => {
    expect(wrapTextByWord('one more loss of n1 stops all writes', 14, '~')).toEqual([
      'one more loss',
      'of n1 stops',
      'all writes',
    ]);
  });
});
