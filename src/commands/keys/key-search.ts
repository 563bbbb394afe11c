/**
 * The search of the console and of the command `search`. A key matches if it meets every word of
 * the text: a word with `*` is a pattern for the whole name, any other word may be anywhere in the
 * name or the value, and `!word` excludes.
 */

import { isNonUtf8ByteText } from '../../base/byte-text.ts';
import { decodeJsonEscapes, toReadableText } from '../../base/text/json-escapes.ts';
import { parseKubernetesObjectName } from '../../base/text/kubernetes-object.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';

export type TextRange = readonly [start: number, end: number];

/** Why a key matches: the first words that were found in its name and in its value. */
export interface KeyMatch {
  readonly name: TextRange | null;
  readonly value: TextRange | null;
}

export interface KeySearch {
  /** All matching keys begin with this, so no others need to be read. */
  readonly prefix: string;
  readonly needsValues: boolean;
  match(kv: KeyValue): KeyMatch | null;
}

const NOWHERE: KeyMatch = { name: null, value: null };

/** The search of the command, which looks at the stored text of each value. */
export const parseKeySearch = (text: string): KeySearch => parseSearch(text, wordFinder);

/**
 * The search of the console's list, and of the actions on its matches. It also looks at JSON with
 * its escapes decoded. The range of a match in a value refers to `readableValueOf`.
 */
export const parseListSearch = (text: string): KeySearch => parseSearch(text, readableWordFinder);

/** A list matches its rows again in every frame. */
const readableValues = new WeakMap<KeyValue, string>();

export function readableValueOf(kv: KeyValue): string {
  if (!kv.value.includes('\\u')) return kv.value;
  const readable = readableValues.get(kv) ?? toReadableText(kv.value);
  readableValues.set(kv, readable);
  return readable;
}

function parseSearch(text: string, findWord: (word: string) => KeySearch['match']): KeySearch {
  const words = text.split(/\s+/).filter((word) => word !== '' && word !== '!');
  const tests = words.map((word) => {
    const isExcluded = word.startsWith('!');
    const wanted = isExcluded ? word.slice(1) : word;
    return { isExcluded, find: wanted.includes('*') ? patternFinder(wanted) : findWord(wanted) };
  });

  const pattern = words.find((word) => word.includes('*') && !word.startsWith('!'));
  return {
    prefix: pattern?.split(/[*?]/)[0] ?? '',
    needsValues: words.some((word) => !word.includes('*')),
    match: (kv) => {
      let match = NOWHERE;
      for (const { isExcluded, find } of tests) {
        const found = find(kv);
        if ((found === null) !== isExcluded) return null;
        if (found !== null) {
          match = { name: match.name ?? found.name, value: match.value ?? found.value };
        }
      }
      return match;
    },
  };
}

/**
 * The search with its patterns turned into words, which are also looked for in values. Null if it
 * has no such pattern.
 */
export function toValueSearch(text: string): string | null {
  const words = text.trim().split(/\s+/);
  const plain = words
    .flatMap((word) => (word.includes('*') && !word.startsWith('!') ? word.split(/[*?]/) : word))
    .filter(Boolean)
    .join(' ');
  return plain === '' || plain === words.join(' ') ? null : plain;
}

export const escapeRegExp = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

function wordFinder(word: string): KeySearch['match'] {
  const expression = new RegExp(escapeRegExp(word), 'i');
  const findIn = (text: string): TextRange | null => {
    const found = expression.exec(text);
    return found === null ? null : [found.index, found.index + found[0].length];
  };

  return (kv) => {
    const name = findIn(kv.key);
    const found = findIn(kv.value);
    // A match must not reveal a part of a value that is never shown, such as a Kubernetes Secret.
    const value =
      found === null || isNonUtf8ByteText(kv.value) || parseKubernetesObjectName(kv.value) !== null
        ? null
        : found;
    return name === null && value === null ? null : { name, value };
  };
}

function readableWordFinder(word: string): KeySearch['match'] {
  const findAsTyped = wordFinder(word);
  const decodedWord = decodeJsonEscapes(word);
  const findDecoded = wordFinder(decodedWord);

  return (kv) => {
    const stored = findAsTyped(kv);
    const value = readableValueOf(kv);
    if (value === kv.value && decodedWord === word) return stored;

    const readable = { ...kv, value };
    // A part of an escape, such as `u62c9`, has no place in the decoded text.
    return findDecoded(readable) ?? findAsTyped(readable) ?? (stored && NOWHERE);
  };
}

/**
 * Finds the pieces between the stars one after another. One expression with many stars could
 * backtrack for minutes.
 */
function patternFinder(pattern: string): KeySearch['match'] {
  const pieces = pattern.split('*').map((piece, i, all) => {
    const source = piece.split('?').map(escapeRegExp).join('.');
    return new RegExp(`${i === 0 ? '^' : ''}${source}${i === all.length - 1 ? '$' : ''}`, 'gsu');
  });

  return ({ key }) => {
    let name: TextRange | null = null;
    let at = 0;
    for (const piece of pieces) {
      piece.lastIndex = at;
      const found = piece.exec(key);
      if (found === null) return null;
      at = found.index + found[0].length;
      if (found[0] !== '') name = [found.index, at];
    }
    return { name, value: null };
  };
}

/** The match with the text around it. `isCut` is true if the value begins earlier. */
export function excerptAround(
  value: string,
  [start, end]: TextRange,
  unitsBefore: number,
  unitsAfter: number,
): {
  readonly isCut: boolean;
  readonly before: string;
  readonly found: string;
  readonly after: string;
} {
  const from = Math.max(0, start - unitsBefore);
  return {
    isCut: from > 0,
    before: value.slice(from, start).replace(/^\p{Cs}/u, ''),
    found: value.slice(start, end),
    after: value.slice(end, end + unitsAfter).replace(/\p{Cs}$/u, ''),
  };
}
