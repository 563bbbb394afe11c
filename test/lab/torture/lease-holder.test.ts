import { describe, expect, it } from 'vitest';
import type { RecordedOperation } from '../../../src/check/history.ts';
import { checkLinearizability } from '../../../src/check/linearizability-checker.ts';
import { OperationRecorder } from '../../../src/check/operation-recorder.ts';
import { KvClient } from '../../../src/client/kv-client.ts';
import { LeaseHolder } from '../../../src/lab/torture/lease-holder.ts';
import { historyLog, recordedClient } from '../../../src/lab/torture/recorded-kv.ts';
import { FakeStore, fakeBackend } from '../../support/fake-kv.ts';

const LEASE = 1;

/** Holds one lease on a store that loses its key at the `lostAt`-th read. */
async function hold(lostAt: number): Promise<{
  readonly operations: readonly RecordedOperation[];
  readonly keys: readonly string[];
}> {
  const store = new FakeStore();
  const { promise: hasRead, resolve } = Promise.withResolvers<void>();
  let reads = 0;
  const client = new KvClient(
    fakeBackend(store, (method, key) => {
      if (method !== 'get') return;
      reads += 1;
      if (reads >= lostAt) store.delete(key);
      if (reads === 3) resolve();
    }),
  );

  const operations: RecordedOperation[] = [];
  const recorder = new OperationRecorder((operation) => operations.push(operation));
  const kv = recordedClient(client, historyLog(recorder, 'holder'), 1_000);
  const holder = new LeaseHolder({ kv, recorder, prefix: 'k' });
  await hasRead;
  await holder.stop();
  return {
    operations: operations.map((operation) => ({ ...operation, revision: null })),
    keys: holder.keys,
  };
}

describe('a holder of leases', () => {
  it('records an expiry no earlier than half of the TTL after the last keep-alive', async () => {
    const { keys, operations } = await hold(Number.POSITIVE_INFINITY);
    expect(keys).toEqual(['k0']);
    const end = operations.find(({ op }) => op === 'revoke');
    const lastRead = operations.findLast(({ op }) => op === 'get');
    expect(end).toMatchObject({ lease: String(LEASE), outcome: 'unknown' });
    expect((end?.call ?? 0) - (lastRead?.call ?? 0)).toBeGreaterThan(400_000);
    expect(checkLinearizability(operations).verdict).toBe('linearizable');
  });

  it('reports a key that expires early as a violation', async () => {
    const { operations } = await hold(2);
    expect(checkLinearizability(operations).verdict).toBe('not-linearizable');
  });
});
