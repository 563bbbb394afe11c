import type { CancelTimer, Clock } from '../../../base/clock.ts';
import type { RaftMessage } from '../../../protocol/raft/messages.ts';

/** A link of 1 Mbit/s carries this much in a quarter of a second. */
const LARGE_UNITS = 32 * 1_024;
/**
 * How much longer than two idle round trips a message may wait. It is well below an election
 * timeout.
 */
const MAX_WAIT_MS = 150;

export interface OutdatedBacklogOptions {
  readonly clock: Pick<Clock, 'inBackground'>;
  /** Sends a ping with this text, after everything that was written to the connection. */
  readonly ping: (text: string) => void;
  /** Called with the newest message that is still waiting. */
  readonly onBlocked: (message: RaftMessage) => void;
}

/**
 * Notices when a former leader's votes and replies wait behind the entries or snapshot pieces of
 * its past term. Those bytes cannot be taken back from the operating system, so only a new
 * connection gets past them.
 *
 * `PeerSocket` calls `sent` after each message. The first one of a later term is followed by a
 * ping, whose pong shows that the connection is clear.
 */
export class OutdatedBacklog {
  readonly #options: OutdatedBacklogOptions;
  /** The last term in which this node has sent data on the connection, and how much. */
  #term = 0;
  #units = 0;
  #idleRoundTripMs: number | null = null;
  #probe: { readonly text: string; readonly cancel: CancelTimer; message: RaftMessage } | null =
    null;

  constructor(options: OutdatedBacklogOptions) {
    this.#options = options;
  }

  sent(message: RaftMessage): void {
    const units = dataUnitsOf(message);
    if (units !== null) {
      this.stop();
      this.#units = (message.term === this.#term ? this.#units : 0) + units;
      this.#term = message.term;
    } else if (message.term > this.#term) {
      if (this.#probe !== null) this.#probe.message = message;
      else if (this.#units >= LARGE_UNITS) this.#startProbe(message);
    }
  }

  onRoundTrip(ms: number): void {
    this.#idleRoundTripMs = Math.min(ms, this.#idleRoundTripMs ?? ms);
  }

  onPong(text: string): void {
    if (text === this.#probe?.text) this.stop();
  }

  stop(): void {
    this.#probe?.cancel();
    this.#probe = null;
  }

  #startProbe(message: RaftMessage): void {
    const { clock, onBlocked, ping } = this.#options;
    const cancel = clock.inBackground(MAX_WAIT_MS + 2 * (this.#idleRoundTripMs ?? 0), () =>
      onBlocked(probe.message),
    );
    const probe = { text: `after term ${this.#term}`, cancel, message };
    this.#probe = probe;
    this.#units = 0;
    ping(probe.text);
  }
}

/** Null for a message that does not replicate a leader's log. */
function dataUnitsOf(message: RaftMessage): number | null {
  if (message.type === 'install-snapshot') return message.data.length;
  return message.type === 'append-request'
    ? message.entries.reduce((sum, { data }) => sum + data.length, 0)
    : null;
}
