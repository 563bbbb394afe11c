/** A read-only cluster driver for a recorded moment: users can inspect the cluster and get explanations, but change nothing. */

import type { KvClient } from '../../../client/kv-client.ts';
import type { LogRow } from '../../../store/replica/status.ts';
import type { ClusterActionResult, ClusterDriver, ClusterEvent, ClusterStatus, DriverCapability } from '../driver.ts';
import { NO_CHANGE, pastClient } from './past-keys.ts';

const NO_KEYS = 'A recording has no keys or values. Read them from a running cluster.';

export class RecordedClusterDriver implements ClusterDriver {
  readonly capabilities: ReadonlySet<DriverCapability> = new Set();
  readonly ownsNodes = false;
  readonly kv: KvClient;
  readonly #status: ClusterStatus;
  readonly #events: readonly ClusterEvent[];

  /** `reads` serves keys as of the recorded moment. By default it rejects, since a recording holds no keys. */
  constructor(status: ClusterStatus, events: readonly ClusterEvent[], reads: KvClient = pastClient(NO_KEYS)) {
    this.#status = status;
    this.#events = events;
    this.kv = reads;
  }

  status(): ClusterStatus {
    return this.#status;
  }

  onEvent(listener: (event: ClusterEvent) => void): () => void {
    for (const event of this.#events) listener(event);
    return () => {};
  }

  onStatus(): () => void {
    return () => {};
  }

  checks(): null {
    return null;
  }

  onChecks(): () => void {
    return () => {};
  }

  noteAcknowledged(): void {}

  async refresh(): Promise<void> {}

  async logRows(): Promise<readonly LogRow[]> {
    return [];
  }

  async act(): Promise<ClusterActionResult> {
    throw new Error(NO_CHANGE);
  }

  detach(): void {}

  async close(): Promise<void> {}
}
