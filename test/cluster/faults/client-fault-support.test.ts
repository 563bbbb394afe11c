import { expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { FaultController, type FaultHost } from '../../../src/cluster/faults/fault-controller.ts';
import { EMPTY_LEDGER } from '../../../src/cluster/faults/ledger.ts';

const NODES = ['n1', 'n2', 'n3'].map(asNodeId);

it('refuses a fault of clients on nodes without them, before it stores or sends anything', async () => {
  const unused = () => Promise.reject(new Error('The fault was not refused.'));
  const host: FaultHost = {
    lock: (work) => work(),
    read: async () => EMPTY_LEDGER,
    now: () => 0,
    members: async () => NODES,
    state: async () => 'up',
    write: unused,
    recordEnded: unused,
    control: unused,
    losePower: unused,
    corrupt: unused,
    push: unused,
  };

  const action = {
    type: 'lose-reply',
    client: null,
    nodes: NODES.slice(0, 1),
    share: 1,
    count: 1,
    nth: 2,
    forMs: null,
  } as const;

  await expect(new FaultController(host, 'cli').set(action)).rejects.toThrow('neither on etcd');
});
