import stringWidth from 'string-width';
import { describe, expect, it } from 'vitest';
import { fitGraphemes, measureGraphemes } from '../../../src/base/text/graphemes.ts';

describe('plain output', () => {
  it('measures characters as the library does, also beside others', () => {
    const differing: string[] = [];
    const isInUniformBlock = (unit: number): boolean => unit >= 0x3400 && unit < 0xfe00;
    for (let unit = 0x20; unit <= 0xffff; unit += isInUniformBlock(unit) ? 32 : 1) {
      const text = `ä${String.fromCharCode(unit).repeat(2)}한`;
      if (measureGraphemes(text) !== stringWidth(text)) differing.push(unit.toString(16));
    }
    expect(differing).toEqual([]);
  });

  it.each([
    ['Köln', 'Köln', 4],
    ['Kölner', 'Köln…', 5],
    ['北京市', '北京…', 5],
    ['a北京市', 'a北…', 4],
    ['abcde\u0301', 'abcde\u0301', 5],
    ['ab👩‍👩‍👧👩‍👩‍👧', 'ab👩‍👩‍👧…', 5],
  ])('fits %s into five cells', (whole, text, cells) => {
    expect(fitGraphemes(whole, 5, '…')).toEqual({ text, cells });
  });
});
