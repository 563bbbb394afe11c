/** The loads that `raftkv-tui bench` does not have. */
import { randomBytes } from 'node:crypto';
import { LIMITS } from '../../src/base/limits.ts';
import type { Contender } from './contenders.ts';
import type { Trial } from './measure.ts';

const RANDOM_VALUE_BYTES = 2_048;
const KEYS = 10_000;
const LEASES = 10_000;
const LEASE_TTL_MS = 3_600_000;
const FAN_OUT_WATCHES = 1_000;
const IDLE_WATCHES = 10_000;
const GRANTS_AT_ONCE = 100;

/** A trial, and what ends it. */
export type Load = Trial & { readonly close?: () => void };

export function randomPuts(store: Contender, clients: number, connections: number): Load {
  const pool = randomBytes(KEYS + RANDOM_VALUE_BYTES);
  const operation: Trial['operation'] = (kv) => {
    const at = Math.floor(Math.random() * KEYS);
    return kv.put(
      `bytes:${String(at).padStart(10, '0')}`,
      pool.subarray(at, at + RANDOM_VALUE_BYTES),
    );
  };
  return { store, clients, connections, operation };
}

/**
 * One client renews all leases again and again, as each store's protocol does it best: in batches,
 * or over one stream.
 */
export async function renewals(store: Contender): Promise<Load> {
  const client = await store.open();
  const ids: number[] = [];
  while (ids.length < LEASES) {
    const granted = await Promise.all(
      Array.from({ length: GRANTS_AT_ONCE }, () => client.grantLease(LEASE_TTL_MS)),
    );
    ids.push(...granted.map(({ id }) => id));
  }

  const weight = LIMITS.leasesPerCall;
  let next = 0;
  const operation = (): Promise<unknown> => {
    next = (next + weight) % LEASES;
    return client.keepLeasesAlive(ids.slice(next, next + weight));
  };

  return {
    store,
    clients: LEASES / weight,
    connections: 1,
    operation,
    weight,
    close: () => client.close(),
  };
}

/** An operation is a put, and lasts until every watch has reported it. */
export async function fanOut(store: Contender): Promise<Load> {
  const key = 'fan-out';
  let missing = 0;
  let allSeen = (): void => {};
  const close = await store.watch(Array(FAN_OUT_WATCHES).fill(key), () => {
    missing -= 1;
    if (missing === 0) allSeen();
  });

  const operation: Trial['operation'] = (kv) => {
    missing = FAN_OUT_WATCHES;
    return Promise.all([
      new Promise<void>((resolve) => (allSeen = resolve)),
      kv.put(key, 'x'.repeat(256)),
    ]);
  };

  return { store, clients: 1, connections: 1, operation, close };
}

export function putsBesideIdleWatches(store: Contender): Load {
  const keys = Array.from({ length: IDLE_WATCHES }, (_, i) => `idle:${i}`);
  return { store, clients: 64, connections: 64, surround: () => store.watch(keys, () => {}) };
}
