/**
 * Generates a benchmark load: many clients that each wait for a response before the next request,
 * or a fixed request rate.
 */

import { setMaxListeners } from 'node:events';
import { RpcError } from '../../base/errors.ts';
import { pause } from '../../base/wait.ts';
import type {
  CallOptions,
  LeaderOrAnyNodeReadRouting,
  ReadOptions,
  WriteOptions,
} from '../../client/kv-client.ts';
import type { TransactionRequest } from '../../client/transaction.ts';
import type { BENCH_MIXES } from '../../commands/programs/lab.ts';
import { type BenchmarkMeasurements, BenchmarkRecorder } from './benchmark-recorder.ts';
import { createClosedLoopPacer, createOpenLoopPacer } from './pace.ts';

/**
 * Kinds of benchmark load. `lease` reads under a leader lease; `keep-alive` renews leases of keys.
 */
export type BenchmarkOperationMix = (typeof BENCH_MIXES)[number];

export interface BenchmarkTarget {
  put(key: string, value: string | Uint8Array, options?: WriteOptions): Promise<unknown>;
  get(key: string, options?: ReadOptions): Promise<unknown>;
  range(
    query: { readonly start: string; readonly limit: number },
    options?: ReadOptions,
  ): Promise<unknown>;
  /** Runs a transaction. Called only by the benchmark load `txn`. */
  transaction?(request: TransactionRequest, options?: WriteOptions): Promise<unknown>;
  grantLease?(ttlMs: number, options?: CallOptions): Promise<{ readonly id: number }>;
  keepLeasesAlive?(ids: readonly number[], options?: CallOptions): Promise<unknown>;
}

export interface BenchmarkOptions {
  readonly clients: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly mix: BenchmarkOperationMix;
  /**
   * Operations started per second. Null: each client starts its next operation when its last one
   * has ended.
   */
  readonly rate: number | null;
  readonly valueBytes: number;
  readonly keys: number;
  readonly readFrom?: LeaderOrAnyNodeReadRouting;
  readonly signal: AbortSignal;
}

export interface BenchmarkCallbacks {
  progress?(elapsedMs: number, operations: number): void;
  /**
   * Called when the measured period begins or ends, with the number of successes so far. The load
   * continues.
   */
  measured?(phase: 'begin' | 'end', completed: number): Promise<void>;
}

const PREFIX = 'bench:';
const RANGE_ROWS = 100;
const DEADLINE_MS = 10_000;
const FILL_WORKERS = 64;
const LEASE_TTL_MS = 60_000;

export type BenchmarkOperation = (kv: BenchmarkTarget) => Promise<unknown>;

export async function prefillBenchmarkKeys(
  kv: BenchmarkTarget,
  options: BenchmarkOptions,
  onProgress: (done: number) => void,
): Promise<void> {
  const value = 'x'.repeat(options.valueBytes);
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < options.keys && !options.signal.aborted) {
      next += 1;
      await kv.put(keyOf(next - 1), value, { deadlineMs: DEADLINE_MS, signal: options.signal });
      onProgress(next);
    }
  };
  await Promise.all(Array.from({ length: FILL_WORKERS }, worker));
}

