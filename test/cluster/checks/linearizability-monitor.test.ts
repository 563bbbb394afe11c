import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { asRevision } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import type { RecordedOperation } from '../../../src/check/history.ts';
import { checkInWindows } from '../../../src/check/windows.ts';
import { dispatch } from '../../../src/client/call.ts';
import type { KvClient, Written } from '../../../src/client/kv-client.ts';
import { LinearizabilityMonitor } from '../../../src/cluster/checks/linearizability-monitor.ts';
import { recordCalls } from '../../../src/cluster/checks/record-calls.ts';
import { FakeKv } from '../../support/fake-kv.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
});
afterEach(() => {
  vi.useRealTimers();
});

function watched(kv: KvClient = new FakeKv()) {
  const judged: (readonly RecordedOperation[])[] = [];
  const acknowledged: Written[] = [];
  const hold: { release: (() => void) | null } = { release: null };
  let isHeld = false;
  const traffic = new LinearizabilityMonitor({
    judge: async (operations) => {
      judged.push(operations);
      if (isHeld) await new Promise<void>((resolve) => (hold.release = resolve));
      return checkInWindows(operations, 10_000);
    },
    onVerdict: () => {},
  });

  const store = recordCalls(kv, traffic, (written) => acknowledged.push(written));
  const pause = (): Promise<unknown> => vi.advanceTimersByTimeAsync(300);
  return {
    traffic,
    store,
    judged,
    acknowledged,
    pause,
    hold: () => (isHeld = true),
    release: () => hold.release?.(),
  };
}

describe('the traffic of this program', () => {
  it('has no verdict while there is none', async () => {
    const { traffic, pause } = watched();
    await pause();
    expect(traffic.status()).toMatchObject({ verdict: 'none', checked: 0, lastAt: null });
  });

  it('is checked in the next pause, and writes are reported with their log position', async () => {
    const { traffic, store, pause, acknowledged } = watched();
    await store.put('k', '1');
    await store.get('k');
    await store.cas('k', '1', '2');
    await store.delete('k');
    await store.range({ prefix: 'k' });
    expect(traffic.status()).toMatchObject({ verdict: 'none', waiting: 5 });
    await pause();
    expect(traffic.status()).toMatchObject({
      verdict: 'linearizable',
      waiting: 0,
      leftOut: 0,
      culprit: null,
    });

    expect(traffic.status().checked).toBe(5);
    expect(acknowledged).toHaveLength(1);
  });

  it('accepts the retry of a write of unknown outcome', async () => {
    const kv = new FakeKv();
    const { traffic, store, pause } = watched(kv);
    kv.fail = new RpcError('UNKNOWN_OUTCOME');
    await expect(store.put('k', '1')).rejects.toThrow();
    kv.fail = null;
    kv.set('k', '1');
    kv.retried = { method: 'kv.put', key: 'k', revision: 1, changed: true };
    expect(await store.retryUnknown()).toEqual(kv.retried);
    await store.get('k');
    await pause();
    expect(traffic.status()).toMatchObject({ verdict: 'linearizable', unknown: 1 });
  });

  it('is not linearizable when a read misses a write, and stays so', async () => {
    const kv = new FakeKv().wrap((call) =>
      dispatch({ 'kv.get': async () => ({ kv: null, revision: asRevision(1) }) }, call),
    );

    const { traffic, store, pause } = watched(kv);
    await store.put('k', 'new');
    await store.get('k');
    await pause();
    expect(traffic.status()).toMatchObject({
      verdict: 'not-linearizable',
      detail: expect.stringContaining('get "k"'),
    });

    expect(traffic.status().culprit?.violations.length).toBeGreaterThan(0);
    await store.put('k', 'again');
    await pause();
    expect(traffic.status().verdict).toBe('not-linearizable');
  });

  it('is not linearizable when an answer is older than one that came before its call, at once', async () => {
    const kv = new FakeKv().wrap((call) =>
      dispatch({ 'kv.get': async () => ({ kv: null, revision: asRevision(1) }) }, call),
    );
    const { traffic, store } = watched(kv);
    await store.put('a', '1');
    await store.put('a', '2');
    await store.get('other');
    expect(traffic.status()).toMatchObject({
      verdict: 'not-linearizable',
      detail: expect.stringContaining('had already reported revision 2'),
    });
  });

  it('may be overtaken by an answer to a later call', async () => {
    const { promise: answered, resolve: answer } = Promise.withResolvers<void>();
    const kv = new FakeKv().wrap((call) =>
      dispatch({ 'kv.get': (...args) => call('kv.get', ...args).finally(() => answered) }, call),
    );

    const { traffic, store, pause } = watched(kv);
    await store.put('a', '1');
    const read = store.get('a');
    await Promise.resolve();
    await store.put('a', '2');
    answer();
    expect((await read).kv?.value).toBe('1');
    await pause();
    expect(traffic.status()).toMatchObject({ verdict: 'linearizable' });
  });

  it('passes errors on, and does not count unknown outcomes as violations', async () => {
    const kv = new FakeKv();
    const { traffic, store, pause } = watched(kv);
    kv.fail = new RpcError('UNKNOWN_OUTCOME', {});
    await expect(store.put('k', '1')).rejects.toThrow(RpcError);
    kv.fail = new RpcError('NO_QUORUM', {});
    await expect(store.put('k', '2')).rejects.toThrow(RpcError);
    kv.fail = null;
    kv.set('k', '1');
    await store.get('k');
    await pause();
    expect(traffic.status()).toMatchObject({ verdict: 'linearizable', unknown: 1 });
  });

  it('ignores stale reads', async () => {
    const { store, judged, pause } = watched();
    await store.get('k', { consistency: 'stale' });
    await pause();
    expect(judged).toEqual([]);
  });

  it('limits its backlog under a fast load, and counts what it left out', async () => {
    const { traffic, store, hold, release, pause } = watched();
    hold();
    for (let i = 0; i < 7_000; i += 1) await store.put('k', `${i} ${'long '.repeat(100)}`);
    expect(traffic.status().waiting).toBeLessThanOrEqual(4_096);
    release();
    await pause();
    release();
    await pause();
    const { checked, leftOut, waiting } = traffic.status();
    expect(leftOut).toBeGreaterThan(1_000);
    expect(checked + leftOut + waiting).toBe(7_000);
  });
});
