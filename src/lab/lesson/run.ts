/**
 * Runs a lesson on a cluster. It shows one page after another, each when the learner or the cluster
 * is ready.
 */
import { Cast } from '../scenario/cast.ts';
import type { ScenarioEnvironment } from '../scenario/environment.ts';
import type { LessonDrawing } from './figure.ts';
import type { LessonActualOutcome } from './lesson.ts';
import {
  type ChoicePredictionStep,
  type Lesson,
  type LessonActionStep,
  type LessonAnimationStep,
  type LessonStep,
  type LessonWaitStep,
  type NumberPredictionStep,
  type PredictionCheckStep,
  type PredictionChoice,
  resolveChoices,
} from './lesson.ts';
import { LessonPageHistory } from './page-history.ts';
import { LessonPartRunner, restoreClusterAfterLesson } from './part-runner.ts';
import { type ShownPrograms, showPrograms } from './programs.ts';
import { isLessonStarted, type LessonProgressState, type PredictionVerdict } from './progress.ts';
import {
  EMPTY_LESSON_PAGE,
  type LessonPage,
  type LessonUserInput,
  type PageStatement,
} from './shown.ts';
import { type BilingualText, bilingual, type LessonLanguage } from './text.ts';
import { LESSON_INTERFACE_TEXTS } from './wording.ts';

export interface LessonRunOptions {
  readonly lesson: Lesson;
  readonly env: ScenarioEnvironment;
  readonly language: LessonLanguage;
  readonly progress: LessonProgressState;
  readonly signal: AbortSignal;
  readonly onShown: (shown: LessonPage) => void;
  readonly onProgress: (progress: LessonProgressState) => void;
}

const TIMEOUT_MS = 20_000;
const OUTCOME_TIMEOUT_MS = 5_000;

class RepeatPart extends Error {}

type Fields = Partial<LessonPage> & Pick<LessonPage, 'kind'> & { readonly words: BilingualText };

export class LessonRun {
  readonly #start: LessonRunOptions;
  readonly #book: LessonPageHistory;
  readonly #predictions: Record<string, string>;
  readonly #verdicts: Record<string, PredictionVerdict>;
  #runner: LessonPartRunner;
  #part = 0;
  #step = 0;
  #hasBegun = false;
  #isDone: boolean;
  #take: ((input: LessonUserInput) => void) | null = null;
  #skipsPauses = false;

  constructor(start: LessonRunOptions) {
    const { progress } = start;
    const cast = new Cast(start.env.driver.status());
    this.#start = { ...start, env: cast.environment(start.env) };
    this.#book = new LessonPageHistory((page) => start.onShown(cast.toNodes(page)));
    this.#predictions = { ...progress.predictions };
    this.#verdicts = { ...progress.verdicts };
    this.#isDone = progress.done;
    this.#runner = new LessonPartRunner(this.#start.env, start.lesson);
  }

  get shown(): LessonPage | null {
    return this.#book.shown;
  }

  input(input: LessonUserInput): void {
    if (this.#book.turnBack(input)) return;
    if (this.#take !== null) this.#take(input);
    else if (input.type === 'next') this.#skipsPauses = true;
  }

  /**
   * Runs the lesson. Resolves when the learner has read the last page. Rejects with an AbortError
   * if the lesson is aborted.
   */
  async run(): Promise<void> {
    const { lesson, progress } = this.#start;
    let first = isLessonStarted(progress) ? progress.step : 0;
    for (let part = progress.part; part < lesson.parts.length;) {
      try {
        await this.#execute(part, first);
        part += 1;
      } catch (error) {
        if (!(error instanceof RepeatPart)) throw error;
      }
      first = 0;
    }

    this.#isDone = true;
    this.#part = 0;
    this.#step = 0;
    this.#keep();
    await this.#end();
  }

  restoreCluster(): Promise<void> {
    return restoreClusterAfterLesson(this.#start.env, this.#start.lesson);
  }

  async #execute(index: number, first: number): Promise<void> {
    const { lesson } = this.#start;
    const part = lesson.parts[index];
    if (part === undefined) return;

    this.#part = index;
    this.#step = first;
    this.#runner.close();
    this.#runner = new LessonPartRunner(this.#start.env, lesson);
    this.#turnPage({
      kind: 'busy',
      words: first > 0 ? LESSON_INTERFACE_TEXTS.catchingUp : LESSON_INTERFACE_TEXTS.preparing,
    });

    this.#hasBegun = false;
    await this.#prepare();
    for (const step of part.steps.slice(0, first)) await this.#replay(step);
    for (const [i, step] of part.steps.entries()) {
      if (i < first) continue;
      this.#step = i;
      this.#keep();
      await this.#carryOutStep(step);
      this.#start.signal.throwIfAborted();
    }
  }

