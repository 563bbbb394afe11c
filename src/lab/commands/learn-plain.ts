/**
 * Runs a lesson as plain text, and reads one line for each answer. With --json, it prints one
 * document at the end.
 */
import { createInterface, type Interface } from 'node:readline';
import type { CliCommandInvocation } from '../../commands/terminal/io.ts';
import { printLinesOrJson } from '../../commands/terminal/print.ts';
import type { Lesson } from '../lesson/lesson.ts';
import { restoreClusterAfterLesson } from '../lesson/part-runner.ts';
import { INITIAL_LESSON_PROGRESS } from '../lesson/progress.ts';
import { LessonRun } from '../lesson/run.ts';
import type { LessonPage, LessonUserInput } from '../lesson/shown.ts';
import type { LessonLanguage } from '../lesson/text.ts';
import type { ScenarioEnvironment } from '../scenario/environment.ts';
import { LessonPagePrinter, lessonTranscriptJson } from './lesson-page-printer.ts';
import type { LessonProgressStore } from './lesson-progress-store.ts';

const EXIT_INTERRUPTED = 130;
const EXIT_STEP_FAILED = 5;

export interface PlainTextLessonOptions {
  readonly lesson: Lesson;
  readonly env: ScenarioEnvironment;
  readonly progress: LessonProgressStore;
  readonly language: LessonLanguage;
  readonly signal: AbortSignal;
}

/**
 * The source of the user's answers in a lesson: the input or a given list. Null ends the lesson.
 */
type Answer = (page: LessonPage) => Promise<LessonUserInput | null>;

/**
 * Resolves with the exit code: 130 if the user left early, 5 if a step failed and could not be
 * repeated.
 */
export async function runPlainTextLesson(
  invocation: CliCommandInvocation<'learn'>,
  plain: PlainTextLessonOptions,
): Promise<number> {
  const { io, globals, flags } = invocation;
  const { lesson, env, language } = plain;
  const list = flags.answers !== null ? flags.answers.split(',') : null;
  const isScripted = globals.json || list !== null;
  const answers = isScripted ? null : new AnswerReader(createInterface({ input: io.input }));
  const pages = new Map<number, LessonPage>();
  const printer = new LessonPagePrinter((text) =>
    globals.json ? Promise.resolve() : printLinesOrJson(io, globals, text, null),
  );

  try {
    const exit = await runPages(plain, {
      restart: flags.restart || isScripted,
      answer: answers === null ? fromList(list ?? []) : (page) => answers.answer(page),
      onShown: (page) => {
        pages.set(page.page, page);
        printer.show(page);
      },
    });
    await printer.done;
    if (globals.json) {
      await printLinesOrJson(
        io,
        globals,
        [],
        lessonTranscriptJson(lesson, language, exit === 0, [...pages.values()]),
      );
    }
    return exit;
  } finally {
    answers?.close();
    await restoreClusterAfterLesson(env, lesson);
  }
}

interface PlayOptions {
  readonly restart: boolean;
  readonly answer: Answer;
  readonly onShown: (page: LessonPage) => void;
}

async function runPages(
  { lesson, env, progress, language, signal }: PlainTextLessonOptions,
  options: PlayOptions,
): Promise<number> {
  const leaving = new AbortController();
  const saved = progress.of(lesson);
  let exit = EXIT_INTERRUPTED;
  let lastTurn = '';
  const run = new LessonRun({
    lesson,
    env,
    language,
    progress: options.restart ? { ...INITIAL_LESSON_PROGRESS, done: saved.done } : saved,
    signal: AbortSignal.any([signal, leaving.signal]),
    onProgress: (updated) => progress.save(lesson.name, updated),
    onShown: (page) => {
      options.onShown(page);
      const turn = `${page.page} ${page.kind} ${page.past}`;
      if (page.kind === 'busy' || turn === lastTurn) return;
      lastTurn = turn;
      void options.answer(page).then((input) => {
        if (input !== null) return void setImmediate(() => run.input(input));
        if (page.kind === 'trouble') exit = EXIT_STEP_FAILED;
        leaving.abort();
      });
    },
  });

  try {
    await run.run();
    return 0;
  } catch (error) {
    if (leaving.signal.aborted) return exit;
    throw error;
  }
}

/**
 * Takes the answers to a lesson's questions from a list (`--answers`) instead of standard input.
 */
function fromList(list: readonly string[]): Answer {
  let at = 0;
  return (page) => {
    if (page.kind === 'trouble') return Promise.resolve(null);
    const isQuestion = page.kind === 'ask' || page.kind === 'guess';
    const word = isQuestion ? (list[at++] ?? '') : '';
    return Promise.resolve(parseLessonInput(word, page) ?? { type: 'next' });
  };
}

/**
 * Parses a choice (letter or number), a guess, or an empty line to continue. Null if the page does
 * not accept it.
 */
function parseLessonInput(line: string, { kind, choices }: LessonPage): LessonUserInput | null {
  const word = line.trim().toLowerCase();
  if (word === '') return { type: 'next' };
  if (word === 'back') return { type: 'back' };
  if (word === 'r') return { type: 'repeat' };
  if (kind === 'ask' && word.length === 1) {
    const choice = Math.max('abcd'.indexOf(word), '1234'.indexOf(word));
    return choice >= 0 && choice < choices.length ? { type: 'choose', choice } : null;
  }
  return kind === 'guess' && /^\d{1,6}$/.test(word) ? { type: 'guess', value: Number(word) } : null;
}

/**
 * Reads one line for each page. After the input ends, a failed step ends the lesson and other pages
 * continue.
 */
class AnswerReader {
  readonly #reader: Interface;
  readonly #waiting: string[] = [];
  #isOver = false;
  #take: (() => void) | null = null;

  constructor(reader: Interface) {
    this.#reader = reader;
    reader.on('line', (line) => {
      this.#waiting.push(line);
      this.#take?.();
    });
    reader.on('close', () => {
      this.#isOver = true;
      this.#take?.();
    });
  }

  async answer(page: LessonPage): Promise<LessonUserInput | null> {
    for (;;) {
      const line = await this.#next();
      if (line === null) return page.kind === 'trouble' ? null : { type: 'next' };
      if (line.trim().toLowerCase() === 'q') return null;
      const input = parseLessonInput(line, page);
      if (input !== null) return input;
    }
  }

  close(): void {
    this.#reader.close();
  }

  #next(): Promise<string | null> {
    return new Promise((resolve) => {
      const take = (): void => {
        const line = this.#waiting.shift();
        if (line === undefined && !this.#isOver) return;
        this.#take = null;
        resolve(line ?? null);
      };
      this.#take = take;
      take();
    });
  }
}
