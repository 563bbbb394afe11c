import { type CommittedLog, cutAfter, extend, type Lineage, merge } from './lineage.ts';

const termsAndNames = (lineage: Lineage): string => lineage.map(([term, , , name]) => `${term} ${name}`).join();

/** Keeps this node's lineage. The guard calls `follow` after each commit, before a snapshot can compact the entries. */
export class LineageKeeper {
  readonly #onMilestone: () => void;
  #lineage: Lineage;
  #followedIndex = 0;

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
    if (continuesSpan) this.#lineage = this.#lineage.with(-1, [term, first, Math.max(last, commitIndex), name]);
    else this.#replace(extend(this.#lineage, log));
  }

  /** Takes the part that this node cannot read in its own log from its leader, which may have sent it as a snapshot. */
  inherit(ofLeader: Lineage, { compactedIndex, commitIndex }: CommittedLog): void {
    this.#replace(merge(this.#lineage, cutAfter(ofLeader, Math.min(compactedIndex + 1, commitIndex))));
  }

  #replace(lineage: Lineage): void {
    const isMilestone = termsAndNames(lineage) !== termsAndNames(this.#lineage);
    this.#lineage = lineage;
    if (isMilestone) this.#onMilestone();
  }
}
