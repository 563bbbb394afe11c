/** Formats the pages of a lesson as lines of text and as JSON. */

import { wrapMultilingualText } from '../../base/text/cell-width.ts';
import type { LessonDrawing } from '../lesson/figure.ts';
import type { Lesson } from '../lesson/lesson.ts';
import { describeCall } from '../lesson/programs.ts';
import type { LessonPage } from '../lesson/shown.ts';
import { bilingual, type LessonLanguage } from '../lesson/text.ts';
import { describeVerdict, LESSON_PANE_TEXTS } from '../lesson/wording.ts';

const LINE_CELLS = 80;

const PROMPTS = {
  ask: bilingual(
    '[letter: your prediction, Enter: skip, back, q]',
    '[输入字母作预测，Enter 跳过，back 上一页，q 退出]',
  ),
  guess: bilingual(
    '[number: your prediction, Enter: skip, back, q]',
    '[输入数字作预测，Enter 跳过，back 上一页，q 退出]',
  ),
  ready: bilingual('[Enter: do it, back, q]', '[Enter 执行，back 上一页，q 退出]'),
  trouble: bilingual('[r: repeat this part, q]', '[r 重做本节，q 退出]'),
  outcome: bilingual(
    '[Enter: continue, r: repeat this part, back, q]',
    '[Enter 继续，r 重做本节，back 上一页，q 退出]',
  ),
  other: bilingual('[Enter: continue, back, q]', '[Enter 继续，back 上一页，q 退出]'),
} as const;

/** Prints each page of a lesson once, and only the new lines of a page that changes. */
export class LessonPagePrinter {
  readonly #write: (lines: readonly string[]) => Promise<void>;
  #turn = '';
  #prompt = '';
  #printedCalls = 0;
  #done: Promise<void> = Promise.resolve();

  constructor(write: (lines: readonly string[]) => Promise<void>) {
    this.#write = write;
  }

  get done(): Promise<void> {
    return this.#done;
  }

  show(page: LessonPage): void {
    const turn = `${page.page} ${page.past}`;
    const lines: string[] = [];
    if (turn !== this.#turn) {
      this.#turn = turn;
      lines.push('', ...headOf(page));
    }

    if (!page.past) {
      const calls = page.programs?.calls ?? [];
      lines.push(
        ...calls
          .slice(this.#printedCalls)
          .flatMap((call) => describeCall(call, page.language).map((line) => `  ${line}`)),
      );
      this.#printedCalls = calls.length;
    }

    const prompt = `${turn} ${page.kind}`;
    if (page.kind !== 'busy' && prompt !== this.#prompt) {
      this.#prompt = prompt;
      if (page.figure !== null) lines.push(...formatLessonDrawing(page.figure), page.caption);
      lines.push(promptOf(page));
    }

    if (lines.length > 0) this.#done = this.#done.then(() => this.#write(lines));
  }
}

function headOf(page: LessonPage): readonly string[] {
  const { title, part, step, of, text, because, choices, remember, language } = page;
  const judged = describeVerdict(page);
  const lasting = remember === null ? [] : [`${LESSON_PANE_TEXTS.remember[language]}${remember}`];
  const paragraphs = [
    ...(judged === null ? [] : [judged]),
    ...(because === null ? [] : [because]),
    ...lasting,
    text,
  ].flatMap((each) => wrapMultilingualText(each, LINE_CELLS, '…'));

  const answers = choices.flatMap((choice, i) =>
    wrapMultilingualText(choice.text, LINE_CELLS - 5, '…').map((line, row) =>
      row === 0 ? `  ${'abcd'.charAt(i)}  ${line}` : `     ${line}`,
    ),
  );

  return [`[${step}/${of}] ${title}: ${part}`, ...paragraphs, ...answers];
}

function formatLessonDrawing({ rows }: LessonDrawing): readonly string[] {
  return rows.map((pieces) => `  ${pieces.map(({ text }) => text).join('')}`.trimEnd());
}

function promptOf({ kind, language, unit }: LessonPage): string {
  const known =
    kind === 'ask' ||
    kind === 'guess' ||
    kind === 'ready' ||
    kind === 'trouble' ||
    kind === 'outcome';
  return `${PROMPTS[known ? kind : 'other'][language]}${kind === 'guess' ? ` (${unit})` : ''}`;
}

/**
 * The complete lesson with its pages as one JSON document. `done`: whether the user completed the
 * lesson.
 */
export function lessonTranscriptJson(
  lesson: Lesson,
  language: LessonLanguage,
  done: boolean,
  pages: readonly LessonPage[],
): object {
  return {
    lesson: lesson.name,
    language,
    done,
    pages: pages.map((page) => ({
      step: page.step,
      part: page.part,
      kind: page.kind,
      text: page.text,
      ...(page.remember === null ? {} : { remember: page.remember }),
      ...(page.statements.length === 0
        ? {}
        : { deeds: page.statements.map(({ text, lines }) => ({ deed: text, answer: lines })) }),
      ...(page.choices.length === 0 ? {} : { choices: page.choices }),
      ...(page.chosen === null ? {} : { chosen: page.chosen }),
      ...(page.verdict === null
        ? {}
        : { verdict: page.verdict, predicted: page.predicted, because: page.because }),
      ...(page.figure === null
        ? {}
        : { figure: formatLessonDrawing(page.figure), caption: page.caption }),
    })),
  };
}
