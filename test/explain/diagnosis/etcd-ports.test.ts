import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { reservePorts } from '../../../src/hosting/system/ports.ts';
import { cli } from '../../cli/fake-io.ts';
import {
  configure,
  reaches,
  root,
  setUpRealNodes,
  start,
  urlOf,
} from '../../store/node/real-nodes.ts';

setUpRealNodes();

it.each([true, false])(
  "warns of a port of etcd's API only if it is blocked (%s), and exits with 0",
  async (isBlocked) => {
    const { basePort, release } = await reservePorts();
    onTestFinished(release);
    const url = `http://127.0.0.1:${isBlocked ? basePort + 1 : basePort}`;
    configure('n1', ['n1'], { etcdApi: { port: basePort, noLogin: true, url } });
    await start('n1');
    await reaches('n1', { role: 'leader' });
    const { exit, out } = await cli(
      ['doctor', '--url', urlOf('n1'), '--token-file', join(root, 'admin')],
      {
        opensRealClusters: true,
      },
    );

    expect([exit, out.includes("cannot reach etcd's API on n1")]).toEqual([0, isBlocked]);
  },
);
