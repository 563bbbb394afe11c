import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { CoreCluster } from '../../support/core-cluster.ts';

const STEP_MS = 5;

/**
 * Kills the leader n1. Each disk then takes `voteMs` for a term or vote. Returns the time until a
 * new leader has committed.
 */
function failOver(seed: number, voteMs: readonly number[], limitMs: number): number {
  const ids = ['n1', ...voteMs.map((_, at) => `n${at + 2}`)];
  const cluster = new CoreCluster({ ids, seed, quickDisks: false }).startAll();
  const doneAt = new Map<object, number>();
  const run = (writeMs: (id: string) => number): void => {
    while (cluster.wire[0] !== undefined) cluster.deliver(cluster.wire[0]);
    for (const { id, unsynced } of cluster.up()) {
      for (let [oldest] = unsynced; oldest !== undefined; [oldest] = unsynced) {
        const { persist } = oldest;
        const takesMs =
          (persist?.hardState ? writeMs(id) : 0) + (persist?.entries.length ? writeMs(id) / 4 : 0);
        if (!doneAt.has(oldest)) doneAt.set(oldest, cluster.now + takesMs);
        if ((doneAt.get(oldest) ?? 0) > cluster.now) break;
        cluster.persist(id);
      }
      cluster.tick(id);
    }

    cluster.advance(STEP_MS);
  };

  const n1 = asNodeId('n1');
  cluster.step(n1, { type: 'campaign' });
  for (let step = 0; step < 40; step += 1) run(() => 0);
  expect(cluster.leader()).toBe(n1);
  const { commitIndex } = cluster.checker;
  const killedAt = cluster.now;
  cluster.crash(n1);
  for (const { id } of cluster.up()) cluster.step(id, { type: 'peer-closed', peer: n1 });
  while (cluster.checker.commitIndex === commitIndex && cluster.now - killedAt < limitMs) {
    run((id) => voteMs[ids.indexOf(id) - 1] ?? 0);
  }

  return cluster.now - killedAt;
}

const slowestOf = (voteMs: readonly number[], limitMs: number): number =>
  Math.max(...Array.from({ length: 20 }, (_, seed) => failOver(seed + 1, voteMs, limitMs)));

describe('an election after the leader has died', () => {
  it.each([[[800, 800]], [[800, 0]], [[400, 400]], [[800, 800, 800, 800]], [[800, 800, 0, 0]]])(
    'ends although votes take %j ms to store',
    (voteMs) => expect(slowestOf(voteMs, 15_000)).toBeLessThan(15_000),
  );

  it('stays short on quick disks', () => expect(slowestOf([0, 0], 15_000)).toBeLessThan(250));
});
