/**
 * What operators of etcd meet: a database at its quota, a member that hangs, a member that dies
 * under a watch.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import { pause, poll } from '../../src/base/wait.ts';
import type { ClusterDriver } from '../../src/cluster/driver.ts';
import { openEtcdCluster } from '../../src/drivers/etcd/open-etcd.ts';
import { listFindings } from '../../src/explain/findings.ts';
import { type EtcdMembers, startEtcdMembers } from '../support/etcd-members.ts';
import { needs } from '../support/programs.ts';

const PATIENCE_MS = 20_000;
const NAMES = ['n1', 'n2', 'n3'];
const QUOTA_BYTES = 3 * 1_024 * 1_024;

const troublesOf = (driver: ClusterDriver): readonly string[] =>
  listFindings({
    status: driver.status(),
    events: [],
    wall: Date.now(),
    now: performance.now(),
  }).map(({ kind }) => kind);

describe('a cluster of etcd that is known by its urls', needs('etcd'), () => {
  let etcd: EtcdMembers;
  let remote: ClusterDriver;
  const nodeOf = (id: NodeId) => remote.status().nodes.find((node) => node.id === id);
  const follower = (): NodeId => {
    const { leader, nodes } = remote.status();
    return nodes.find(({ id }) => id !== leader && id !== 'n1')?.id ?? asNodeId('n3');
  };
  const eventually = async (isSo: () => boolean): Promise<void> => {
    expect(await poll(isSo, { timeoutMs: PATIENCE_MS })).toBe(true);
  };

  beforeAll(async () => {
    etcd = await startEtcdMembers({
      names: NAMES,
      etcdFlags: ['--pre-vote', `--quota-backend-bytes=${QUOTA_BYTES}`],
    });
    remote = await openEtcdCluster(etcd.urls, { watch: true, credentials: etcd.credentials });
    await eventually(
      () =>
        remote.status().leader !== null &&
        remote.status().nodes.every(({ status }) => status !== null),
    );
  });
  afterAll(async () => {
    await remote.close();
    await etcd.close();
  });

  it('shows a member that hangs, and how far it lags', async () => {
    const node = follower();
    const member = etcd.processes[NAMES.indexOf(node)];
    member?.kill('SIGSTOP');
    await eventually(() => nodeOf(node)?.state === 'paused' && nodeOf(node)?.silence !== undefined);
    for (let i = 0; i < 20; i += 1) await remote.kv.put('while-it-hangs', String(i));
    await eventually(() => {
      const leader = remote.status().nodes.find(({ id }) => id === remote.status().leader)?.status;
      const matchIndex = leader?.peers.find(({ id }) => id === node)?.matchIndex ?? 0;
      return matchIndex > 0 && (leader?.commitIndex ?? 0) - matchIndex >= 20;
    });

    expect(troublesOf(remote)).toContain('node-down');
    member?.kill('SIGCONT');
    await eventually(() => nodeOf(node)?.state === 'up');
  });

  it('continues a watch when the member that served it dies, and reports each change once', async () => {
    const ended = new AbortController();
    const heard: string[] = [];
    let servedBy: string | null = null;
    const onStart = (node: string): void => {
      servedBy = node;
    };

    const watching = (async () => {
      for await (const { kv } of remote.kv.watch(
        { prefix: 'watched/' },
        { signal: ended.signal, onStart },
      )) {
        heard.push(kv?.value ?? '');
      }
    })();

    await eventually(() => servedBy !== null);
    const dying = asNodeId(servedBy ?? '');

    // Writes during an election may have unknown outcomes, which would leave open what the watch
    // must report.
    if (remote.status().leader === dying) {
      await remote.act({ type: 'transfer', to: follower() });
      await eventually(() => remote.status().leader !== null && remote.status().leader !== dying);
    }

    await remote.kv.put('watched/a', '1');
    await etcd.stop(NAMES.indexOf(dying), 'SIGKILL');

    // A write on the connection that has just broken would have an unknown outcome.
    await eventually(() => nodeOf(dying)?.state === 'down');
    for (const value of ['2', '3', '4']) {
      await remote.kv.put('watched/a', value, { deadlineMs: PATIENCE_MS });
      await pause(50);
    }

    await eventually(() => heard.length >= 4);
    expect(heard).toEqual(['1', '2', '3', '4']);
    ended.abort();
    await watching;
    await etcd.start(NAMES.indexOf(dying));
    await eventually(() => remote.status().nodes.every(({ state }) => state === 'up'));
  });

  it('refuses writes at the quota, reports the alarm, and accepts writes after compaction, defragmentation and disarming', async () => {
    const fill = async (): Promise<void> => {
      for (let i = 0; i < 200; i += 1) await remote.kv.put('filler', 'x'.repeat(QUOTA_BYTES / 24));
    };

    await expect(fill()).rejects.toMatchObject({ kind: 'STORAGE_FULL', outcome: 'definite' });
    await eventually(() =>
      remote.status().nodes.some(({ alarms = [] }) => alarms.includes('no-space')),
    );

    expect(troublesOf(remote)[0]).toBe('alarm');
    await remote.act({ type: 'compact', revision: null });
    await remote.act({ type: 'defragment', nodes: remote.status().nodes.map(({ id }) => id) });
    await remote.act({ type: 'disarm' });
    await eventually(() => remote.status().nodes.every(({ alarms = [] }) => alarms.length === 0));
    expect(await remote.kv.put('filler', 'small')).toMatchObject({ revision: expect.any(Number) });
    expect(troublesOf(remote).filter((id) => id === 'alarm' || id === 'quota-near')).toEqual([]);
  });
});
