import { describe, expect, it } from 'vitest';
import { asNodeId, asRevision } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import { KvClient, type PutOrDeleteEvent } from '../../../src/client/kv-client.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import {
  loadRecentKeys,
  type RecentKeysRequest,
} from '../../../src/console/state/read-recent-keys.ts';
import { recentKeys } from '../../../src/console/state/recent-keys.ts';
import type { State } from '../../../src/console/state/state.ts';
import { ConsoleSession } from '../../support/console-session.ts';
import { consoleState, send } from '../../support/console-state.ts';
import { FakeStore, fakeBackend } from '../../support/fake-kv.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

/**
 * A store of 500 keys, written in descending order. Its watch replays the history and then waits,
 * as a real one does.
 */
function largeStore(compactedBelow = 0) {
  const store = new FakeStore();
  const history: PutOrDeleteEvent[] = [];
  const put = (key: string): void => {
    store.put({ key, value: 'v' });
    history.push({
      type: 'put',
      key,
      revision: history.length + 1,
      kv: store.rows.get(key) ?? expect.fail(key),
    });
  };

  for (let i = 500; i > 0; i -= 1) put(`k${i}`);
  const replayed: number[] = [];
  const kv = new KvClient({
    ...fakeBackend(store, () => {}),
    watch: async function* ({ fromRevision = 0 }, { signal }) {
      if (fromRevision <= compactedBelow) throw new RpcError('COMPACTED', { compactedBelow });
      replayed.push(history.length - fromRevision + 1);
      yield* history.slice(fromRevision - 1);
      await new Promise((resolve) => signal?.addEventListener('abort', resolve));
    },
  });

  const load = (changes: Partial<RecentKeysRequest> = {}) =>
    loadRecentKeys(kv, {
      node: asNodeId('n1'),
      revision: history.length,
      keys: 500,
      isPast: false,
      known: null,
      ...changes,
    });

  return { put, load, replayed };
}

const first = ({ rows }: { readonly rows: readonly { readonly key: string }[] }): string[] =>
  rows.slice(0, 3).map(({ key }) => key);

describe('the recent keys of a large store', () => {
  it('come from a bounded replay, and later from the new revisions only', async () => {
    const { put, load, replayed } = largeStore();
    const page = await load();
    expect(first(page)).toEqual(['k1', 'k2', 'k3']);
    put('k2');
    expect(first(await load({ known: { revision: 500, rows: page.rows } }))).toEqual([
      'k2',
      'k1',
      'k3',
    ]);
    expect(replayed).toEqual([64, 1]);
  });

  it('read again what may have changed in skipped revisions', async () => {
    const { put, load } = largeStore();
    const { rows } = await load();
    for (const key of ['k3', ...Array.from({ length: 100 }, () => 'hot')]) put(key);
    expect(first(await load({ known: { revision: 500, rows } }))).toEqual(['hot', 'k3', 'k1']);
    // A polled member is spared the range, which would have counted its keys.
    expect(await load({ revision: null, known: { revision: 500, rows } })).toMatchObject({
      count: null,
      rows: { length: 9 },
    });
  });

  it('include a key that the user has just written, however many others have changed since', async () => {
    expect((await largeStore().load({ pinned: ['k400'] })).rows.at(-1)?.key).toBe('k400');
  });

  it('end at a past moment', async () => {
    expect(first(await largeStore().load({ revision: 490, isPast: true }))).toEqual([
      'k11',
      'k12',
      'k13',
    ]);
  });

  it('use what a compaction has left, and say so if that is nothing', async () => {
    expect(first(await largeStore(498).load())).toEqual(['k1', 'k2', 'k10']);
    expect(await largeStore(500).load()).toMatchObject({
      isSample: true,
      problem: null,
      rows: { length: 64 },
    });
  });
});

it('follows the store on the overview at 80x24, and reads nothing while the store is unchanged', async () => {
  const session = new ConsoleSession();
  const tell = (now: number) => {
    const status = withNode(
      fakeClusterStatus(),
      'n1',
      {},
      { revision: asRevision(session.store.rows.size), keys: session.store.rows.size },
    );

    return session.send({
      type: 'data',
      status,
      ownsNodes: true,
      events: [],
      dropped: 0,
      now,
      wall: now,
    });
  };

  expect(await tell(0)).toMatch(/Write a key +:put/);
  session.store.put({ key: 'a', value: 'older' });
  session.store.put({ key: 'b', value: 'newer' });
  expect(await tell(1_000)).toMatch(/b +newer +rev 2.*\n│◆a +older +rev 1/);
  const calls: string[] = [];
  session.onCall = (method) => void calls.push(method);
  await tell(9_000);
  expect(calls).toEqual([]);
});

it('asks a new leader at once, while the request to the old one still waits', () => {
  const tell = (state: State, status: ClusterStatus) =>
    send(state, { type: 'data', status, ownsNodes: true, events: [], dropped: 0, now: 0, wall: 0 });
  const waiting = tell(consoleState(), fakeClusterStatus());
  const { state, effects } = tell(waiting.state, {
    ...fakeClusterStatus(),
    leader: asNodeId('n2'),
  });
  expect([effects, recentKeys.get(state).source]).toMatchObject([
    [{ name: 'recent-keys' }],
    { node: 'n2' },
  ]);
});

it('asks a polled node for its revision', async () => {
  expect(first(await largeStore().load({ revision: null }))).toEqual(['k1', 'k2', 'k3']);
});
