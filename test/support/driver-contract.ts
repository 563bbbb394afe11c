/**
 * What every ClusterDriver keeps, whatever stands behind it. The suite asks for capabilities, as
 * the console and the commands do.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, type NodeId } from '../../src/base/brand.ts';
import { Locks } from '../../src/client/lock/locks.ts';
import type { ClusterAction } from '../../src/cluster/actions.ts';
import type { ClusterDriver, ClusterEvent, DriverCapability } from '../../src/cluster/driver.ts';
import { capabilitiesOf } from '../../src/cluster/driver.ts';
import { withNodeFaultDefaults } from '../../src/cluster/faults/node-fault-effect.ts';

/** An open cluster of three nodes, and how its time passes. */
export interface DriverUnderTest {
  readonly driver: ClusterDriver;
  /** Lets time pass until the work has ended. */
  run<T>(work: Promise<T>): Promise<T>;
  /** False when it does not become so within `patienceMs`. */
  until(isSo: () => Promise<boolean>, patienceMs: number): Promise<boolean>;
  close(): Promise<void>;
}

export interface DriverContractOptions {
  readonly capabilities: readonly DriverCapability[];
  /** False for the past: its keys cannot be changed. */
  readonly isWritable: boolean;
  /** False for an engine that shows no entries of its log. Default: `isWritable`. */
  readonly showsLog?: boolean;
  /** Default: n1 to n3. */
  readonly ids?: readonly string[];
  /** The nodes that the driver cannot ask. None of them leads at first. */
  readonly unknown?: readonly string[];
}

const PATIENCE_MS = 20_000;

/** One action for each capability. */
const ACTIONS: readonly (readonly [DriverCapability, (node: NodeId) => ClusterAction])[] = [
  ['process-faults', (node) => ({ type: 'kill', nodes: [node], forMs: null })],
  ['link-faults', (node) => ({ type: 'isolate', nodes: [node], forMs: null })],
  [
    'node-faults',
    (node) => ({
      type: 'disk',
      nodes: [node],
      effect: withNodeFaultDefaults('disk', { hang: true }),
      forMs: null,
    }),
  ],
  ['power-loss', (node) => ({ type: 'power-loss', nodes: [node], seed: 1, forMs: null })],
  ['transfer-leadership', (node) => ({ type: 'transfer', to: node })],
  ['elections', (node) => ({ type: 'campaign', node })],
  ['member-changes', (node) => ({ type: 'remove-member', node, force: false })],
  ['compaction', () => ({ type: 'compact', revision: null })],
  ['defragmentation', (node) => ({ type: 'defragment', nodes: [node] })],
  ['alarms', () => ({ type: 'disarm' })],
  ['stop-cluster', () => ({ type: 'stop' })],
];
const FAULTS = ACTIONS.slice(0, 4);

