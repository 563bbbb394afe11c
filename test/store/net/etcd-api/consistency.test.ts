/**
 * What the comparison with a healthy etcd cannot show: which calls wait for a majority, or for this
 * node to catch up.
 */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { createLinkFault } from '../../../../src/cluster/faults/presets.ts';
import { NO_ACTIVE_FAULT_RULES } from '../../../../src/protocol/fault/plan.ts';
import { RaftCore } from '../../../../src/store/raft/core.ts';
import { bytes, EtcdNodes, tokenOf } from './nodes.ts';

const KEY = { key: bytes('k') };
const FAULTS = { faults: { enabled: true, planFile: null } };
const range = (serializable: boolean) => ({ request_range: { ...KEY, serializable } });

/** Sets a fault on the messages from the leader, n0, to one follower. */
function disturb(
  nodes: EtcdNodes,
  to: string,
  effect: Parameters<typeof createLinkFault>[2],
): Promise<unknown> {
  const links = [createLinkFault(asNodeId('n0'), asNodeId(to), effect)];
  return nodes.own(0, 'fault.set', { plan: { ...NO_ACTIVE_FAULT_RULES, links } });
}

describe('a leader that no majority confirms', () => {
  it('answers serializable reads, and nothing else that reads', async () => {
    await using nodes = await new EtcdNodes().start(2, {}, FAULTS);
    const etcd = nodes.client(0);
    await etcd.call('Put', KEY);
    await disturb(nodes, 'n1', { drop: 1 });
    expect((await etcd.call('Range', { ...KEY, serializable: true })).count).toBe(1);
    expect(await etcd.call('Txn', { success: [range(true)] })).toMatchObject({ succeeded: true });
    const deadlineMs = 300;
    const calls = {
      range: etcd.call('Range', KEY, deadlineMs),
      mixedTransaction: etcd.call('Txn', { success: [range(true), range(false)] }, deadlineMs),
      comparison: etcd.call(
        'Txn',
        { compare: [{ ...KEY, target: 'VERSION', result: 'EQUAL', version: 1 }] },
        deadlineMs,
      ),
      members: etcd.call('MemberList', { linearizable: true }, deadlineMs),
      leases: etcd.call('LeaseLeases', {}, deadlineMs),
      unknownLease: etcd.call('LeaseTimeToLive', { ID: 7 }, deadlineMs),
    };

    const outcomes = await Promise.allSettled(Object.values(calls));
    expect(Object.keys(calls).filter((_, at) => outcomes[at]?.status === 'fulfilled')).toEqual([]);
  });
});

describe('a write through a follower', () => {
  it("tells the leader which follower's client waits for it", async () => {
    await using nodes = await new EtcdNodes().start(3);
    await nodes.client(0).call('Put', KEY);
    const expedite = vi.spyOn(RaftCore.prototype, 'expedite');
    onTestFinished(() => expedite.mockRestore());
    for (const at of [2, 0, 1]) await nodes.client(at).call('Put', KEY);
    expect(expedite.mock.calls).toEqual([['n2'], ['n1']]);
  });
});

describe('a follower that gets its entries late', () => {
  it('waits for them before it answers a read, and before it acknowledges its own write', async () => {
    await using nodes = await new EtcdNodes().start(3, {}, FAULTS);
    const leader = nodes.client(0);
    const follower = nodes.client(2);
    await follower.call('Put', KEY);
    await disturb(nodes, 'n2', { delayMs: [200, 200], only: 'append' });
    await leader.call('Put', { ...KEY, value: bytes('1') });
    expect((await follower.call('Range', KEY)).kvs).toMatchObject([{ value: bytes('1') }]);
    await follower.call('Put', { ...KEY, value: bytes('2') });
    expect((await follower.call('Range', { ...KEY, serializable: true })).kvs).toMatchObject([
      { value: bytes('2') },
    ]);
  });
});

describe('a follower whose link from the leader is cut', () => {
  it('forwards calls of both protocols, and gets neither results nor refusals', async () => {
    await using nodes = await new EtcdNodes().start(3, {}, { ...FAULTS, electionMs: 8_000 });
    const leader = nodes.client(0);
    const follower = nodes.client(2);
    await follower.call('Put', KEY);
    const links = [createLinkFault(asNodeId('n0'), asNodeId('n2'), { drop: 1 })];
    for (const at of [0, 2]) {
      await nodes.own(at, 'fault.set', { plan: { ...NO_ACTIVE_FAULT_RULES, links } });
    }

    const deadlineMs = 1_000;
    const outcomes = await Promise.allSettled([
      follower.call('Put', { key: bytes('k1') }, deadlineMs),
      follower.call('LeaseRevoke', { ID: 7 }, deadlineMs),
      nodes.own(2, 'kv.put', { key: 'k2', value: '', deadlineMs }),
      nodes.own(2, 'kv.put', {
        key: 'k3',
        value: '',
        session: 999,
        sequence: 1,
        acknowledged: 0,
        deadlineMs,
      }),
    ]);

    const timedOut = { reason: { details: expect.stringMatching(/timed out|deadline/i) } };
    const unknown = { reason: { kind: 'UNKNOWN_OUTCOME' } };
    expect(outcomes).toMatchObject([timedOut, timedOut, unknown, unknown]);
    await expect
      .poll(() => leader.call('Range', { ...KEY, range_end: bytes('l') }))
      .toMatchObject({ count: 3 });
  });
});

describe('a node that starts', () => {
  it('lets streams wait until it has caught up, and never tells them "no leader"', async () => {
    await using nodes = await new EtcdNodes().start(2, {}, { electionMs: 1_000 });
    const { header } = await nodes.client().call('Put', KEY);
    for (const at of [0, 1]) await nodes.stopNode(at);
    await nodes.startNode(1);
    const etcd = nodes.client(1, { token: tokenOf('client'), hasleader: 'true' });
    const watch = () => {
      const stream = etcd.stream('Watch');
      stream.send({ create_request: KEY });
      return stream.next();
    };

    const starting = { code: 14, details: expect.stringContaining('this node is starting') };
    await expect(
      Promise.any([watch(), etcd.stream('LeaseKeepAlive').next()]),
    ).rejects.toMatchObject({
      errors: [starting, starting],
    });

    await nodes.startNode(0);
    const retried = (): Promise<unknown> =>
      watch().catch((error) => {
        expect(error).toMatchObject(starting);
        return retried();
      });

    expect(await retried()).toMatchObject({
      created: true,
      header: { revision: header?.revision },
    });
  });
});

describe('a lease that does not exist', () => {
  it('cannot be revoked, and has no time to live', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const etcd = nodes.client();
    const { ID } = await etcd.call('LeaseGrant', { TTL: 60 });
    await etcd.call('Put', { ...KEY, lease: ID });
    expect(await etcd.call('LeaseTimeToLive', { ID, keys: true })).toMatchObject({
      grantedTTL: 60,
      keys: [KEY.key],
    });

    const revocations = await Promise.allSettled(
      [1, 2].map(() => etcd.call('LeaseRevoke', { ID })),
    );

    expect(revocations.filter(({ status }) => status === 'rejected')).toMatchObject([
      { reason: { code: 5 } },
    ]);

    expect(await etcd.call('LeaseTimeToLive', { ID })).toMatchObject({ TTL: -1 });
  });
});
