import { describe, expect, it } from 'vitest';
import { poll } from '../../src/base/wait.ts';
import type { ClusterDriver } from '../../src/cluster/driver.ts';
import { openEtcdCluster } from '../../src/drivers/etcd/open-etcd.ts';
import { NO_CREDENTIALS } from '../../src/drivers/etcd/transport/transport.ts';
import { runShellLine } from '../../src/shell/run-line.ts';
import { type DriverUnderTest, describeDriverContract } from '../support/driver-contract.ts';
import { portServingOnly, startEtcdMembers } from '../support/etcd-members.ts';
import { imitateNewerEtcd } from '../support/newer-etcd.ts';
import { needs } from '../support/programs.ts';
import { type Relay, startSlowRelay } from '../support/slow-relay.ts';

const IDS = ['m1', 'm2', 'm3'];
const slowLink = (endpoint: string) =>
  startSlowRelay(endpoint, { roundTripMs: 60, bytesPerMs: 1_000 });

async function slowGateway(endpoint: string): Promise<Relay> {
  const gateway = await portServingOnly('HTTP', `http://${endpoint}`);
  const link = await slowLink(new URL(gateway.url).host);
  const close = () => {
    link.close();
    gateway.close();
  };
  return { ...link, close };
}

describe.each([
  ['on a slow and distant link', slowLink],
  ['with only its gateway on such a link', slowGateway],
  ['with the differences of 3.6 and 3.7', imitateNewerEtcd],
])('the driver of etcd %s', needs('etcd'), (_, openRelay) => {
  let driver: ClusterDriver;
  let direct: ClusterDriver;
  const open = async (): Promise<DriverUnderTest> => {
    const etcd = await startEtcdMembers({ names: IDS, isHidden: true });
    const relays = await Promise.all(etcd.endpoints.map(openRelay));
    const urls = relays.map(({ endpoint }) => `http://${endpoint}`);
    driver = await openEtcdCluster(urls, { watch: true, credentials: NO_CREDENTIALS });
    direct = await openEtcdCluster(etcd.urls, { watch: false, credentials: NO_CREDENTIALS });
    return {
      driver,
      run: (work) => work,
      until: async (isSo, timeoutMs) => (await poll(isSo, { timeoutMs })) !== null,
      close: async () => {
        await Promise.all([driver.close(), direct.close()]);
        for (const relay of relays) relay.close();
        await etcd.close();
      },
    };
  };
  describeDriverContract(open, {
    capabilities: [
      'transfer-leadership',
      'member-changes',
      'compaction',
      'defragmentation',
      'confirmed-changes',
      'alarms',
    ],
    isWritable: true,
    showsLog: false,
    ids: IDS,
  });

  const run = (line: string) =>
    runShellLine(line, { driver, marked: [], cursor: null, signal: new AbortController().signal });
  /** etcd replays these in one message, which needs 1.5 s on the slow link. */
  const writeMuch = async (key: string) => {
    for (let version = 0; version < 5; version += 1) await direct.kv.put(key, 'x'.repeat(300_000));
  };

  it('advises the revert of the newest change alone', async () => {
    await writeMuch('app/large');
    const { revision } = await direct.kv.put('app/newest', 'here');
    await direct.kv.put('other', '1');
    expect((await run('revert --prefix app/')).lines.join('\n')).toContain(`--to ${revision - 1}`);
  });

  it('lists the changes of deleted keys, for which no present key gives a bound', async () => {
    await writeMuch('gone/large');
    const { revision } = await direct.kv.delete('gone/large');
    await direct.kv.put('other', '2');
    expect(await run('history --prefix gone/ --limit 1')).toMatchObject({
      exit: 0,
      json: { changes: [{ revision }] },
    });
    expect(await driver.kv.history('gone/large', { limit: 1 })).toMatchObject({
      versions: [{ type: 'delete', revision }],
    });
  });
});
