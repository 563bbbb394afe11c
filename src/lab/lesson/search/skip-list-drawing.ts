/** A skip list drawn with its levels, and the comparisons of one search in it. */
import { createSeededRandom } from '../../../base/random.ts';
import { SkipList } from '../../../store/kv/skip-list.ts';
import { type DrawingSpan, type DrawingStyle, drawingSpan } from '../figure.ts';

export interface SearchComparison {
  readonly key: string;
  readonly level: number;
}

/** Keeps the drawing the same in every run. With this seed, a dozen keys have three levels. */
const SEED = 650;
const LETTERS = 4;
const WIDTH = LETTERS + 2;

export class SkipListDrawing {
  readonly #list: SkipList<object>;
  readonly #keys: readonly string[];
  #seen: SearchComparison[] = [];

  constructor(keys: readonly string[]) {
    this.#list = new SkipList(createSeededRandom(SEED), (key, level) =>
      this.#seen.push({ key, level }),
    );
    for (const key of keys) this.#list.set(key, {});
    this.#keys = [...this.#places()].map((index) => this.#list.keyAt(index));
  }

  get keys(): readonly string[] {
    return this.#keys;
  }

  get height(): number {
    return this.#list.height;
  }

  search(key: string): readonly SearchComparison[] {
    this.#seen = [];
    this.#list.find(key);
    return this.#seen;
  }

  /**
   * Top level first. The last comparison of `seen` is highlighted, and with `isOver` also `target`.
   */
  draw(
    seen: readonly SearchComparison[] = [],
    target: string | null = null,
    isOver = false,
  ): readonly (readonly DrawingSpan[])[] {
    const heights = new Map(
      [...this.#places()].map((index) => [this.#list.keyAt(index), this.#list.heightAt(index)]),
    );

    const levels = Array.from({ length: this.height }, (_, i) => this.height - 1 - i);
    return levels.map((level) => [
      drawingSpan(`L${level} `, 'head'),
      ...this.#keys.map((key) => {
        if ((heights.get(key) ?? 0) <= level) return drawingSpan('-'.repeat(WIDTH), 'dim');
        const mark = markOf({ key, level }, seen, target, isOver);
        const shown = nameOf(key);
        return drawingSpan(
          `>${shown}${(mark === 'here' ? '?' : '-').repeat(WIDTH - 1 - shown.length)}`,
          mark,
        );
      }),
      drawingSpan('>|', 'dim'),
    ]);
  }

  *#places(): Generator<number> {
    for (let index = this.#list.first; index !== 0; index = this.#list.next(index)) yield index;
  }
}

/**
 * Shortens a key for the drawing and replaces characters that are not ASCII, so that the drawing's
 * columns are aligned.
 */
function nameOf(key: string): string {
  return key.replace(/[^\x21-\x7e]/gu, '?').slice(0, LETTERS);
}

function markOf(
  at: SearchComparison,
  seen: readonly SearchComparison[],
  target: string | null,
  isOver: boolean,
): DrawingStyle {
  if (isOver && at.key === target && at.level === 0) return 'found';
  const last = seen.at(-1);
  if (!isOver && last?.key === at.key && last.level === at.level) return 'here';
  const wasSeen = seen.some(({ key, level }) => key === at.key && level === at.level);
  return wasSeen && target !== null && at.key < target ? 'path' : 'plain';
}
