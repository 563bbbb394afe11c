import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { ClusterClient } from '../../src/client/cluster-client.ts';
import { clientOf, contentOf, jsonOf } from './backups.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { runEmbeddedNodes } from './embedded-nodes.ts';

type Change = readonly [revision: number, key: string, value: string | null];

/**
 * Puts and deletes from several callers until it is stopped; resolves with all changes and their
 * revisions.
 */
function writeAll(
  client: ClusterClient,
  callers: number,
  keys: number,
  isDone: () => boolean,
): Promise<readonly Change[]> {
  const changes: Change[] = [];
  const caller = async (own: number): Promise<void> => {
    for (let i = 0; !isDone(); i += 1) {
      // Each key has one writer.
      const key = `k${own}/${(i * 7) % keys}`;
      if (i % 10 === 9) {
        const { deleted, revision } = await client.delete(key);
        if (deleted) changes.push([revision, key, null]);
      } else {
        changes.push([(await client.put(key, `${i}`)).revision, key, `${i}`]);
      }
    }
  };

  return Promise.all(Array.from({ length: callers }, (_, own) => caller(own))).then(() => changes);
}

describe('a backup of a cluster under load', () => {
  it('holds the state of one revision, and has the same hash after a restore', async () => {
    const cluster = await embeddedCluster();
    const cli = (...args: string[]) => jsonOf(cluster.home, ...args);
    const client = await cluster.client();
    // The first writes open the session and fill the store.
    let warmUpWrites = 1_000;
    const earlier = await writeAll(client, 64, 100, () => warmUpWrites-- <= 0);
    let isDone = false;
    const writing = writeAll(client, 64, 100, () => isDone);
    const files = ['a', 'b', 'c'].map((name) => join(cluster.home, `${name}.backup`));
    const backups = [];
    for (const file of files) {
      const backup = await cli('backup', file);
      // Every writer may have had one write in flight, so further ones show that writes continued.
      const { revision } = await client.get('k0/0');
      expect(revision - Number(backup['revision']), 'writes during a backup').toBeGreaterThan(64);
      backups.push(backup);
    }
    isDone = true;
    const changes = await writing;

    const file = files.at(-1) ?? '';
    const made = backups.at(-1) ?? {};
    expect(await cli('backup', '--verify', file)).toMatchObject({
      valid: true,
      hash: made['hash'],
    });
    const revision = Number(made['revision']);
    const expected = new Map<string, string>();
    for (const [at, key, value] of [...earlier, ...changes].toSorted(([a], [b]) => a - b)) {
      if (at > revision) break;
      if (value === null) expected.delete(key);
      else expected.set(key, value);
    }
    expect(changes.some(([at]) => at > revision)).toBe(true);

    const restored = await cli('restore', file, '3', '--cluster', 'second');
    expect(restored).toMatchObject({
      cluster: 'second',
      hash: made['hash'],
      backupRevision: revision,
    });
    await runEmbeddedNodes(cluster.home, 'second');
    const second = await clientOf(cluster.home, 'second');
    expect(await contentOf(second)).toEqual([...expected].toSorted());
    expect(
      await cli('backup', join(cluster.home, 'd.backup'), '--cluster', 'second'),
    ).toMatchObject({ hash: made['hash'] });

    const past = second.watch({ prefix: '', fromRevision: revision + 1 })[Symbol.asyncIterator]();
    await expect(past.next()).rejects.toMatchObject({ kind: 'COMPACTED' });
  });
});
