import { sortKeys } from '../../protocol/keys/key-order.ts';

const BLOCK_KEYS = 512;

interface Block {
  readonly keys: string[];
  readonly revisions: number[];
  sorted: readonly string[] | null;
}

/**
 * Keys in the order of the revisions that created them, or that deleted them. A write only appends.
 * A block is sorted when it is first read, and all later reads search it.
 */
export class KeyLog {
  #blocks: Block[] = [];

  add(key: string, revision: number): void {
    const last = this.#blocks.at(-1);
    if (last === undefined || last.keys.length === BLOCK_KEYS) {
      this.#blocks.push({ keys: [key], revisions: [revision], sorted: null });
      return;
    }
    last.keys.push(key);
    last.revisions.push(revision);
    last.sorted = null;
  }

  /** Takes over the keys of a log whose revisions are all lower. */
  prepend(earlier: KeyLog): void {
    this.#blocks = [...earlier.#blocks, ...this.#blocks];
  }

  /** Drops the blocks that have no key after `revision`. */
  compact(revision: number): void {
    while ((this.#blocks[0]?.revisions.at(-1) ?? Number.POSITIVE_INFINITY) <= revision) {
      this.#blocks.shift();
    }
  }

  /** The keys after `revision`, as sorted runs. A key occurs as often as it was added. */
  since(revision: number): readonly (readonly string[])[] {
    const first =
      this.#blocks.findLastIndex(({ revisions }) => (revisions.at(-1) ?? 0) <= revision) + 1;
    return this.#blocks.slice(first).map((block) => {
      const from = block.revisions.findIndex((each) => each > revision);
      if (from > 0) return sortKeys(block.keys.slice(from));
      block.sorted ??= sortKeys(block.keys);
      return block.sorted;
    });
  }
}
