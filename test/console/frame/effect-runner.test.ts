import { expect, it } from 'vitest';
import type { ClusterActionResult } from '../../../src/ops/cluster/driver.ts';
import { ConsoleSession } from '../../support/console-session.ts';

it.each([
  ['link n1 n2 --drop 1', 'cut n1 n2'],
  ['link n1 n2 --drop 100% --both --for 5s', 'cut n1 n2 --both --for 5s'],
  ['link n1 n2 --drop 30%', 'link n1 n2 --drop 30%'],
])('lists %s among the events as %s', async (line, text) => {
  const session = new ConsoleSession();
  await session.press(':', line, 'enter');
  expect(session.state.events.items.filter(({ kind }) => kind === 'command')).toMatchObject([{ text }]);
});

// The bug: the wall was drawn before the nodes had their rules, and a write that was typed then reached the isolated node.
it.each(['put color blue', 'at n1 put color blue', 'del color', 'lease grant 10s'])(
  'sends %s only after the fault that was asked for before it',
  async (line) => {
    const session = new ConsoleSession();
    const injected = Promise.withResolvers<ClusterActionResult>();
    const finished = () => session.state.events.items.filter(({ kind }) => kind === 'command').map(({ text }) => text);
    session.cluster.onAct = () => injected.promise;
    await session.press(':', 'put color red', 'enter', ':', 'isolate n2', 'enter', ':', line, 'enter');
    expect(finished()).toEqual(['put color red']);
    injected.resolve({ text: 'isolate n2', fault: 1 });
    await expect.poll(finished).toEqual(['put color red', 'isolate n2', expect.stringContaining(line)]);
  },
);

it('sends a write after a fault that has failed', async () => {
  const session = new ConsoleSession();
  const injected = Promise.withResolvers<ClusterActionResult>();
  session.cluster.onAct = () => injected.promise;
  expect(await session.press(':', 'isolate n2', 'enter', ':', 'put color blue', 'enter')).not.toContain('OK');
  injected.reject(new Error('The ledger cannot be written.'));
  await expect.poll(async () => (await session.driver.kv.get('color')).kv?.value).toBe('blue');
});
