import { expect, it } from 'vitest';
import { toReadableText } from '../../../src/base/text/json-escapes.ts';

it.each([
  [String.raw`{"city": "\u62c9\u8428"}`, '{"city": "拉萨"}'],
  [String.raw`"\uD83D\ude00 \u003cb\u003e"`, '"😀 <b>"'],
  [String.raw`["\\\u00e9\u202e\u00e9"]`, String.raw`["\\é\u202eé"]`],
])('decodes %s', (stored, shown) => {
  expect(toReadableText(stored)).toBe(shown);
});

it.each([
  ['control characters', String.raw`["\u0000\u001b\u007f\u009b\u2028"]`],
  ['marks that reorder or hide text', String.raw`["\u202e\u2066\u200b\u3164\ufe0f\u00a0"]`],
  ['quotes and backslashes', String.raw`["\u0022\u005c"]`],
  ['half a character', String.raw`["\ud83d x \ude00"]`],
  ['an escaped backslash before a u', String.raw`["\\u62c9"]`],
  ['a text that is not JSON', String.raw`C:\u62c9`],
])('keeps %s', (_, stored) => {
  expect(toReadableText(stored)).toBe(stored);
});
