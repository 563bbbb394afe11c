import { expect, it } from 'vitest';
import { createSeededRandom } from '../../../src/base/random.ts';
import type { ClusterClient } from '../../../src/client/cluster-client.ts';
import type { ReadOptions } from '../../../src/client/kv-client.ts';
import { ClientMachine } from '../../../src/lab/sim/clients/client-machine.ts';
import { inCluster } from '../../support/in-cluster.ts';

function abortAfter(kv: ClusterClient, ms: number): AbortSignal {
  const stop = new AbortController();
  kv.runtime.clock.after(ms, () => stop.abort());
  return stop.signal;
}

const FORMS: Readonly<Record<string, (kv: ClusterClient) => ReadOptions>> = {
  'a read with a deadline': () => ({ deadlineMs: 400 }),
  'a read with a signal': (kv) => ({ signal: abortAfter(kv, 400) }),
  'a read with a very short signal': (kv) => ({ signal: abortAfter(kv, 30) }),
  'a stale read with a deadline': () => ({ consistency: 'stale', deadlineMs: 400 }),
  'a stale read with a signal': (kv) => ({ consistency: 'stale', signal: abortAfter(kv, 400) }),
};

it.each(Object.entries(FORMS))('%s leaves a leader that hangs', (_, optionsOf) =>
  inCluster(async ({ kv, cluster, leader, pause }) => {
    const read = () => kv.get('k', optionsOf(kv)).catch(() => null);
    const pausedAt = cluster.queue.now;
    leader.pause();
    while ((await read()) === null) await pause(50);
    expect(cluster.queue.now - pausedAt).toBeLessThan(3_000);
    expect(await read()).not.toBeNull();
  }),
);

it('leaves a hung node to which a client with stale reads has never connected', () =>
  inCluster(async ({ cluster }) => {
    cluster.nodes.values().next().value?.pause();
    const machine = new ClientMachine(cluster, 'reader', createSeededRandom(1));
    // The client's first guess is then the first node.
    const kv = machine.connect(undefined, { runtime: { ...machine.runtime, random: () => 0 } });
    const read = () => kv.get('k', { consistency: 'stale', deadlineMs: 400 }).catch(() => null);
    await read();
    expect(await read()).not.toBeNull();
  }));

it('does not search for a leader because a program aborts its calls before a healthy one can answer', () =>
  inCluster(async ({ cluster, pause }) => {
    const methods = new Set<string>();
    const kv = new ClientMachine(cluster, 'hasty', createSeededRandom(1)).connect(
      (_, send) =>
        (method, ...rest) => {
          methods.add(method);
          return send(method, ...rest);
        },
    );

    await kv.get('k');
    methods.clear();
    for (let round = 0; round < 20; round += 1) {
      const stop = new AbortController();
      const read = kv.get('k', { signal: stop.signal });
      stop.abort();
      await expect(read).rejects.toMatchObject({ name: 'AbortError' });
      await pause(100);
    }

    expect([...methods]).toEqual(['kv.get']);
  }));
