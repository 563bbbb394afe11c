import { expect, it } from 'vitest';
import { asNodeId, type NodeId } from '../../../src/base/brand.ts';
import type { NodeProcessState } from '../../../src/cluster/driver.ts';
import { FaultController, type FaultHost } from '../../../src/cluster/faults/fault-controller.ts';
import { EMPTY_LEDGER } from '../../../src/cluster/faults/ledger.ts';

const [n1, n2, n3] = ['n1', 'n2', 'n3'].map(asNodeId) as [NodeId, NodeId, NodeId];

function fakeHost() {
  const states = new Map<NodeId, NodeProcessState>();
  let ledger = EMPTY_LEDGER;
  const unused = () => Promise.reject(new Error('This is not used.'));
  const host: FaultHost = {
    lock: (work) => work(),
    read: async () => ledger,
    write: async (next) => {
      ledger = next;
    },
    now: () => 0,
    members: async () => [n1, n2, n3],
    state: async (node) => states.get(node) ?? 'up',
    control: async (node, verb) => {
      if (states.get(node) !== 'down') states.set(node, verb === 'pause' ? 'paused' : 'up');
      return null;
    },
    push: async (node) => {
      if (states.get(node) === 'down') throw new Error('It is not running.');
    },
    recordEnded: unused,
    losePower: unused,
    corrupt: unused,
  };

  return { host, states, commands: () => ledger.faults.map(({ command }) => command) };
}

it("ends a console's pause of a node that was resumed from outside, and leaves that of a script", async () => {
  const { host, states, commands } = fakeHost();
  const attached = new FaultController(host, 'console');
  const script = new FaultController(host, 'cli');
  await attached.set({ type: 'pause', nodes: [n1, n2], forMs: null });
  await script.set({ type: 'pause', nodes: [n3], forMs: null });
  states.set(n1, 'up').set(n3, 'up');
  for (const controller of [attached, script]) await controller.endOvertakenPauses();
  expect(commands()).toEqual(['pause n2', 'pause n3']);
});

it('does not try to notify a paused node that has been killed', async () => {
  const { host, states } = fakeHost();
  const controller = new FaultController(host, 'cli');
  await controller.set({ type: 'pause', nodes: [n1], forMs: null });
  states.set(n1, 'down');
  expect((await controller.heal(null)).text).toBe('healed pause n1');
});
