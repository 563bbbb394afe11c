/**
 * The pages that a running lesson has shown. The newest can still change; the earlier ones can be
 * read again.
 */
import type { LessonPage, LessonUserInput } from './shown.ts';

/** When a learner repeats parts of the lesson, the oldest pages are dropped. */
const MAX_PAGES = 200;

export class LessonPageHistory {
  readonly #onShown: (shown: LessonPage) => void;
  readonly #pages: LessonPage[] = [];
  /**
   * Index of the earlier lesson page that the learner reads again; null if the newest page is
   * shown.
   */
  #viewedIndex: number | null = null;
  #count = 0;

  constructor(onShown: (shown: LessonPage) => void) {
    this.#onShown = onShown;
  }

  get shown(): LessonPage | null {
    if (this.#viewedIndex === null) return this.#pages.at(-1) ?? null;
    const page = this.#pages[this.#viewedIndex];
    return page === undefined ? null : { ...page, past: true, repeats: false };
  }

  turn(page: Omit<LessonPage, 'page'>): void {
    this.#count += 1;
    this.#pages.push({ ...page, page: this.#count });
    if (this.#pages.length > MAX_PAGES) this.#pages.shift();
    this.#viewedIndex = null;
    this.#notify();
  }

  write(change: Partial<LessonPage>): void {
    const last = this.#pages.at(-1);
    if (last === undefined) return;
    this.#pages[this.#pages.length - 1] = { ...last, ...change };
    if (this.#viewedIndex === null) this.#notify();
  }

  /**
   * Handles a learner's input that turns to a page shown before. Returns false if the input is
   * meant for the newest page.
   */
  turnBack({ type }: LessonUserInput): boolean {
    const last = this.#pages.length - 1;
    if (type === 'back') {
      this.#viewedIndex = Math.max(0, (this.#viewedIndex ?? last) - 1);
    } else if (this.#viewedIndex !== null) {
      if (type === 'next') {
        this.#viewedIndex = this.#viewedIndex + 1 >= last ? null : this.#viewedIndex + 1;
      }
    } else {
      return false;
    }

    this.#notify();
    return true;
  }

  #notify(): void {
    const { shown } = this;
    if (shown !== null) this.#onShown(shown);
  }
}
