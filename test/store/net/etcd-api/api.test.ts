/**
 * What the comparison with etcd cannot show: followers, restarts, limits, and the two protocols
 * together.
 */
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { describe, expect, it, vi } from 'vitest';
import { LIMITS } from '../../../../src/base/limits.ts';
import { messageFromJson, messageToJson } from '../../../../src/protocol/etcd/json.ts';
import type { MemberStatus } from '../../../../src/protocol/status/status.ts';
import { ReplicaService } from '../../../../src/store/node/replica-service.ts';
import { bytes, EtcdNodes, tokenOf } from './nodes.ts';

const ALL = { key: Buffer.of(0), range_end: Buffer.of(0) };
const put = (key: string, value = '') => ({
  request_put: { key: bytes(key), value: bytes(value) },
});
const puts = (group: number, count: number) => ({
  success: Array.from({ length: count }, (_, at) => put(`${group}/${at}`, `${at % 7}`)),
});

describe('a new store', () => {
  it('begins at revision 1 in both protocols, and a watch from there gets the first write', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const etcd = nodes.client();
    expect((await etcd.call('Range', ALL)).header?.revision).toBe(1);
    expect(await nodes.own(0, 'kv.put', { key: 'a', value: '1' })).toMatchObject({ revision: 2 });
    const watch = etcd.stream('Watch');
    watch.send({ create_request: { ...ALL, start_revision: 1 } });
    expect(await watch.next()).toMatchObject({ created: true });
    expect(await watch.next()).toMatchObject({
      events: [{ kv: { key: bytes('a'), mod_revision: 2 } }],
    });

    expect(await nodes.own(0, 'view.open', { revision: 0 })).toMatchObject({ count: 0 });
    expect(await nodes.own(0, 'kv.usage', {})).toMatchObject({ recentWrites: 1 });
  });
});

describe('a follower', () => {
  it('forwards writes and leases, sees its writes at once, and knows the URLs of all members', async () => {
    await using nodes = await new EtcdNodes().start(3);
    const etcd = nodes.client(1);
    const { ID, header } = await etcd.call('LeaseGrant', { TTL: 60, ID: -(2n ** 63n) });
    for (const value of Array.from({ length: 20 }, (_, at) => bytes(String(at)))) {
      await etcd.call('Put', { key: bytes('k'), value, lease: ID });
      expect((await etcd.call('Range', { key: bytes('k'), serializable: true })).kvs).toMatchObject(
        [{ value, lease: ID }],
      );
    }
    const renewals = etcd.stream('LeaseKeepAlive');
    renewals.send({ ID });
    expect(await renewals.next()).toMatchObject({ ID, TTL: 60 });
    await expect(etcd.call('LeaseGrant', { TTL: 60, ID })).rejects.toMatchObject({
      code: 9,
      details: 'etcdserver: lease already exists',
    });
    const { members } = await etcd.call('MemberList', {});
    expect(members.map(({ clientURLs }) => clientURLs)).toEqual(
      nodes.endpoints.map((endpoint) => [`http://${endpoint}`]),
    );
    expect(members[1]?.ID).toBe(header?.member_id);

    const move = { targetID: header?.member_id };
    await expect(nodes.client(0).call('MoveLeader', move)).rejects.toMatchObject({ code: 7 });
    await nodes.client(0, { token: tokenOf('admin') }).call('MoveLeader', move);
    expect((await etcd.call('Status', {})).leader).toBe(header?.member_id);
  });

  // etcdctl's watch reconnected during the election after a kill, and ended with "no leader".
  it('lets calls and streams that need a leader wait through a quick election', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const strict = nodes.client(0, { token: tokenOf('client'), hasleader: 'true' });
    await strict.call('Put', { key: bytes('k') });
    await strict.call('Range', ALL);
    const electedAt = performance.now() + 200;
    const { leader } = ReplicaService.prototype;
    using _election = vi.spyOn(ReplicaService.prototype, 'leader').mockImplementation(function (
      this: ReplicaService,
    ) {
      return performance.now() < electedAt ? null : leader.call(this);
    });

    const watch = strict.stream('Watch');
    watch.send({ create_request: ALL });
    expect(await Promise.all([watch.next(), strict.call('Range', ALL)])).toMatchObject([
      { created: true },
      { count: 1 },
    ]);
  });

  it('without a leader serves serializable reads, and ends only the streams that need one', async () => {
    await using nodes = await new EtcdNodes().start(2, {}, { electionMs: 1_000 });
    const plain = nodes.client(1);
    const strict = nodes.client(1, { token: tokenOf('client'), hasleader: 'true' });
    await plain.call('Put', { key: bytes('k') });
    const watches = [plain.stream('Watch'), strict.stream('Watch')] as const;
    for (const watch of watches) watch.send({ create_request: ALL });
    for (const watch of watches) await watch.next();
    await nodes.stopNode(0);
    await expect(watches[1].next()).rejects.toMatchObject({
      code: 14,
      details: 'etcdserver: no leader',
    });

    await expect(strict.call('Put', { key: bytes('k') })).rejects.toMatchObject({
      details: 'etcdserver: no leader',
    });

    expect((await plain.call('Range', { ...ALL, serializable: true })).count).toBe(1);
    await nodes.startNode(0);
    await expect.poll(() => plain.call('Put', { key: bytes('later') })).toBeDefined();
    expect(await watches[0].next()).toMatchObject({ events: [{ kv: { key: bytes('later') } }] });
  });
});