  async #prepare(): Promise<void> {
    const part = this.#start.lesson.parts[this.#part];
    const problem = part === undefined ? null : await this.#runner.prepare(part);
    this.#start.signal.throwIfAborted();
    if (problem !== null) await this.#showProblem(problem);
  }

  /**
   * Prepares the cluster again if it has changed, as it may while the learner reads the first
   * pages.
   */
  async #begin(): Promise<void> {
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    if (!this.#runner.isAsPrepared) await this.#prepare();
  }

  /**
   * Repeats the commands of an earlier step without pauses, so that a resumed lesson finds the
   * right state.
   */
  async #replay(step: LessonStep): Promise<void> {
    this.#hasBegun ||= step.type === 'do';
    if (step.type === 'do') {
      await this.#runStatements(step.statements);
    } else if (step.type === 'observe') {
      await this.#await(step);
    } else if (step.type === 'watch') {
      this.#skipsPauses = true;
      for await (const _ of step.play(this.#play())) this.#start.signal.throwIfAborted();
    }
  }

  async #carryOutStep(step: LessonStep): Promise<void> {
    switch (step.type) {
      case 'explain':
        this.#page(step, { kind: 'explain' });
        return this.#enter();
      case 'ask':
        return this.#ask(step);
      case 'guess':
        return this.#guess(step);
      case 'do':
        return this.#runStep(step);
      case 'observe':
        this.#page(step, { kind: 'busy', waiting: '' });
        return this.#await(step);
      case 'compare':
        return this.#compare(step);
      case 'watch':
        return this.#watch(step);
    }
  }

  async #ask(step: ChoicePredictionStep): Promise<void> {
    const choices = resolveChoices(step, this.#runner.facts);
    const shown = choices.map(({ id, text }) => ({ id, text: this.#say(text) }));
    this.#page(step, { kind: 'ask', choices: shown });
    const input = await this.#input(
      (given) =>
        given.type === 'next' || (given.type === 'choose' && given.choice < choices.length),
    );
    const choice = input.type === 'choose' ? choices[input.choice] : undefined;
    if (choice === undefined) delete this.#predictions[step.id];
    else this.#predictions[step.id] = choice.id;
    this.#book.write({ chosen: choice?.id ?? null });
  }

  async #guess(step: NumberPredictionStep): Promise<void> {
    this.#page(step, { kind: 'guess', unit: this.#say(step.unit) });
    const input = await this.#input(({ type }) => type === 'guess' || type === 'next');
    if (input.type === 'guess') {
      this.#predictions[step.id] = String(Math.min(step.most, input.value));
    } else {
      delete this.#predictions[step.id];
    }
    this.#book.write({ chosen: this.#predictions[step.id] ?? null });
  }

  async #runStep(step: LessonActionStep): Promise<void> {
    const statements = step.statements.map(
      (text): PageStatement => ({ text, state: 'to-do', lines: [] }),
    );
    this.#page(step, { kind: 'ready', statements });
    await this.#enter();
    this.#book.write({ kind: 'busy' });
    await this.#begin();
    await this.#runStatements(step.statements, statements);
    if (this.#continuesByItself()) return;
    this.#book.write({ kind: 'done' });
    await this.#enter();
  }

  /** Steps that wait for the cluster or compare a prediction start without the learner's input. */
  #continuesByItself(): boolean {
    const next = this.#start.lesson.parts[this.#part]?.steps[this.#step + 1];
    return next?.type === 'observe' || next?.type === 'compare';
  }

  async #runStatements(
    statements: readonly string[],
    shown: readonly PageStatement[] | null = null,
  ): Promise<void> {
    const list = [...(shown ?? [])];
    const mark = (index: number, change: Partial<PageStatement>): void => {
      const statement = list[index];
      if (statement === undefined) return;
      list[index] = { ...statement, ...change };
      this.#book.write({
        statements: [...list],
        log: this.#runner.log,
        programs: this.#showPrograms(),
      });
    };

    for (const [i, statement] of statements.entries()) {
      mark(i, { state: 'doing' });
      const { lines, problem } = await this.#runner.play(statement);
      this.#start.signal.throwIfAborted();
      // Shows the command as done, with its output. The output of `show` is left out, because the
      // console's log view already shows it.
      mark(i, { state: 'done', lines: statement.startsWith('show ') ? [] : lines });
      if (problem !== null) await this.#showProblem(problem);
    }
  }

  async #await(step: LessonWaitStep): Promise<void> {
    const { until } = step;
    if (typeof until === 'function') {
      if (!(await this.#runner.until(until, TIMEOUT_MS))) await this.#showProblem(null);
    } else {
      for (const condition of until) {
        this.#book.write({ waiting: condition });
        const { problem } = await this.#runner.play(`wait until ${condition}`);
        this.#start.signal.throwIfAborted();
        if (problem !== null) await this.#showProblem(null);
      }
    }

    await this.#runStatements(step.statements ?? []);
  }

  async #compare(step: PredictionCheckStep): Promise<void> {
    const { facts } = this.#runner;
    await this.#runner.until(() => step.outcome(facts) !== null, OUTCOME_TIMEOUT_MS);
    const outcome = step.outcome(facts);
    if (outcome === null) {
      this.#page(step, {
        kind: 'outcome',
        words: LESSON_INTERFACE_TEXTS.unseen,
        verdict: 'other',
        repeats: true,
      });
      return this.#enter();
    }

    const asked = this.#questionOf(step.of);
    const predicted = this.#predictions[step.of] ?? null;
    const choices = asked?.type === 'ask' ? resolveChoices(asked, facts) : [];
    const choice: PredictionChoice | undefined = choices.find(({ id }) => id === predicted);
    const verdict = judgeLessonPrediction(outcome, predicted);
    if (verdict !== 'none') this.#verdicts[step.of] = verdict;
    const describe = (answer: NonNullable<typeof predicted>): string =>
      choice === undefined ? this.#withUnit(asked, answer) : this.#say(choice.text);
    this.#keep();
    this.#page(step, {
      kind: 'outcome',
      words: outcome.text,
      verdict,
      repeats: true,
      predicted: predicted === null ? null : describe(predicted),
      because: verdict === 'wrong' && choice?.because != null ? this.#say(choice.because) : null,
    });

    await this.#enter();
  }

  #questionOf(id: string): ChoicePredictionStep | NumberPredictionStep | undefined {
    const steps = this.#start.lesson.parts.flatMap((part) => part.steps);
    return steps.find(
      (step): step is ChoicePredictionStep | NumberPredictionStep =>
        (step.type === 'ask' || step.type === 'guess') && step.id === id,
    );
  }

  #withUnit(
    asked: ChoicePredictionStep | NumberPredictionStep | undefined,
    number: string,
  ): string {
    return asked?.type === 'guess' ? `${number} ${this.#say(asked.unit)}` : number;
  }

  async #watch(step: LessonAnimationStep): Promise<void> {
    this.#skipsPauses = false;
    this.#page(step, { kind: 'busy' });
    for await (const figure of step.play(this.#play())) {
      this.#start.signal.throwIfAborted();
      this.#book.write(this.#showDrawing(figure));
    }

    this.#book.write({ kind: 'done' });
    await this.#enter();
  }

  #play(): Parameters<LessonAnimationStep['play']>[0] {
    const { env, signal } = this.#start;
    const pause = (ms: number): Promise<void> =>
      this.#skipsPauses ? Promise.resolve() : env.pass(ms);
    return { env, facts: this.#runner.facts, signal, pause };
  }

  /**
   * After this, the learner can only repeat the part. `problem` is null if an awaited condition
   * timed out.
   */
  async #showProblem(problem: string | null): Promise<never> {
    const { failed, notYet, repeat } = LESSON_INTERFACE_TEXTS;
    const words =
      problem === null
        ? notYet
        : bilingual(
            `${failed.en}: ${problem}. ${repeat.en}`,
            `${failed.zh}（${problem}）。${repeat.zh}`,
          );
    this.#turnPage({ kind: 'trouble', words, repeats: true });
    await this.#input(() => false);
    throw new RepeatPart();
  }

  async #end(): Promise<void> {
    const verdicts = Object.values(this.#verdicts);
    const right = verdicts.filter((each) => each === 'right' || each === 'close').length;
    let score = LESSON_INTERFACE_TEXTS.score(right, verdicts.length);
    if (verdicts.length === 0) score = LESSON_INTERFACE_TEXTS.noneAsked;
    else if (right === verdicts.length) score = LESSON_INTERFACE_TEXTS.allRight(right);
    const remember = this.#say(this.#start.lesson.remember);
    const { debug } = this.#start.lesson;
    const words = debug === undefined ? score : LESSON_INTERFACE_TEXTS.withDebugger(score, debug);
    this.#turnPage({ kind: 'end', words, part: this.#say(LESSON_INTERFACE_TEXTS.end), remember });
    await this.#enter();
  }

  #page(
    step: LessonStep,
    fields: Omit<Fields, 'words'> & { readonly words?: BilingualText },
  ): void {
    const drawn = step.drawing && this.#showDrawing(step.drawing(this.#runner.facts));
    this.#turnPage({ words: step.text, scene: step.scene ?? null, ...drawn, ...fields });
  }

  #showDrawing({
    rows,
    zh = rows,
    caption,
  }: LessonDrawing): Pick<LessonPage, 'figure' | 'caption'> {
    return {
      figure: { rows: this.#start.language === 'zh' ? zh : rows, caption },
      caption: this.#say(caption),
    };
  }

  #turnPage({ words, ...fields }: Fields): void {
    const { lesson, language } = this.#start;
    const before = lesson.parts
      .slice(0, this.#part)
      .reduce((sum, { steps }) => sum + steps.length, 0);

    const of = lesson.parts.reduce((sum, { steps }) => sum + steps.length, 0);
    this.#book.turn({
      ...EMPTY_LESSON_PAGE,
      lesson: lesson.name,
      language,
      title: this.#say(lesson.title),
      part: this.#say(lesson.parts[this.#part]?.title ?? lesson.title),
      step: fields.kind === 'end' ? of : before + this.#step + 1,
      of,
      text: this.#say(words),
      log: this.#runner.log,
      showsKeys: lesson.showsKeys === true,
      programs: this.#showPrograms(fields.kind === 'end' ? -1 : this.#part),
      ...fields,
    });
  }

  #showPrograms(part = this.#part): ShownPrograms | undefined {
    const programs = this.#start.lesson.parts.at(part)?.programs;
    return programs && showPrograms(programs, this.#runner.facts, this.#start.language);
  }

  #say(text: BilingualText): string {
    return text[this.#start.language];
  }

  #enter(): Promise<void> {
    return this.#input(({ type }) => type === 'next').then(() => {});
  }

  /**
   * Resolves with the next input that `isWanted` accepts. Rejects if the part is repeated or the
   * lesson aborted.
   */
  #input(isWanted: (input: LessonUserInput) => boolean): Promise<LessonUserInput> {
    const { signal } = this.#start;
    return new Promise((resolve, reject) => {
      const settle = (run: () => void): void => {
        this.#take = null;
        signal.removeEventListener('abort', abort);
        run();
      };

      const abort = (): void => settle(() => reject(signal.reason));
      if (signal.aborted) return abort();

      signal.addEventListener('abort', abort, { once: true });
      this.#take = (input) => {
        if (input.type === 'repeat' && this.#book.shown?.repeats === true) {
          settle(() => reject(new RepeatPart()));
        } else if (isWanted(input)) {
          settle(() => resolve(input));
        }
      };
    });
  }

  #keep(): void {
    const { onProgress } = this.#start;
    onProgress({
      part: this.#part,
      step: this.#step,
      predictions: { ...this.#predictions },
      verdicts: { ...this.#verdicts },
      done: this.#isDone,
    });
  }
}

/**
 * A learner's predicted number counts as close if it is at most this many times as large or as
 * small as the measured one.
 */
const CLOSE = 1.5;

/**
 * Judges a learner's prediction. `none`: nothing was predicted. `other`: what happened was none of
 * the offered answers.
 */
function judgeLessonPrediction(
  { choice, value }: LessonActualOutcome,
  predicted: string | null,
): PredictionVerdict | 'none' {
  if (predicted === null) return 'none';
  if (value !== undefined) {
    const guessed = Number(predicted);
    if (guessed === value) return 'right';
    return guessed <= value * CLOSE && guessed >= value / CLOSE ? 'close' : 'wrong';
  }
  if (choice === null) return 'other';
  return predicted === choice ? 'right' : 'wrong';
}
