/** A folder of `init` whose only node runs inside the test's process. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lazyValue } from '../../src/base/once.ts';
import { findFreePorts } from '../../src/hosting/system/ports.ts';
import { cli } from '../cli/fake-io.ts';
import { startEmbeddedNode } from './node-group.ts';

export interface RemoteTestCluster {
  readonly dir: string;
  readonly url: string;
  /** The flags that select it without its folder. */
  readonly addressFlags: string;
  stopNode(): Promise<unknown>;
  /** Also deletes the folder. */
  stop(): Promise<void>;
}

export async function startRemoteCluster(name: string): Promise<RemoteTestCluster> {
  const parent = mkdtempSync(join(tmpdir(), 'raftkv-remote-'));
  const dir = join(parent, name);
  const address = `127.0.0.1:${(await findFreePorts(1))[0]}`;
  await cli(['init', '--node', `n1=${address}`, '--out', dir]);
  const node = await startEmbeddedNode(join(dir, 'n1/node.json'), join(parent, 'node.log'));
  await cli(['put', 'ready', '1', '--deadline', '60s', '--cluster', dir], {
    opensRealClusters: true,
  });

  const url = `wss://${address}`;
  const stopNode = lazyValue(() => node.stop());
  return {
    dir,
    url,
    addressFlags: `--url ${url} --token-file ${dir}/client.token --ca ${dir}/ca.crt`,
    stopNode,
    stop: async () => {
      await stopNode();
      rmSync(parent, { recursive: true, force: true });
    },
  };
}
