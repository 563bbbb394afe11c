/**
 * Escapes what differs between two lines where a reader could not see it: a no-break space for a
 * space, a Cyrillic letter for a Latin one, or an escape character for the text `\x1b`. The words of
 * the lines are aligned by their appearance, so text that is equal, or visibly different, stays as
 * it is.
 */

import { escapeCharacter, escapeForTerminal } from '../safe.ts';
import { compareSequences, measureCommonEnds } from './sequence-diff.ts';

type Pair<T> = readonly [before: T, after: T];

/** Lines that differ in more words do not look alike. */
const MAX_EDITS = 64;
/** The equal text around the differences that is needed to see whole words. */
const CONTEXT_UNITS = 64;

/** Blanks, and the texts as which a diff shows them. */
const BLANKS = String.raw`(?:[\p{Zs}\t]|\\t|\\x20)+`;
const ESCAPE = String.raw`\\(?:[nr]|x[\da-f]{2}|u\{[\da-f]+\})`;
/** Chinese has no spaces between its words, so each of its characters stands alone. */
const LETTERS = String.raw`[[\p{L}\p{N}\p{M}]--\p{sc=Han}]+`;
const WORD = new RegExp(String.raw`${BLANKS}|${ESCAPE}|${LETTERS}|.\p{M}*`, 'gsv');
const ONLY_BLANKS = new RegExp(`^${BLANKS}$`, 'v');
const LETTER_WITH_MARKS = /.\p{M}*/gsu;

/** The common characters that look like ASCII, and that Unicode's normalization leaves alone. */
const LOOK_ALIKES: readonly Pair<string>[] = [
  // Cyrillic
  ['\u0430\u0435\u043e\u0440\u0441\u0443\u0445\u0455\u0456\u0458\u04bb\u0501', 'aeopcyxsijhd'],
  [
    '\u0410\u0412\u0415\u041a\u041c\u041d\u041e\u0420\u0421\u0422\u0425\u0405\u0406\u0408',
    'ABEKMHOPCTXSIJ',
  ],
  // Greek
  [
    '\u0391\u0392\u0395\u0396\u0397\u0399\u039a\u039c\u039d\u039f\u03a1\u03a4\u03a5\u03a7\u03bf\u03bd',
    'ABEZHIKMNOPTYXov',
  ],
  // Dashes, quotes, slashes, a colon and the blank of Braille
  [
    '\u2010\u2012\u2013\u2014\u2212\u2018\u2019\u02bc\u2032\u201c\u201d\u2044\u2215\u2236\u2800',
    "-----''''\"\"//: ",
  ],
];
const ASCII_TWINS = new Map(
  LOOK_ALIKES.flatMap(([odd, ascii]) => [...odd].map((each, at) => [each, ascii.charAt(at)])),
);
const HAS_ASCII_TWIN = new RegExp(`[${[...ASCII_TWINS.keys()].join('')}]`, 'g');

const isAscii = (text: string): boolean => /^[ -~]*$/.test(text);
const splitWords = (text: string): readonly string[] => text.match(WORD) ?? [];

/** Equal for texts that look alike. */
function appearanceOf(text: string): string {
  if (ONLY_BLANKS.test(text)) return ' ';
  if (isAscii(text)) return text;
  return escapeForTerminal(text)
    .normalize('NFKC')
    .replace(HAS_ASCII_TWIN, (each) => ASCII_TWINS.get(each) ?? each);
}

const isPlain = (line: string): boolean => !line.endsWith(' ') && appearanceOf(line) === line;

/**
 * For removed lines and the lines that replace them. A line is compared with one that looks the
 * same, or else with the one at its position.
 */
export function revealLookAlikeLines(
  removed: readonly string[],
  added: readonly string[],
): Pair<readonly string[]> {
  if (removed.every(isPlain) && added.every(isPlain)) return [removed, added];

  const old = [...removed];
  const next = [...added];
  for (const [from, to] of pairLines(removed, added)) {
    [old[from], next[to]] = revealLookAlikes(removed[from] ?? '', added[to] ?? '');
  }
  return [old, next];
}