export async function runBenchmarkLoad(
  kvs: readonly BenchmarkTarget[],
  options: BenchmarkOptions,
  watcher: BenchmarkCallbacks = {},
  run = createOperation(options),
): Promise<BenchmarkMeasurements> {
  const { clients, rate, seconds, warmUpSeconds } = options;
  const refused = new AbortController();
  const signal = AbortSignal.any([options.signal, refused.signal]);

  // Each waiting client listens to it.
  setMaxListeners(0, signal);
  const startsAt = performance.now();
  const measureFrom = startsAt + warmUpSeconds * 1_000;
  const endsAt = measureFrom + seconds * 1_000;
  const tally = new BenchmarkRecorder(measureFrom, endsAt);
  const pace =
    rate === null ? createClosedLoopPacer(endsAt) : createOpenLoopPacer(rate, startsAt, endsAt);
  const client = async (kv: BenchmarkTarget): Promise<void> => {
    while (!signal.aborted) {
      const freeAt = performance.now();
      const due = pace.next(freeAt);
      if (due === null) return;
      // A benchmark operation that is already due starts without an await, which would add to its
      // measured latency.
      if (due > freeAt) await pause(due - performance.now(), signal);
      if (signal.aborted) return;
      tally.sent(due, Math.max(due, freeAt), performance.now());
      // The latency of a benchmark operation counts from when it was due, not from when it was
      // sent. A stall thus also counts for the operations it delayed.
      try {
        await run(kv);
        tally.succeeded(due, performance.now());
      } catch (error) {
        if (error instanceof RpcError && error.data.reason === 'limited-token') {
          refused.abort(error);
        }
        if (!signal.aborted) tally.failed(due, performance.now(), error);
      }
      watcher.progress?.(performance.now() - startsAt, tally.operations);
    }
  };

  const watching = watchMeasured(watcher, measureFrom, endsAt, signal, () => tally.completed);
  await Promise.all([
    watching,
    ...Array.from({ length: clients }, (_, i) => client(kvs[i % kvs.length] ?? noClient())),
  ]);

  refused.signal.throwIfAborted();
  const now = performance.now();
  if (!signal.aborted) {
    for (const { due, times } of pace.leftOver()) tally.wasNeverSent(due, now, times);
  }

  return tally.result(now);
}

async function watchMeasured(
  watcher: BenchmarkCallbacks,
  measureFrom: number,
  endsAt: number,
  signal: AbortSignal,
  completed: () => number,
): Promise<void> {
  await pause(measureFrom - performance.now(), signal);
  await watcher.measured?.('begin', completed());
  await pause(endsAt - performance.now(), signal);
  await watcher.measured?.('end', completed());
}

function createOperation(options: BenchmarkOptions): BenchmarkOperation {
  const { mix, keys, readFrom = 'leader', valueBytes, signal } = options;
  const value = 'x'.repeat(valueBytes);
  const calls = { deadlineMs: DEADLINE_MS, signal };
  const anyKey = (): string => keyOf(Math.floor(Math.random() * keys));

  // The clients of a benchmark are independent, although they share connections.
  const writes = { ...calls, ordered: false };
  const put: BenchmarkOperation = (kv) => kv.put(anyKey(), value, writes);
  const reads = { ...calls, readFrom };
  const get: BenchmarkOperation = (kv) => kv.get(anyKey(), reads);
  switch (mix) {
    case 'put':
      return put;
    case 'get':
      return get;
    case 'lease':
      return (kv) => kv.get(anyKey(), { ...calls, consistency: 'lease' });
    case 'stale':
      return (kv) =>
        kv.get(anyKey(), {
          ...calls,
          consistency: 'stale',
          ...(readFrom === 'any' ? { readFrom } : {}),
        });
    case 'range':
      return (kv) => kv.range({ start: anyKey(), limit: RANGE_ROWS }, reads);
    case 'mixed':
      return (kv) => (Math.random() < 0.5 ? put(kv) : get(kv));
    case 'txn':
      return (kv) => {
        const from = anyKey();
        const to = anyKey();
        // The store refuses a transaction that writes the same key twice, so the benchmark merges
        // equal keys.
        const success = [...new Set([from, to])].map((key) => ({ put: key, value }));
        const request = {
          compare: [{ key: from, exists: true }],
          success,
          failure: [{ get: from }],
        };
        return kv.transaction?.(request, writes) ?? withoutTransactions();
      };
    case 'keep-alive':
      return keepAliveOperation(calls);
  }
}

function keepAliveOperation(calls: CallOptions): BenchmarkOperation {
  const leases = new Map<BenchmarkTarget, Promise<{ readonly id: number }>>();
  return async (kv) => {
    const granted = leases.get(kv) ?? kv.grantLease?.(LEASE_TTL_MS, calls) ?? withoutTransactions();
    leases.set(kv, granted);
    return kv.keepLeasesAlive?.([(await granted).id], calls);
  };
}

function withoutTransactions(): never {
  throw new RpcError('METHOD_NOT_FOUND', {
    detail: 'this store has neither transactions nor leases',
  });
}

function keyOf(number: number): string {
  return `${PREFIX}${String(number).padStart(10, '0')}`;
}

function noClient(): never {
  throw new RangeError('a load needs a client');
}
