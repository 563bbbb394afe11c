import {
  areInConflict,
  type CommittedLog,
  cutAfter,
  extend,
  type Lineage,
  lastIndexOf,
  merge,
} from './lineage.ts';

const termsAndNames = (lineage: Lineage): string =>
  lineage.map(([term, , , name]) => `${term} ${name}`).join();

/**
 * Keeps this node's lineage. The guard calls `follow` after each commit, before a snapshot can
 * compact the entries.
 */
export class LineageKeeper {
  readonly #onMilestone: () => void;
  #lineage: Lineage;
  #followedIndex = 0;
  /**
   * The lineage of a snapshot that is about to be installed. It becomes this node's own once the
   * log begins after it.
   */
  incoming: Lineage | undefined;

  /** `onMilestone` is called when the lineage has a new term or name, and should be saved. */
  constructor(stored: Lineage, onMilestone: () => void) {
    this.#lineage = stored;
    this.#onMilestone = onMilestone;
  }

  get current(): Lineage {
    return this.#lineage;
  }

  follow(log: CommittedLog): void {
    const { commitIndex } = log;
    if (commitIndex === this.#followedIndex) return;

    const [term, first = 0, last = 0, name = null] = this.#lineage.at(-1) ?? [];
    const continuesSpan = term === log.termAt(commitIndex) && this.#followedIndex > first;
    this.#followedIndex = commitIndex;
    if (continuesSpan) {
      this.#lineage = this.#lineage.with(-1, [term, first, Math.max(last, commitIndex), name]);
    } else {
      this.#replace(extend(this.#lineage, log));
    }

    const { incoming } = this;
    if (incoming === undefined || log.compactedIndex < lastIndexOf(incoming)) return;

    this.incoming = undefined;
    if (!areInConflict(this.#lineage, incoming)) this.#replace(merge(this.#lineage, incoming));
  }

  /**
   * Keeps the lineage of a snapshot up to `index` as `incoming`, if it has a term or name that is
   * new here.
   */
  expect(ofLeader: Lineage, index: number): void {
    const incoming = cutAfter(ofLeader, index);
    const isNew = termsAndNames(merge(this.#lineage, incoming)) !== termsAndNames(this.#lineage);
    if (isNew) this.incoming = incoming;
  }

  /**
   * Takes the part that this node cannot read in its own log from its leader, which may have sent
   * it as a snapshot.
   */
  inherit(ofLeader: Lineage, { compactedIndex, commitIndex }: CommittedLog): void {
    this.#replace(
      merge(this.#lineage, cutAfter(ofLeader, Math.min(compactedIndex + 1, commitIndex))),
    );
  }

  #replace(lineage: Lineage): void {
    const isMilestone = termsAndNames(lineage) !== termsAndNames(this.#lineage);
    this.#lineage = lineage;
    if (isMilestone) this.#onMilestone();
  }
}