function pairLines(removed: readonly string[], added: readonly string[]): readonly Pair<number>[] {
  if (removed.length === 1 && added.length === 1) return [[0, 0]];

  const lookOf = (line: string): string => appearanceOf(line).replace(/\s|\\t/g, '');
  const unpaired = Map.groupBy(added.keys(), (to) => lookOf(added[to] ?? ''));
  const twins = removed.map((line) => unpaired.get(lookOf(line))?.shift());
  const taken = new Set(twins);
  return twins.flatMap((twin, from): readonly Pair<number>[] => {
    if (twin !== undefined) return [[from, twin]];
    return from < added.length && !taken.has(from) ? [[from, from]] : [];
  });
}

/** The results are not yet escaped for a terminal. */
export function revealLookAlikes(before: string, after: string): Pair<string> {
  if (isPlain(before) && isPlain(after)) return [before, after];

  const [head = 0, tail = 0] = measureCommonEnds(before, after).map((units) =>
    Math.max(0, units - CONTEXT_UNITS),
  );
  const old = splitWords(before.slice(head, before.length - tail));
  const next = splitWords(after.slice(head, after.length - tail));
  const shown = revealWords(old, next, tail === 0);
  const restore = (line: string, words: readonly string[]): string =>
    line.slice(0, head) + words.join('') + line.slice(line.length - tail);
  return [restore(before, shown[0]), restore(after, shown[1])];
}

function revealWords(
  old: readonly string[],
  next: readonly string[],
  endsLine: boolean,
): Pair<readonly string[]> {
  const known = new Map<string, string>();
  const lookUp = (word: string): string => known.getOrInsertComputed(word, appearanceOf);
  const runs = compareSequences(old.map(lookUp), next.map(lookUp), MAX_EDITS) ?? [];
  const shown: Pair<string[]> = [[...old], [...next]];
  const isLast = (words: readonly string[], at: number): boolean =>
    endsLine && at === words.length - 1;

  for (const { mark, count, beforeAt, afterAt } of runs) {
    for (let step = 0; step < count; step += 1) {
      const from = beforeAt + step;
      const to = afterAt + step;
      const one = { text: old[from] ?? '', isLast: isLast(old, from) };
      const other = { text: next[to] ?? '', isLast: isLast(next, to) };
      if (mark === '-') shown[0][from] = revealUnpaired(one);
      else if (mark === '+') shown[1][to] = revealUnpaired(other);
      else if (one.text !== other.text) [shown[0][from], shown[1][to]] = revealTwins(one, other);
    }
  }
  return shown;
}

interface Word {
  readonly text: string;
  /** A space at the end of a line cannot be seen. */
  readonly isLast: boolean;
}

const escapeNonAscii = (text: string): string => text.replace(/[^ -~]/gu, escapeCharacter);

function revealUnpaired({ text, isLast }: Word): string {
  if (!ONLY_BLANKS.test(text)) return text;
  return escapeNonAscii(isLast ? text.replaceAll(' ', '\\x20') : text);
}

/** Two words that look alike. If one is the escaped form of the other, its backslash is escaped. */
function revealTwins(one: Word, other: Word): Pair<string> {
  const shown = [revealAgainst(one, other), revealAgainst(other, one)] as const;
  if (shown[0] !== shown[1]) return shown;

  const withBackslashes = (word: Word): Word => ({
    ...word,
    text: word.text.replaceAll('\\', '\\\\'),
  });
  return [revealAgainst(withBackslashes(one), other), revealAgainst(withBackslashes(other), one)];
}

function revealAgainst(word: Word, twin: Word): string {
  if (ONLY_BLANKS.test(word.text)) return revealUnpaired(word);
  const theirs = twin.text.match(LETTER_WITH_MARKS) ?? [];
  return (word.text.match(LETTER_WITH_MARKS) ?? [])
    .map((letter, at) => (letter === theirs[at] ? letter : escapeNonAscii(letter)))
    .join('');
}
