/** A sorted singly linked list: what a skip list is without its upper levels. */
export interface ListNode<T> {
  readonly key: string;
  readonly value: T;
  next: ListNode<T> | null;
}

export class LinkedList<T> {
  #first: ListNode<T> | null = null;

  load(sorted: readonly string[], value: T): void {
    this.#first = sorted.reduceRight<ListNode<T> | null>(
      (next, key) => ({ key, value, next }),
      null,
    );
  }

  seek(key: string): ListNode<T> | null {
    let link = this.#first;
    while (link !== null && link.key < key) link = link.next;
    return link;
  }

  insert(key: string, value: T): void {
    const before = this.#before(key);
    const next = before === null ? this.#first : before.next;
    if (next?.key === key) return;
    const link = { key, value, next };
    if (before === null) this.#first = link;
    else before.next = link;
  }

  delete(key: string): void {
    const before = this.#before(key);
    const found = before === null ? this.#first : before.next;
    if (found === null || found.key !== key) return;
    if (before === null) this.#first = found.next;
    else before.next = found.next;
  }

  #before(key: string): ListNode<T> | null {
    let before: ListNode<T> | null = null;
    for (let link = this.#first; link !== null && link.key < key; link = link.next) before = link;
    return before;
  }
}
