/** Texts in English and Chinese for lessons. The type of such a text requires both languages. */

import { userLocale } from '../../base/platform.ts';
import { LESSON_LANGUAGES } from '../../commands/command.ts';
import { FAILURE_LINES } from '../scenario/outcome.ts';

export type LessonLanguage = (typeof LESSON_LANGUAGES)[number];
export type BilingualText = Readonly<Record<LessonLanguage, string>>;

export const bilingual = (en: string, zh: string): BilingualText => ({ en, zh });

/**
 * Joins bilingual texts into one. English texts are separated by a space, Chinese texts by nothing.
 */
export function joinBilingualTexts(...texts: readonly BilingualText[]): BilingualText {
  return { en: texts.map(({ en }) => en).join(' '), zh: texts.map(({ zh }) => zh).join('') };
}

export const sameInBothLanguages = (text: string): BilingualText => ({ en: text, zh: text });

/** Joins names into a list: `n1, n2 and n3` in English, `n1、n2 和 n3` in Chinese. */
export function formatBilingualNameList(names: readonly string[]): BilingualText {
  const [last = '', ...others] = names.toReversed();
  if (others.length === 0) return sameInBothLanguages(last);
  others.reverse();
  return bilingual(`${others.join(', ')} and ${last}`, `${others.join('、')} 和 ${last}`);
}

/**
 * The requested language if it is supported. Otherwise Chinese for a zh* locale, and English for
 * all others.
 */
export function detectUserLanguage(
  requested: string | undefined,
  env: Readonly<Record<string, string | undefined>>,
): LessonLanguage {
  const known = LESSON_LANGUAGES.find((each) => each === requested);
  if (known !== undefined) return known;
  return /^zh/i.test(userLocale(env)) ? 'zh' : 'en';
}

const ANSWERS: Readonly<Record<string, string>> = {
  [FAILURE_LINES.unknown]: '结果未知，可能已经发生',
  [FAILURE_LINES.definite]: '被拒绝，没有发生',
  [FAILURE_LINES.read]: '没有答复',
};

/**
 * Translates the result of a scenario's command, such as `no answer`, to Chinese; values and `OK`
 * stay as they are.
 */
export function resultInChinese(answer: string): string {
  return ANSWERS[answer] ?? answer;
}
