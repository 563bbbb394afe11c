/**
 * Collects the message trace of all running nodes, and subscribes again after a connection was
 * lost.
 */
import type { NodeId } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type { ClusterDriver, MessageFeed } from '../../cluster/driver.ts';
import { MessageLog, type MessageTrace } from '../../cluster/trace/message-log.ts';
import {
  splitBatch,
  type TraceBatch,
  type TraceRefusal,
  type TraceTap,
} from '../../cluster/trace/trace-tap.ts';
import type { TraceRecord } from '../../protocol/status/trace.ts';
import { TraceSample } from '../../protocol/status/trace-sample.ts';

const SUBSCRIBE_MS = 2_000;
const RETRY_MS = 1_000;
const REFUSALS: Readonly<Record<string, TraceRefusal>> = {
  FORBIDDEN: 'no-admin-token',
  UNAUTHENTICATED: 'no-admin-token',
};
const REFUSAL_TEXTS: Readonly<Record<TraceRefusal, string>> = {
  'no-admin-token': 'it needs the admin token',
};

interface Subscription {
  /** Whether the last request was for a detailed trace; null without a connection. */
  isDetailed: boolean | null;
  pendingRequests: number;
  sentAt: number;
  /** Time of the newest record, by the node's clock. */
  newest: number;
  readonly sample: TraceSample;
  tap: TraceTap | null;
  /** Whether there was a tap since the last connection was lost. */
  wasTapped: boolean;
  /**
   * Whether details were last requested only for a tap. In the log, they would lack their other
   * ends.
   */
  isTapOnly: boolean;
  refusal: TraceRefusal | null;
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

  /**
   * Each tap subscribes again, since the node then leaves nothing out for a while. Returns a
   * function that ends the tap.
   */
  tap(id: NodeId, tap: TraceTap): () => void {
    const node = this.#subscriptionOf(id);
    if (node.refusal !== null) {
      tap.onFailure(node.refusal);
      return () => {};
    }

    node.tap = tap;
    const answered = this.#subscribe(id, node);
    if (!node.wasTapped) tap.onFirstRequest?.(answered);
    node.wasTapped = true;
    return () => {
      if (node.tap === tap) node.tap = null;
      this.#follow();
    };
  }

  stop(): void {
    this.#stopped = true;
    this.#unsubscribe();
  }

  #follow(): void {
    for (const { id, state } of this.#stopped ? [] : this.#cluster.status().nodes) {
      const node = this.#subscriptionOf(id);
      const isDue =
        node.isDetailed === null
          ? performance.now() - node.sentAt >= RETRY_MS
          : node.isDetailed !== this.#wantsDetails(node);
      if (state === 'up' && isDue && node.pendingRequests === 0) void this.#subscribe(id, node);
    }
  }

  #wantsDetails({ tap }: Subscription): boolean {
    return this.#isDetailed || tap !== null;
  }

  #subscriptionOf(id: NodeId): Subscription {
    const node = this.#nodes.get(id) ?? {
      isDetailed: null,
      pendingRequests: 0,
      sentAt: -RETRY_MS,
      newest: 0,
      sample: new TraceSample(),
      tap: null,
      wasTapped: false,
      isTapOnly: false,
      refusal: null,
    };

    this.#nodes.set(id, node);
    return node;
  }

  async #subscribe(id: NodeId, node: Subscription): Promise<void> {
    const isDetailed = this.#wantsDetails(node);
    node.isDetailed = isDetailed;
    node.pendingRequests += 1;
    node.sentAt = performance.now();
    if (isDetailed) node.isTapOnly = !this.#isDetailed;
    const onRecords = (
      records: readonly TraceRecord[],
      omitted: number,
      isComplete?: boolean,
    ): void => {
      const { sampled, tapped } = splitBatch({ records, omitted, isComplete }, node.sample);
      this.#addToLog(node, sampled);
      node.tap?.onRecords(tapped);
    };

    const fail = (): void => {
      node.isDetailed = null;
      node.tap?.onFailure('disconnected');
    };

    const onEnd = (): void => {
      node.wasTapped = false;
      fail();
    };

    const wanted = { isDetailed, after: node.newest };
    // A tap cannot wait for the next status, which drives the other retries.
    const options = { deadlineMs: SUBSCRIBE_MS, retry: node.tap !== null };
    try {
      const records = await this.#admin.trace(id, wanted, { onRecords, onEnd }, options);
      this.#setRefusal(id, node, null);
      this.#addToLog(node, { records, omitted: 0 });
    } catch (error) {
      const refusal = error instanceof RpcError ? REFUSALS[error.kind] : undefined;
      const mayAnotherSucceed = node.pendingRequests > 1;
      if (refusal !== undefined) this.#setRefusal(id, node, refusal);
      else if (!mayAnotherSucceed) fail();
    }

    node.pendingRequests -= 1;
    if (node.isDetailed !== null) this.#follow();
  }

  #setRefusal(id: NodeId, node: Subscription, refusal: TraceRefusal | null): void {
    if (refusal === node.refusal || this.#stopped) return;
    node.refusal = refusal;
    this.#log.setProblem(id, refusal && REFUSAL_TEXTS[refusal]);
    this.#onChange();
    if (refusal !== null) node.tap?.onFailure(refusal);
  }

  #addToLog(node: Subscription, batch: TraceBatch): void {
    const logsAll = this.#isDetailed || !node.isTapOnly;
    const records = logsAll ? batch.records : batch.records.filter(({ isElection }) => isElection);
    const omitted = logsAll ? batch.omitted : 0;
    if (this.#stopped || records.length + omitted === 0) return;
    for (const record of records) this.#log.add(record);
    node.newest = Math.max(node.newest, records.at(-1)?.time ?? 0);
    this.#log.omit(omitted);
    this.#onChange();
  }
}
