import { describe, expect, it, vi } from 'vitest';
import type { KvClient } from '../../../src/client/kv-client.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { VirtualClients } from '../../support/virtual-clients.ts';
import { contextOf, fakeCluster } from '../fake-cluster.ts';

describe.each(['lock job', 'claim job here'])('%s', (command) => {
  async function run(kv: KvClient, flags = '') {
    const runExternalProgram = vi.fn(async () => 0);
    const context = contextOf(Object.assign(fakeCluster(), { kv }), { runExternalProgram });
    const { exit } = await runShellLine(`${command} ${flags} -- work`, context);
    return { exit, runs: runExternalProgram.mock.calls.length };
  }

  async function outage(world: VirtualClients): Promise<void> {
    const heal = world.cut();
    await world.sleep(25_000);
    heal();
  }

  it.each([
    ['exits with 4 if it finds no quorum at its start', '', { exit: 4, runs: 0 }],
    ['waits for a quorum if --deadline asks for that', '--deadline 1m', { exit: 0, runs: 1 }],
  ])('%s', (_, flags, expected) =>
    VirtualClients.run(async (kv, world) => {
      void outage(world);
      expect(await run(kv, flags)).toEqual(expected);
    }),
  );

  it('says that the program did not run without a quorum', () =>
    VirtualClients.run(async (kv, world) => {
      void outage(world);
      const context = contextOf(Object.assign(fakeCluster(), { kv }), {
        runExternalProgram: async () => 0,
      });
      expect((await runShellLine(`${command} -- work`, context)).lines[0]).toContain(
        'The program did not run.',
      );
    }));

  it('keeps waiting for a holder through an outage that outlasts its lease', () =>
    VirtualClients.run(async (kv, world) => {
      const holder = await kv.lock('job', { ttlMs: 100_000 });
      const result = run(kv);
      await world.sleep(1_000);
      await outage(world);
      await holder.release();
      expect(await result).toEqual({ exit: 0, runs: 1 });
    }));
});
