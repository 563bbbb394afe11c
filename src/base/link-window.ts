/**
 * Estimates how many bytes in flight keep a link busy: what the receiver takes in during the
 * shortest round trip, and a little more to find out whether it could take more. On a narrow link
 * or at a slow receiver, that surplus only waits in a queue. The round trips then get longer, and
 * the window stops growing.
 *
 * The sender reports each message and each acknowledgement by its position, which is a log index or
 * the offset of its end.
 */

/**
 * The best rate is remembered for at least this many round trips, as in BBR, so that one pause does
 * not close the window.
 */
const PERIOD_ROUND_TRIPS = 4;

export class LinkWindow {
  #unanswered: {
    readonly position: number;
    readonly sentAt: number;
    readonly inflightBytes: number;
  }[] = [];
  #highestPosition = 0;
  #shortestMs = Number.POSITIVE_INFINITY;
  /** The most bytes per millisecond in this period and in the one before. */
  #best = { current: 0, previous: 0, endsAt: 0 };

  /**
   * The window whose surplus waits for `queueShare` of a round trip, or `maxQueueMs` if that is
   * less. 0 before any answer.
   */
  bytes(queueShare: number, maxQueueMs: number): number {
    const bytesPerMs = Math.max(this.#best.current, this.#best.previous);
    if (bytesPerMs === 0) return 0;
    return bytesPerMs * (this.#shortestMs + Math.min(queueShare * this.#shortestMs, maxQueueMs));
  }

  /**
   * `inflightBytes` includes this message. A repeated one is not timed, since the answer may be to
   * either copy (RFC 6298 §3).
   */
  onSent(now: number, position: number, inflightBytes: number): void {
    if (position <= this.#highestPosition) return;
    this.#highestPosition = position;
    this.#unanswered.push({ position, sentAt: now, inflightBytes });
  }

  onAcknowledged(now: number, position: number): void {
    const at = this.#unanswered.findLastIndex((message) => message.position <= position);
    const newest = at < 0 ? undefined : this.#unanswered.splice(0, at + 1).at(-1);
    if (newest === undefined) return;

    const roundTripMs = now - newest.sentAt;
    this.#shortestMs = Math.min(this.#shortestMs, roundTripMs);
    if (now >= this.#best.endsAt) {
      this.#best = {
        current: 0,
        previous: this.#best.current,
        endsAt: now + PERIOD_ROUND_TRIPS * roundTripMs,
      };
    }

    this.#best.current = Math.max(
      this.#best.current,
      newest.inflightBytes / Math.max(1, roundTripMs),
    );
  }

  /** Called when the messages in flight may be lost. The link may have changed too. */
  onLost(): void {
    this.#unanswered = [];
    this.#shortestMs = Number.POSITIVE_INFINITY;
    this.#best = { current: 0, previous: 0, endsAt: 0 };
  }
}
