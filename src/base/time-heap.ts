/** A priority queue of timed items, earliest first: a binary heap. */

/** An item with a time. Of items with equal `at`, the one with the lower `order` comes first. */
export interface TimeOrderedHeapItem {
  readonly at: number;
  readonly order: number;
}

export class TimeHeap<Item extends TimeOrderedHeapItem = TimeOrderedHeapItem> {
  readonly #items: Item[] = [];

  get first(): Item | undefined {
    return this.#items[0];
  }

  push(added: Item): void {
    const items = this.#items;
    let index = items.length;
    while (index > 0) {
      const parentAt = (index - 1) >> 1;
      const parent = items[parentAt];
      if (parent === undefined || isBefore(parent, added)) break;
      items[index] = parent;
      index = parentAt;
    }
    items[index] = added;
  }

  pop(): void {
    const items = this.#items;
    const last = items.pop();
    if (last === undefined || items.length === 0) return;

    let index = 0;
    for (;;) {
      let childAt = 2 * index + 1;
      let child = items[childAt];
      const right = items[childAt + 1];
      if (child !== undefined && right !== undefined && isBefore(right, child)) {
        child = right;
        childAt += 1;
      }
      if (child === undefined || isBefore(last, child)) break;
      items[index] = child;
      index = childAt;
    }

    items[index] = last;
  }

  clear(): void {
    this.#items.length = 0;
  }
}

const isBefore = (a: TimeOrderedHeapItem, b: TimeOrderedHeapItem): boolean =>
  a.at < b.at || (a.at === b.at && a.order < b.order);
