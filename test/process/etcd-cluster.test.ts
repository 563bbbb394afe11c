/** What operators of etcd meet: a database at its quota, a member that hangs, a member that dies under a watch. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import type { ClusterDriver } from '../../src/ops/cluster/driver.ts';
import { openEtcdCluster } from '../../src/ops/etcd/open-etcd.ts';
import { listFindings } from '../../src/ops/explain/findings.ts';
import { isEtcdInstalled, skippedWithoutEtcd, startEtcdUnderTest } from '../support/etcd-under-test.ts';

const PATIENCE_MS = 20_000;
const NO_LOGIN = { ca: null, cert: null, key: null, user: null, password: null };
const MIB = 1_024 * 1_024;

const troublesOf = (driver: ClusterDriver): readonly string[] =>
  listFindings({ status: driver.status(), events: [], wall: Date.now(), now: performance.now() }).map(({ kind }) => kind);

describe.skipIf(!isEtcdInstalled)(`a cluster of etcd that is known by its urls${skippedWithoutEtcd}`, () => {
  let subject: Awaited<ReturnType<typeof startEtcdUnderTest>>;
  let remote: ClusterDriver;
  const nodeOf = (id: NodeId) => remote.status().nodes.find((node) => node.id === id);
  const follower = (): NodeId => {
    const { leader, nodes } = remote.status();
    return nodes.find(({ id }) => id !== leader && id !== 'n1')?.id ?? asNodeId('n3');
  };
  const eventually = async (isSo: () => boolean): Promise<void> => {
    expect(await subject.until(async () => isSo(), PATIENCE_MS)).toBe(true);
  };

  beforeAll(async () => {
    subject = await startEtcdUnderTest({ quotaBytes: 24 * MIB });
    remote = await openEtcdCluster(subject.urls, { watch: true, credentials: NO_LOGIN });
    await eventually(() => remote.status().leader !== null && remote.status().nodes.every(({ status }) => status !== null));
  });
  afterAll(async () => {
    await remote.close();
    await subject.close();
  });

  it('shows a member that hangs, and what it lacks', async () => {
    const node = follower();
    await subject.driver.act({ type: 'pause', nodes: [node], forMs: null });
    await eventually(() => nodeOf(node)?.state === 'paused' && nodeOf(node)?.silence !== undefined);
    for (let i = 0; i < 20; i += 1) await remote.kv.put('while-it-hangs', String(i));
    await eventually(() => {
      const leader = remote.status().nodes.find(({ id }) => id === remote.status().leader)?.status;
      const matchIndex = leader?.peers.find(({ id }) => id === node)?.matchIndex ?? 0;
      return matchIndex > 0 && (leader?.commitIndex ?? 0) - matchIndex >= 20;
    });
    expect(troublesOf(remote)).toContain('node-down');
    await subject.driver.act({ type: 'undo' });
    await eventually(() => nodeOf(node)?.state === 'up');
  });

  it('goes on with a watch when the member that served it dies, and tells each change once', async () => {
    const ended = new AbortController();
    const heard: string[] = [];
    let servedBy: string | null = null;
    const onStart = (node: string): void => {
      servedBy = node;
    };
    const watching = (async () => {
      for await (const { kv } of remote.kv.watch({ prefix: 'watched/' }, { signal: ended.signal, onStart }))
        heard.push(kv?.value ?? '');
    })();
    await eventually(() => servedBy !== null);
    const dying = asNodeId(servedBy ?? '');
    // Writes during an election may have unknown outcomes, which would leave open what the watch must tell.
    if (remote.status().leader === dying) {
      await remote.act({ type: 'transfer', to: follower() });
      await eventually(() => remote.status().leader !== null && remote.status().leader !== dying);
    }
    await remote.kv.put('watched/a', '1');
    await subject.driver.act({ type: 'kill', nodes: [dying], forMs: null });
    for (const value of ['2', '3', '4']) {
      await remote.kv.put('watched/a', value, { deadlineMs: PATIENCE_MS });
      await sleep(50);
    }
    await eventually(() => heard.length >= 4);
    expect(heard).toEqual(['1', '2', '3', '4']);
    ended.abort();
    await watching;
    await subject.driver.act({ type: 'heal', fault: null });
    await eventually(() => remote.status().nodes.every(({ state }) => state === 'up'));
  });

  it('refuses writes at the quota, says what helps, and takes them again after that', async () => {
    const fill = async (): Promise<void> => {
      for (let i = 0; i < 60; i += 1) await remote.kv.put('filler', 'x'.repeat(MIB));
    };
    await expect(fill()).rejects.toMatchObject({ kind: 'STORAGE_FULL', outcome: 'definite' });
    await eventually(() => remote.status().nodes.some(({ alarms = [] }) => alarms.includes('no-space')));
    expect(troublesOf(remote)[0]).toBe('alarm');
    await remote.act({ type: 'compact', revision: null });
    await remote.act({ type: 'defragment', nodes: remote.status().nodes.map(({ id }) => id) });
    await remote.act({ type: 'disarm' });
    await eventually(() => remote.status().nodes.every(({ alarms = [] }) => alarms.length === 0));
    expect(await remote.kv.put('filler', 'small')).toMatchObject({ revision: expect.any(Number) });
    expect(troublesOf(remote).filter((id) => id === 'alarm' || id === 'quota-near')).toEqual([]);
  });
});