export function describeDriverContract(
  open: () => Promise<DriverUnderTest>,
  {
    capabilities,
    isWritable,
    showsLog = isWritable,
    ids = ['n1', 'n2', 'n3'],
    unknown = [],
  }: DriverContractOptions,
): void {
  let subject: DriverUnderTest;
  let driver: ClusterDriver;
  beforeAll(async () => {
    subject = await open();
    // Wrappers copy a driver, so the copy must keep the contract.
    driver = { ...subject.driver };
  });
  afterAll(() => subject.close());

  const has = (capability: DriverCapability): boolean => capabilities.includes(capability);
  const act = (action: ClusterAction) => subject.run(driver.act(action));
  const eventually = async (isSo: () => boolean): Promise<void> => {
    const isTold = async (): Promise<boolean> => {
      await driver.refresh(500);
      return isSo();
    };
    expect(await subject.until(isTold, PATIENCE_MS)).toBe(true);
  };
  const stateOf = (id: NodeId) => driver.status().nodes.find((node) => node.id === id)?.state;
  const isWhole = (): boolean => {
    const { faults, leader, nodes } = driver.status();
    const follows = nodes.every((node) =>
      unknown.includes(node.id)
        ? node.unknown !== undefined
        : node.state === 'up' && node.status?.leader === leader,
    );
    return faults.length === 0 && leader !== null && follows;
  };
  const follower = (): NodeId => {
    const { leader, nodes } = driver.status();
    return nodes.find(({ id }) => id !== leader)?.id ?? asNodeId('n1');
  };

  it('has the capabilities that it names, and a leader among its nodes', async () => {
    expect([...capabilitiesOf(driver)].sort()).toEqual([...capabilities].sort());
    await eventually(isWhole);
    const { leader, nodes, term } = driver.status();
    expect(nodes.map(({ id }) => id)).toEqual(ids);
    expect(nodes.find(({ id }) => id === leader)?.status).toMatchObject({ role: 'leader', term });
  });

  it('writes and reads keys, or says why not', async () => {
    const { kv } = driver;
    if (!isWritable) {
      const writes: readonly Promise<unknown>[] = [
        kv.put('k', 'v'),
        kv.delete('k'),
        kv.cas('k', null, 'v'),
      ];
      for (const refused of writes) await expect(subject.run(refused)).rejects.toThrow(/past/);
      return;
    }

    const { revision } = await subject.run(kv.put('k', 'v'));
    expect(await subject.run(kv.get('k'))).toMatchObject({
      kv: { value: 'v', modRevision: revision },
    });

    expect(await subject.run(kv.cas('k', 'other', 'w'))).toMatchObject({ swapped: false });
    expect((await subject.run(kv.range({ prefix: 'k' }))).kvs).toMatchObject([
      { key: 'k', value: 'v' },
    ]);

    expect(await subject.run(kv.delete('k'))).toMatchObject({ deleted: true });
  });

  it.runIf(isWritable)('runs transactions, and deletes the keys of a lease with it', async () => {
    const { kv } = driver;
    const lease = await subject.run(kv.grantLease(60_000));
    const puts = [
      { put: 't/a', value: '1', lease },
      { put: 't/b', value: '2' },
      { put: 't/c', value: '3' },
    ];

    const request = {
      compare: [{ key: 't/a', exists: false }],
      success: puts,
      failure: [{ range: { prefix: 't/', reverse: true, limit: 2 } }],
    };

    expect(await subject.run(kv.transaction(request))).toMatchObject({ succeeded: true });
    expect(await subject.run(kv.transaction(request))).toMatchObject({
      succeeded: false,
      results: [{ kvs: [{ key: 't/c' }, { key: 't/b' }], count: 3, more: true }],
    });

    expect(await subject.run(kv.get('t/a'))).toMatchObject({ kv: { lease: lease.id } });
    expect(await subject.run(kv.listLeases())).toMatchObject({
      count: 1,
      leases: [{ id: lease.id, ttlMs: 60_000, keyCount: 1 }],
    });

    expect(await subject.run(kv.keepLeasesAlive([lease.id]))).toEqual([60_000]);
    expect(await subject.run(kv.revokeLease(lease.id))).toMatchObject({
      revoked: true,
      deleted: 1,
    });

    expect(await subject.run(kv.revokeLease(lease.id))).toMatchObject({ revoked: false });
    expect(await subject.run(kv.keepLeasesAlive([lease.id]))).toEqual([null]);
    await expect(subject.run(kv.put('t/a', '1', { lease }))).rejects.toMatchObject({
      kind: 'LEASE_NOT_FOUND',
    });

    expect(await subject.run(kv.deleteRange({ prefix: 't/' }))).toMatchObject({ deleted: 2 });
  });

  it.runIf(isWritable)('gives keys a time to live, and leaves no unused lease', async () => {
    const { kv } = driver;
    const ttlMs = 60_000;
    await subject.run(kv.put('t/a', '1', { ttlMs }));
    await subject.run(kv.cas('t/b', null, '1', { ttlMs }));
    expect(await subject.run(kv.cas('t/b', null, '2', { ttlMs }))).toMatchObject({
      swapped: false,
    });

    const { kvs } = await subject.run(kv.range({ prefix: 't/' }));
    expect(
      (await subject.run(kv.listLeases())).leases.filter(({ keyCount }) => keyCount === 0),
    ).toEqual([]);
    for (const { lease = 0 } of kvs) {
      expect((await subject.run(kv.leaseTimeToLive(lease))).remainingMs).toBeGreaterThan(ttlMs / 2);
      await subject.run(kv.revokeLease(lease));
    }
    expect(kvs).toHaveLength(2);
    await subject.run(kv.deleteRange({ prefix: 't/' }));
  });

  it.runIf(isWritable)('grants a lock to one holder at a time', async () => {
    const locks = new Locks(driver.kv);
    const first = await subject.run(locks.acquire('job', '', { deadlineMs: PATIENCE_MS }));
    expect(await subject.run(locks.tryAcquire('job', '', {}))).toBeNull();
    await subject.run(first.release());
    const second = await subject.run(locks.acquire('job', '', { deadlineMs: PATIENCE_MS }));
    expect(second.token).toBeGreaterThan(first.token);
    await subject.run(second.release());
  });

  it('gives the rows of a log in order, no more than it is asked for', async () => {
    const rows = await subject.run(
      driver.logRows?.(asNodeId('n1'), asLogIndex(1), 2) ?? Promise.resolve(null),
    );
    expect(rows?.map(({ index }) => index)).toEqual(showsLog ? [1, 2] : undefined);
  });

  it('tells the past in the order in which it happened, and then each event once', async () => {
    const heard: ClusterEvent[] = [];
    const stop = driver.onEvent((event) => heard.push(event));
    const past = heard.map(({ time }) => time);
    expect(past).toEqual(past.toSorted((a, b) => a - b));
    if (has('transfer-leadership')) {
      const to = follower();
      await act({ type: 'transfer', to });
      await eventually(() => driver.status().leader === to && isWhole());
      expect(
        await subject.until(
          async () => heard.some(({ kind, node }) => kind === 'role' && node === to),
          PATIENCE_MS,
        ),
      ).toBe(true);
    }

    expect(heard.length).toBeGreaterThan(0);
    expect(new Set(heard.map(({ seq }) => seq)).size).toBe(heard.length);
    stop();
  });

  describe.each(FAULTS.filter(([capability]) => has(capability)))('%s', (_, actionOn) => {
    it('are active until they are healed, and the cluster is whole again', async () => {
      await eventually(isWhole);
      const node = follower();
      const action = actionOn(node);
      const { fault, text } = await act(action);
      expect(text).toContain(node);
      await eventually(() => driver.status().faults.length === 1);
      const [active] = driver.status().faults;
      expect(active).toMatchObject({ id: fault, kind: action.type, nodes: [node], until: null });
      expect(active?.command).toMatch(new RegExp(`^${action.type} ${node}`));
      if (action.type === 'kill' || action.type === 'power-loss') {
        await eventually(() => stateOf(node) === 'down');
      }

      await act({ type: 'heal', fault });
      await eventually(isWhole);
    });
  });

  it.runIf(has('defragmentation'))(
    'compacts, defragments one node after the other, and keeps the keys',
    async () => {
      await eventually(isWhole);
      const { kv } = driver;
      for (let version = 1; version <= 20; version += 1) {
        await subject.run(kv.put('grown', 'x'.repeat(10_000)));
      }

      const { revision } = await subject.run(kv.put('grown', 'last'));
      await act({ type: 'compact', revision: null });
      await expect(subject.run(kv.get('grown', { revision: revision - 5 }))).rejects.toMatchObject({
        kind: 'COMPACTED',
      });

      const nodes = ids.filter((id) => !unknown.includes(id)).map(asNodeId);
      const { text } = await act({ type: 'defragment', nodes });
      const { leader } = driver.status();

      // The leader comes last.
      const last = nodes.find((id) => id === leader) ?? nodes.at(-1);
      expect(text.indexOf(`${last} `)).toBe(Math.max(...nodes.map((id) => text.indexOf(`${id} `))));
      expect(await subject.run(kv.get('grown'))).toMatchObject({ kv: { value: 'last' } });
      await eventually(isWhole);
    },
  );

  it.runIf(has('link-faults'))('undo heals the newest fault alone', async () => {
    const node = follower();
    const [first, second] = driver
      .status()
      .nodes.map(({ id }) => id)
      .filter((id) => id !== node);
    if (first === undefined || second === undefined) throw new Error('three nodes are needed');

    const delay = {
      type: 'link',
      bothWays: false,
      drop: 0,
      delayMs: [1, 2],
      duplicate: 0,
      forMs: null,
    } as const;

    const { fault } = await act({ ...delay, from: [first], to: [second] });
    await act({ ...delay, from: [second], to: [first] });
    await act({ type: 'undo' });
    await eventually(() => driver.status().faults.length === 1);
    expect(driver.status().faults[0]?.id).toBe(fault);
    await act({ type: 'heal', fault: null });
    await eventually(isWhole);
    await expect(act({ type: 'undo' })).rejects.toThrow(/./);
  });

  it.each(ACTIONS.filter(([capability]) => !has(capability)))(
    'refuses what needs %s, says why, and changes nothing',
    async (_, actionOn) => {
      const before = driver.status();
      await expect(act(actionOn(follower()))).rejects.toThrow(/\w+ \w+/);
      const { faults, nodes } = driver.status();
      expect(faults).toEqual(before.faults);
      expect(nodes.map(({ state }) => state)).toEqual(before.nodes.map(({ state }) => state));
    },
  );
}
