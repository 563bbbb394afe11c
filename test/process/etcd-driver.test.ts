import { describe } from 'vitest';
import { poll } from '../../src/base/wait.ts';
import { openEtcdCluster } from '../../src/drivers/etcd/open-etcd.ts';
import { type DriverUnderTest, describeDriverContract } from '../support/driver-contract.ts';
import { startEtcdMembers } from '../support/etcd-members.ts';
import { startEtcdUnderTest } from '../support/etcd-under-test.ts';
import { needs } from '../support/programs.ts';

describe('the driver of etcd', needs('etcd'), () => {
  describeDriverContract(() => startEtcdUnderTest(), {
    capabilities: [
      'process-faults',
      'link-faults',
      'stream-links',
      'transfer-leadership',
      'member-changes',
      'compaction',
      'defragmentation',
      'confirmed-changes',
      'alarms',
      'stop-cluster',
      'detach',
    ],
    isWritable: true,
    showsLog: false,
  });
});

const HOSTS = ['ip-10-26-0-11', 'ip-10-26-0-12', 'ip-10-26-0-13'];

async function openLikeKubeadm(): Promise<DriverUnderTest> {
  const etcd = await startEtcdMembers({
    names: HOSTS.map((host) => `${host}.ec2.internal`),
    isSecure: true,
    isHidden: true,
  });

  const [, firstId = ''] = (await etcd.etcdctl('endpoint', 'status')).split(', ');
  await etcd.etcdctl('move-leader', firstId, '--endpoints', etcd.urls.join());
  const driver = await openEtcdCluster(etcd.urls.slice(0, 1), {
    watch: true,
    credentials: etcd.credentials,
  });

  return {
    driver,
    run: (work) => work,
    until: async (isSo, timeoutMs) => (await poll(isSo, { timeoutMs })) !== null,
    close: () => driver.close().then(etcd.close),
  };
}

describe(
  'the driver of etcd with TLS, host names, one endpoint and no gateway',
  needs('etcd'),
  () => {
    describeDriverContract(openLikeKubeadm, {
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
      ids: HOSTS,
      unknown: HOSTS.slice(1),
    });
  },
);
