/** Subscribes to one node's events, and again after its connection was lost. */
import type { NodeId } from '../../base/brand.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import { isOtherCluster } from '../../client/connection/cluster-pin.ts';
import type { NodeEvent, NodeEventTopic } from '../../protocol/status/status.ts';

const TOPICS: readonly NodeEventTopic[] = ['raft', 'status', 'fault', 'lease'];
const FIRST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 1_000;
const SUBSCRIBE_MS = 2_000;
/** Nodes send their status every second. */
const LATE_MS = 2_500;

export interface NodeWatchOptions {
  readonly client: ClusterClient;
  readonly node: NodeId;
  readonly onEvent: (event: NodeEvent) => void;
  readonly onConnected: (connected: boolean) => void;
  readonly onFailure: (error: unknown) => void;
  readonly onLate: () => void;
  /** Called after each attempt that finds a node of another cluster at the address. */
  readonly onOtherCluster: () => void;
}

export class NodeWatch {
  readonly #options: NodeWatchOptions;
  #timer: NodeJS.Timeout | null = null;
  #lateTimer: NodeJS.Timeout | null = null;
  #heardAt = 0;
  #pauseMs = FIRST_PAUSE_MS;
  #connecting = false;
  #connected = false;
  #lost = false;
  #stopped = false;
  /**
   * A new subscription repeats earlier events. Time is compared too, since sequence numbers restart
   * with a process. The events of leases have their own numbers.
   */
  readonly #newest = { lease: { time: 0, seq: 0 }, other: { time: 0, seq: 0 } };

  constructor(options: NodeWatchOptions) {
    this.#options = options;
    void this.#connect();
  }

  get connected(): boolean {
    return this.#connected;
  }

  /**
   * Reconnects to the node immediately instead of after the pause between attempts, since its
   * process has probably started.
   */
  retryNow(): void {
    this.#pauseMs = FIRST_PAUSE_MS;
    if (this.#timer === null) return;
    clearTimeout(this.#timer);
    this.#timer = null;
    void this.#connect();
  }

  stop(): void {
    this.#stopped = true;
    if (this.#lateTimer !== null) clearTimeout(this.#lateTimer);
    if (this.#timer !== null) clearTimeout(this.#timer);
  }

  async #connect(): Promise<void> {
    if (this.#stopped || this.#connecting || this.#connected) return;
    this.#connecting = true;
    this.#lost = false;
    try {
      await this.#subscribe();
      this.#connecting = false;
      // The connection to the node may have closed before the response to the subscription was
      // processed. It is then opened again later.
      if (this.#lost) return this.#retryLater();
      this.#pauseMs = FIRST_PAUSE_MS;
      this.#connected = true;
      this.#options.onConnected(true);
    } catch (error) {
      if (isOtherCluster(error)) this.#options.onOtherCluster();
      if (!this.#stopped) this.#options.onFailure(error);
      this.#connecting = false;
      this.#retryLater();
    }
  }

  #subscribe(): Promise<void> {
    const { client, node } = this.#options;
    return client.subscribe(
      node,
      TOPICS,
      { onEvent: (event) => this.#onEvent(event), onEnd: () => this.#onEnd() },
      { deadlineMs: SUBSCRIBE_MS, retry: false },
    );
  }

  #onEvent(event: NodeEvent): void {
    if (this.#stopped) return;
    this.#heardAt = performance.now();
    // If this program was the one that stalled, the node's events are read before the check.
    this.#lateTimer ??= setTimeout(() => setImmediate(() => this.#checkLate()), LATE_MS).unref();
    this.#lateTimer.refresh();
    if (event.topic !== 'status') {
      const series = event.topic === 'lease' ? 'lease' : 'other';
      const newest = this.#newest[series];
      if (event.time <= newest.time && event.seq <= newest.seq) return;
      this.#newest[series] = { time: event.time, seq: event.seq };
    }
    this.#options.onEvent(event);
  }

  #checkLate(): void {
    if (!this.#stopped && this.#connected && performance.now() - this.#heardAt > LATE_MS / 2) {
      this.#options.onLate();
    }
  }

  #onEnd(): void {
    this.#lost = true;
    if (this.#stopped) return;
    const wasConnected = this.#connected;
    this.#connected = false;
    if (wasConnected) this.#options.onConnected(false);
    this.#retryLater();
  }

  #retryLater(): void {
    if (this.#stopped || this.#timer !== null) return;
    this.#timer = setTimeout(() => {
      this.#timer = null;
      void this.#connect();
    }, this.#pauseMs);
    this.#pauseMs = Math.min(2 * this.#pauseMs, LONGEST_PAUSE_MS);
  }
}
