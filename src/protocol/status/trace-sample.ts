import type { NodeId } from '../../base/brand.ts';

const WINDOW_MS = 200;
const RECORDS_PER_WINDOW = 16;

/**
 * The sample of a node's trace is the first records with each peer in every window. Windows follow
 * the wall clock, so both ends of a link record the same stretch, and requests keep their replies.
 */
export class TraceSample {
  #window = 0;
  readonly #counts = new Map<NodeId, number>();

  /** Counts a message to or from `peer`, and returns whether it belongs to the sample. */
  take(peer: NodeId, time: number): boolean {
    const window = Math.floor(time / WINDOW_MS);
    if (window !== this.#window) this.#counts.clear();
    this.#window = window;
    this.#counts.set(peer, (this.#counts.get(peer) ?? 0) + 1);
    return this.hasTakenLast(peer);
  }

  hasTakenLast(peer: NodeId): boolean {
    return (this.#counts.get(peer) ?? 0) <= RECORDS_PER_WINDOW;
  }
}