describe('a range', () => {
  it('is gathered from several pages, in each order', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const etcd = nodes.client();
    await Promise.all(Array.from({ length: 25 }, (_, group) => etcd.call('Txn', puts(group, 100))));
    const all = (await etcd.call('Range', ALL)).kvs;
    const keysOf = (kvs: typeof all): string[] => kvs.map(({ key }) => key.toString());
    expect(new Set(keysOf(all)).size).toBe(2_500);
    const backwards = await etcd.call('Range', { ...ALL, sort_order: 'DESCEND', limit: 2_100 });
    expect([keysOf(backwards.kvs), backwards.more, backwards.count]).toEqual([
      keysOf(all).reverse().slice(0, 2_100),
      true,
      2_500,
    ]);

    const byValue = await etcd.call('Range', {
      ...ALL,
      sort_target: 'VALUE',
      limit: 400,
      keys_only: true,
    });

    expect(keysOf(byValue.kvs)).toEqual(
      keysOf(all.toSorted((a, b) => a.value.compare(b.value))).slice(0, 400),
    );

    expect([byValue.more, byValue.kvs[0]?.value.length]).toEqual([true, 0]);
    const body = JSON.stringify(messageToJson('RangeRequest', ALL));
    const sent = request(`http://${nodes.endpoints[0]}/v3/kv/range`, {
      method: 'POST',
      headers: { authorization: tokenOf('client') },
      agent: false,
    });

    const viaGateway = messageFromJson(
      'RangeResponse',
      await json((await once(sent.end(body), 'response'))[0]),
    );

    expect([keysOf(viaGateway.kvs), viaGateway.count]).toEqual([keysOf(all), 2_500]);
    const tooMany = { success: Array.from({ length: 9 }, () => ({ request_range: ALL })) };
    await expect(etcd.call('Txn', tooMany)).rejects.toMatchObject({
      code: 8,
      details: expect.stringContaining('set a limit'),
    });
  });
});

describe('a watch', () => {
  it('gets a revision in one message, or in fragments, and progress only after its events', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const etcd = nodes.client();
    for (const key of ['a', 'b', 'c']) {
      await etcd.call('Put', { key: bytes(key), value: Buffer.alloc(LIMITS.etcdValueBytes, 0xff) });
    }

    const revision = (await etcd.call('DeleteRange', ALL)).header?.revision;
    for (const [fragment, sizes] of [
      [false, [3]],
      [true, [1, 1, 1]],
    ] as const) {
      const watch = etcd.stream('Watch');
      watch.send({ create_request: { ...ALL, start_revision: revision, prev_kv: true, fragment } });
      watch.send({ progress_request: {} });
      expect((await watch.next()).created).toBe(true);
      for (const [at, size] of sizes.entries()) {
        const { events, fragment: hasMore } = await watch.next();
        expect([events.length, hasMore, events[0]?.prev_kv?.value.length]).toEqual([
          size,
          at < sizes.length - 1,
          LIMITS.etcdValueBytes,
        ]);
      }
      expect(await watch.next()).toMatchObject({ watch_id: -1, header: { revision } });
    }
  });

  it('resumes on a node that has restarted, and on one that was refilled, with the chosen lease ids', async () => {
    await using nodes = await new EtcdNodes().start(3, {}, { snapshotEntries: 5 });
    const leader = nodes.client();
    const { ID } = await leader.call('LeaseGrant', { TTL: 600, ID: 2n ** 63n - 1n });
    await leader.call('Put', { key: bytes('quiet'), lease: ID });
    await leader.call('LeaseRevoke', { ID });
    const writeUntil = (at: number, isDone: (status: MemberStatus) => boolean): Promise<void> =>
      expect
        .poll(async () => {
          await leader.call('Put', { key: bytes('k') });
          return isDone((await nodes.own(at, 'node.status', {})) as MemberStatus);
        })
        .toBe(true);

    await writeUntil(0, ({ compactedIndex }) => compactedIndex > 10);
    await writeUntil(1, ({ snapshotIndex }) => snapshotIndex > 10);
    for (const at of [1, 2]) {
      await nodes.stopNode(at);
      if (at === 2) rmSync(join(nodes.folder, 'n2'), { recursive: true });
      await nodes.startNode(at);
      const etcd = nodes.client(at);
      await expect
        .poll(() => etcd.call('Range', { key: bytes('quiet'), revision: 2 }))
        .toMatchObject({ kvs: [{ lease: ID }] });
      const watch = etcd.stream('Watch');
      watch.send({
        create_request: {
          key: bytes('quiet'),
          start_revision: 1,
          prev_kv: true,
          filters: ['NOPUT'],
        },
      });
      await watch.next();
      expect(await watch.next()).toMatchObject({
        events: [{ type: 'DELETE', prev_kv: { lease: ID } }],
      });
      expect(await nodes.own(at, 'kv.watch', { key: 'quiet', fromRevision: 1 })).toMatchObject({
        watch: 1,
      });
    }
  });
});

