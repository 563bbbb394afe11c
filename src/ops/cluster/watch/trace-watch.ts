/** Collects the message trace of all running nodes, and subscribes again after a connection was lost. */
import type { NodeId } from '../../../base/brand.ts';
import { RpcError } from '../../../base/errors.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import type { TraceRecord } from '../../../store/replica/trace.ts';
import type { ClusterDriver, MessageFeed } from '../driver.ts';
import { MessageLog, type MessageTrace } from '../trace/message-log.ts';

const SUBSCRIBE_MS = 2_000;
const RETRY_MS = 1_000;
const REFUSALS: Readonly<Record<string, string>> = {
  FORBIDDEN: 'it needs the admin token',
  UNAUTHENTICATED: 'it needs the admin token',
  METHOD_NOT_FOUND: 'it needs release 0.3.0 or later',
};

interface Subscription {
  /** Whether the last request was for a detailed trace; null without a connection. */
  isDetailed: boolean | null;
  isPending: boolean;
  sentAt: number;
  /** Time of the newest record, by the node's clock. */
  newest: number;
}

export class TraceWatch implements MessageFeed {
  readonly #admin: Pick<ClusterClient, 'trace'>;
  readonly #cluster: Required<Pick<ClusterDriver, 'status' | 'onStatus'>>;
  readonly #onChange: () => void;
  readonly #log = new MessageLog();
  readonly #nodes = new Map<NodeId, Subscription>();
  readonly #unsubscribe: () => void;
  #isDetailed = false;
  #stopped = false;

  constructor(
    admin: Pick<ClusterClient, 'trace'>,
    cluster: Required<Pick<ClusterDriver, 'status' | 'onStatus'>>,
    onChange: () => void,
  ) {
    this.#admin = admin;
    this.#cluster = cluster;
    this.#onChange = onChange;
    // Running nodes report their status every second, which also drives the retries.
    this.#unsubscribe = cluster.onStatus(() => this.#follow());
    this.#follow();
  }

  read(): MessageTrace {
    return this.#log.trace;
  }

  setDetailed(isDetailed: boolean): void {
    if (isDetailed === this.#isDetailed) return;
    this.#isDetailed = isDetailed;
    this.#follow();
  }

  stop(): void {
    this.#stopped = true;
    this.#unsubscribe();
  }

  #follow(): void {
    for (const { id, state } of this.#stopped ? [] : this.#cluster.status().nodes) {
      const node = this.#nodes.get(id) ?? { isDetailed: null, isPending: false, sentAt: -RETRY_MS, newest: 0 };
      this.#nodes.set(id, node);
      const isDue = node.isDetailed === null ? performance.now() - node.sentAt >= RETRY_MS : node.isDetailed !== this.#isDetailed;
      if (state === 'up' && isDue && !node.isPending) void this.#subscribe(id, node);
    }
  }

  async #subscribe(id: NodeId, node: Subscription): Promise<void> {
    const isDetailed = this.#isDetailed;
    Object.assign(node, { isDetailed, isPending: true, sentAt: performance.now() });
    const onRecords = (records: readonly TraceRecord[], omitted: number): void => {
      if (this.#stopped) return;
      for (const record of records) this.#log.add(record);
      node.newest = Math.max(node.newest, records.at(-1)?.time ?? 0);
      this.#log.omit(omitted);
      this.#onChange();
    };
    const onEnd = (): void => {
      node.isDetailed = null;
    };
    const wanted = { isDetailed, after: node.newest };
    try {
      const buffered = await this.#admin.trace(id, wanted, { onRecords, onEnd }, { deadlineMs: SUBSCRIBE_MS, retry: false });
      this.#log.setProblem(id, null);
      onRecords(buffered, 0);
    } catch (error) {
      const refusal = error instanceof RpcError ? REFUSALS[error.kind] : undefined;
      if (refusal === undefined) onEnd();
      else this.#log.setProblem(id, refusal);
      onRecords([], 0);
    }
    node.isPending = false;
    if (node.isDetailed !== null) this.#follow();
  }
}
