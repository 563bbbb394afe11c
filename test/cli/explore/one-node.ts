import { afterAll } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { lazyValue } from '../../../src/base/once.ts';
import type { TrialCluster } from '../../../src/cli/explore/trial.ts';
import { ClusterClient } from '../../../src/client/cluster-client.ts';
import { EtcdNodes, tokenOf } from '../../store/net/etcd-api/nodes.ts';

/** A node in this process, which the tests of a file share. It starts at the first call. */
export function shareOneNode(): () => Promise<TrialCluster & { readonly served: EtcdNodes }> {
  const served = new EtcdNodes();
  let admin: ClusterClient | undefined;
  afterAll(() => {
    admin?.close();
    return served[Symbol.asyncDispose]();
  });

  return lazyValue(async () => {
    await served.start(1, { noLogin: true }, { faults: { enabled: true, planFile: 'plan.json' } });
    admin = new ClusterClient({
      endpoints: [{ id: 'n0', url: served.urlOf(0) }],
      token: tokenOf('admin'),
    });
    return {
      admin,
      served,
      nodes: [asNodeId('n0')],
      env: { ...process.env, ETCDCTL_ENDPOINTS: served.endpoints[0] },
    };
  });
}
