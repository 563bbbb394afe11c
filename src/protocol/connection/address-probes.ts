import type { NodeId } from '../../base/brand.ts';
import type { ConnectFailureCause } from '../../base/errors.ts';
import type { AddressAnswer } from '../status/status.ts';

/** While an address keeps failing in the same way, it is probed again after this long. */
const REPEAT_MS = 10_000;

/**
 * Either end may give up first on a stalled handshake. These failures then alternate, so an answer
 * stays until the next one.
 */
const isGivenUp = (cause: ConnectFailureCause): boolean => cause === 'silent' || cause === 'reset';

interface Probe {
  readonly failure: string;
  readonly cause: ConnectFailureCause;
  readonly startedAt: number;
  /** Null once the probe has ended. */
  running: Promise<void> | null;
  answer: AddressAnswer | undefined;
}

/**
 * Remembers what answers at the addresses of the nodes to which connections fail. The owner calls
 * `noteFailure` after each failed attempt, which may start a probe. An answer holds only for the
 * failure that led to it.
 */
export class AddressProbes {
  readonly #onAnswer: (node: NodeId) => void;
  readonly #probes = new Map<NodeId, Probe>();
  readonly #stopped = new AbortController();

  constructor(onAnswer: (node: NodeId) => void) {
    this.#onAnswer = onAnswer;
  }

  noteFailure(node: NodeId, url: string, failure: string, cause: ConnectFailureCause): void {
    const { signal } = this.#stopped;
    if (signal.aborted || cause === 'not-listening' || cause === 'no-such-host') return;

    const known = this.#probes.get(node);
    if (
      known?.running ||
      (known?.failure === failure && performance.now() - known.startedAt < REPEAT_MS)
    ) {
      return;
    }

    const isSame =
      known !== undefined && (known.failure === failure || [known.cause, cause].every(isGivenUp));

    const probe: Probe = {
      failure,
      cause,
      startedAt: performance.now(),
      running: null,
      answer: isSame ? known.answer : undefined,
    };

    this.#probes.set(node, probe);
    probe.running = import('./probe-address.ts')
      .then(({ probeAddress }) => probeAddress(url, signal))
      .catch(() => null)
      .then((answer) => {
        probe.running = null;
        probe.answer = answer ?? undefined;
        this.#onAnswer(node);
      });
  }

  answerOf(node: NodeId, failure: string): AddressAnswer | undefined {
    const probe = this.#probes.get(node);
    return probe?.failure === failure ? probe.answer : undefined;
  }

  /** Resolves when the running probes have ended, as far as they are for a failure that matches. */
  async settle(matches: (cause: ConnectFailureCause) => boolean = () => true): Promise<void> {
    await Promise.all(
      [...this.#probes.values()]
        .filter(({ cause }) => matches(cause))
        .map(({ running }) => running),
    );
  }

  stop(): void {
    this.#stopped.abort();
  }
}
