/**
 * The calls of the two programs in a lesson about clients. A call is listed once its statement has
 * run, with its real answer.
 */

import type { LessonFacts } from './facts.ts';
import { type BilingualText, bilingual, type LessonLanguage, resultInChinese } from './text.ts';

export interface LessonPrograms {
  readonly names: readonly [string, string];
  readonly calls: readonly PlannedCall[];
  /**
   * The nodes are a subject of the lesson too, so they are drawn above the programs where there is
   * room.
   */
  readonly keepsNodes?: true;
}

export interface PlannedCall {
  readonly statement: string;
  /** Null for something that the store does by itself. */
  readonly program: string | null;
  readonly call?: BilingualText;
  /**
   * What the store has done if the statement succeeded. Absent for a read, which shows its value.
   */
  readonly success?: BilingualText;
  /** The program is paused from this call until its next one. */
  readonly pauses?: true;
}

export interface ShownCall {
  readonly program: string | null;
  readonly call: string;
  readonly answer: string;
  readonly hasFailed: boolean;
  readonly pauses: boolean;
}

export interface ShownPrograms {
  readonly names: LessonPrograms['names'];
  readonly calls: readonly ShownCall[];
  readonly keepsNodes?: true;
}

export const PROGRAM_TEXTS = {
  title: bilingual('WHAT THE PROGRAMS DID', '两个程序做了什么'),
  store: bilingual('the store', '存储'),
  paused: bilingual('is paused', '已暂停'),
  refused: bilingual('refused', '被拒绝'),
  none: bilingual('no calls yet', '还没有调用'),
} as const;

export function showPrograms(
  { calls, ...programs }: LessonPrograms,
  facts: LessonFacts,
  language: LessonLanguage,
): ShownPrograms {
  const shown = calls.flatMap(({ statement, program, call, success, pauses = false }) => {
    const result = facts.answer(statement);
    if (result === null) return [];
    // A wait prints nothing.
    const hasFailed = !/^(?:$|OK|SUCCESS|")/.test(result);
    const failure =
      result === 'FAILURE' ? PROGRAM_TEXTS.refused : bilingual(result, resultInChinese(result));
    const answer = hasFailed ? failure[language] : (success?.[language] ?? result);
    return { program, call: call?.[language] ?? '', answer, hasFailed, pauses };
  });
  return { ...programs, calls: shown };
}

/** For plain output and screen readers. */
export const describeCall = (
  { program, call, answer, pauses }: ShownCall,
  language: LessonLanguage,
): readonly string[] => [
  `${program === null ? '' : `${program}: ${call}; `}${PROGRAM_TEXTS.store[language]}: ${answer}`,
  ...(pauses ? [`${program} ${PROGRAM_TEXTS.paused[language]}`] : []),
];