describe('what is not served', () => {
  it('is refused with its reason, and changes nothing', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const etcd = nodes.client();
    const key = bytes('k');
    const garbage = new Promise((_, reject) =>
      etcd.client.makeUnaryRequest(
        '/etcdserverpb.Auth/Authenticate',
        (it: Buffer) => it,
        String,
        Buffer.of(10, 200),
        reject,
      ),
    );

    const refusals: readonly (readonly [Promise<unknown>, number, string])[] = [
      [garbage, 3, 'is malformed'],
      [etcd.call('Put', { key: Buffer.alloc(1_025, 'k') }), 3, 'at most 1024 bytes'],
      [
        etcd.call('Put', { key, value: Buffer.alloc(LIMITS.etcdValueBytes + 1) }),
        3,
        'etcdserver: request is too large',
      ],
      [etcd.call('Put', { key, value: Buffer.alloc(3_000_000) }), 8, 'larger than max'],
      [etcd.call('Txn', puts(0, 129)), 3, 'too many operations'],
      [
        etcd.call('Txn', {
          success: [{ request_txn: { success: [put('k'), put('k')] } }, put('')],
        }),
        3,
        'key is not provided',
      ],
      [
        etcd.call('Txn', { failure: [{ request_txn: { success: [put('k'), put('k')] } }] }),
        3,
        'duplicate key',
      ],
      [etcd.call('Txn', { success: [{}] }), 3, 'exactly one request'],
      [etcd.call('Range', { key, sort_order: 9 }), 3, 'sort_order has the unknown value 9'],
      [
        etcd.call('Txn', { success: [put('k'), { request_range: { key, revision: 1 } }] }),
        12,
        'cannot read at a revision',
      ],
      [etcd.call('MemberAdd', {}), 12, 'raftkv-tui member add'],
      [etcd.call('UserList', {}), 12, 'raftkv-tui certificate'],
      [etcd.call('Snapshot', {}), 12, 'raftkv-tui backup'],
      [etcd.call('Alarm', { action: 'ACTIVATE' }), 12, 'raftkv-tui doctor'],
    ];

    await Promise.all(
      refusals.map(([call, code, text]) =>
        expect(call).rejects.toMatchObject({ code, details: expect.stringContaining(text) }),
      ),
    );

    expect((await etcd.call('Range', ALL)).count).toBe(0);
  });

  it('includes writes beyond the quota, with an alarm', async () => {
    await using nodes = await new EtcdNodes().start(1, {}, { quotaBytes: 1_000 });
    const etcd = nodes.client();
    await etcd.call('Txn', puts(0, 20));
    const nested = { success: [{ request_txn: { failure: [put('k')] } }] };
    await expect(etcd.call('Txn', nested)).rejects.toMatchObject({
      code: 8,
      details: 'etcdserver: mvcc: database space exceeded',
    });
    expect((await etcd.call('Alarm', {})).alarms).toMatchObject([{ alarm: 'NOSPACE' }]);
    expect((await etcd.call('DeleteRange', { ...ALL, prev_kv: true })).prev_kvs).toHaveLength(20);
    expect((await etcd.call('Alarm', {})).alarms).toEqual([]);
  });
});

it('resumes a watch from before the history if no event is lost, until a user compacts', async () => {
  await using nodes = await new EtcdNodes().start(1, {}, { historyChanges: 100 });
  const etcd = nodes.client();
  for (const key of ['quiet', 'brief']) {
    await etcd.call('Put', { key: bytes(key), value: bytes('1') });
  }

  await etcd.call('DeleteRange', { key: bytes('brief') });
  for (const group of [1, 2]) await etcd.call('Txn', puts(group, 90));
  await etcd.call('DeleteRange', { key: bytes('quiet') });
  const resume = async (key: string, start_revision: number) => {
    const watch = etcd.stream('Watch');
    watch.send({ create_request: { key: bytes(key), start_revision } });
    await watch.next();
    return watch.next().finally(watch.cancel);
  };

  expect(await resume('quiet', 3)).toMatchObject({
    events: [{ type: 'DELETE', kv: { mod_revision: 7 } }],
  });

  expect(await resume('quiet', 2)).toMatchObject({
    events: [{ kv: { mod_revision: 2, value: bytes('1') } }],
  });

  expect(await resume('brief', 3)).toMatchObject({ canceled: true, compact_revision: 6 });
  await etcd.call('Compact', { revision: 4 });
  expect(await resume('quiet', 3)).toMatchObject({ canceled: true });
});
