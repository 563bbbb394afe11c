import type { Clock } from '../../base/clock.ts';
import type { RpcError } from '../../base/errors.ts';
import { type ClientDeadline, TIMED_OUT } from '../waiting/deadline.ts';

/**
 * An election takes less than this. In a longer outage, surveys are spaced by a sixteenth of its
 * length, up to the next value.
 */
const LONG_OUTAGE_MS = 1_200;
const LONGEST_GAP_MS = 600;
/**
 * A single call pauses at least this long anyway. Many waiting calls would each start a survey
 * after their own pause.
 */
const ELECTION_GAP_MS = 40;
/**
 * A node that has promised news may be cut off from the next leader, so the client still asks all
 * nodes this often.
 */
const PROMISED_GAP_MS = 500;

/**
 * Spaces a client's surveys for the leader. Clients would otherwise load the nodes most while these
 * recover.
 *
 * `LeaderFinder` reports when each survey begins and ends, and starts the next one only when
 * `gapMs` has run out. Meanwhile, calls wait in `rest`. The gap is long while a node has promised
 * to report the next leader, and that report ends it at once. Without such a promise, the gap
 * begins short and grows with the outage.
 */
export class SurveyPace {
  readonly #clock: Clock;
  readonly #resting = new Set<(refusal?: RpcError) => void>();
  /**
   * When the first survey began after which the leader has answered no call; null if there is none.
   */
  #searchingSince: number | null = null;
  /** When the last survey ended; null while one runs. */
  #surveyedAt: number | null = null;
  #isNewsPromised = false;
  /** Whether a node has reported a leader since the last survey began. */
  #hasNews = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** How long the next survey must wait. */
  get gapMs(): number {
    if (this.#searchingSince === null || this.#surveyedAt === null || this.#hasNews) return 0;
    const outageMs = this.#surveyedAt - this.#searchingSince;
    const pollMs =
      outageMs < LONG_OUTAGE_MS
        ? Math.min(outageMs / 4, ELECTION_GAP_MS)
        : Math.min(outageMs / 16, LONGEST_GAP_MS);
    return (
      this.#surveyedAt +
      Math.max(pollMs, this.#isNewsPromised ? PROMISED_GAP_MS : 0) -
      this.#clock.now()
    );
  }

  /**
   * Waits until the next survey is due, and for at least `leastMs`. News and `wakeAll` end the wait
   * early.
   */
  async rest(deadline: ClientDeadline, leastMs: number): Promise<RpcError | undefined> {
    if (this.#hasNews) return undefined;
    const { promise, resolve } = Promise.withResolvers<RpcError | undefined>();
    this.#resting.add(resolve);
    const ended = await deadline.within(promise, Math.max(leastMs, this.gapMs));
    this.#resting.delete(resolve);
    return ended === TIMED_OUT ? undefined : ended;
  }

  /** Each waiting `rest` resolves with `refusal`. */
  wakeAll(refusal?: RpcError): void {
    for (const wake of this.#resting) wake(refusal);
  }

  onSurveyBegun(): void {
    this.#searchingSince ??= this.#clock.now();
    this.#surveyedAt = null;
    this.#hasNews = false;
  }

  onSurveyEnded(isNewsPromised: boolean): void {
    this.#surveyedAt = this.#clock.now();
    this.#isNewsPromised = isNewsPromised;
  }

  onNews(): void {
    this.#hasNews = true;
    this.wakeAll();
  }

  onPromiseLost(): void {
    if (!this.#isNewsPromised) return;
    this.#isNewsPromised = false;
    this.wakeAll();
  }

  /** Called when the leader has answered a call, which ends the outage. */
  onAnswer(): void {
    this.#searchingSince = null;
  }
}
