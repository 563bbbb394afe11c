/**
 * Keeps the verdicts of peers that refuse this node as a second copy. While one of them stands, the
 * node takes no part in the cluster. It keeps dialling, and the peer judges each attempt again.
 * Such a verdict is about a process, not a disk, so it is not stored, and ends when the peer stops
 * repeating it.
 */
import type { NodeId } from '../../../base/brand.ts';
import type { CancelTimer, Clock } from '../../../base/clock.ts';
import type { Halt } from '../../../protocol/status/halt.ts';

/** A link tries up to three addresses in turn, at most 1.5 s apart. */
const VERDICT_MS = 5_000;

export class Suspension {
  readonly #clock: Pick<Clock, 'inBackground'>;
  readonly #onChange: (reason: Halt | null) => void;
  readonly #verdicts = new Map<NodeId, { readonly reason: Halt; readonly cancel: CancelTimer }>();

  constructor(clock: Pick<Clock, 'inBackground'>, onChange: (reason: Halt | null) => void) {
    this.#clock = clock;
    this.#onChange = onChange;
  }

  /** The oldest verdict that stands; null if the node may take part. */
  get reason(): Halt | null {
    return this.#verdicts.values().next().value?.reason ?? null;
  }

  /** Takes a peer's newest verdict, or null if it has none against this node. */
  set(peer: NodeId, reason: Halt | null): void {
    const before = this.reason;
    this.#verdicts.get(peer)?.cancel();
    if (reason === null) {
      this.#verdicts.delete(peer);
    } else {
      this.#verdicts.set(peer, {
        reason,
        cancel: this.#clock.inBackground(VERDICT_MS, () => this.set(peer, null)),
      });
    }
    if (JSON.stringify(this.reason) !== JSON.stringify(before)) this.#onChange(this.reason);
  }

  stop(): void {
    for (const { cancel } of this.#verdicts.values()) cancel();
  }
}
