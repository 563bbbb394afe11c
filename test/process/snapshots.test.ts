import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { asLogIndex } from '../../src/base/brand.ts';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import { readLastLogFileLines } from '../../src/hosting/local/processes/node-log-file.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { restartAll } from './embedded-nodes.ts';
import { ids, leaderOf, until } from './in-home.ts';

const ENTRIES = 20;
const KEYS = 120;
/** The puts of a batch share a log entry. */
const BATCH = 5;
const ELECTION_MS = 1_000;

describe('a cluster that takes snapshots', () => {
  it('compacts its log, sends a snapshot to a node that was down, and has every key after a restart', async () => {
    const cluster = await embeddedCluster({ snapshotEntries: ENTRIES, electionMs: ELECTION_MS });
    const { dir } = cluster;
    const client = await cluster.client();
    /** Returns the index of the last entry. */
    const write = async (from: number, to: number): Promise<number> => {
      let last = 0;
      for (let first = from; first < to; first += BATCH) {
        const puts = Array.from({ length: BATCH }, (_, i) =>
          client.put(`key/${first + i}`, `value ${first + i}`),
        );
        last = Math.max(...(await Promise.all(puts)).map(({ index }) => index));
      }
      return last;
    };
    const leader = await leaderOf(client, ids(3));
    const away = ids(3).find((id) => id !== leader) ?? leader;
    const awayFrom = await write(0, KEYS / 3);
    await cluster.stopNode(away);
    // The leader keeps the log for a follower that answered within two election timeouts.
    await until(async () => {
      const { peers } = await client.status(leader);
      return (peers.find(({ id }) => id === away)?.heardAgoMs ?? 0) > 2 * ELECTION_MS;
    });
    for (let part = 1, index = awayFrom; part < 3; part += 1) {
      const indexBefore = index;
      index = await write((part * KEYS) / 3, ((part + 1) * KEYS) / 3);
      await until(async () =>
        (await client.status(leader)).snapshotIndex >= indexBefore ? true : null,
      );
    }
    const { compactedIndex, snapshotIndex } = await client.status(leader);
    expect(compactedIndex).toBeGreaterThan(awayFrom);
    expect(compactedIndex).toBeLessThanOrEqual(snapshotIndex);
    await expect(client.logRows(leader, asLogIndex(1), 10)).rejects.toMatchObject({
      kind: 'COMPACTED',
    });
    // Another snapshot may come between the two questions.
    const [first] = await until(async () => {
      const from = asLogIndex((await client.status(leader)).compactedIndex + 1);
      return client.logRows(leader, from, 10).catch(() => null);
    });
    expect(first?.index).toBeGreaterThan(compactedIndex);
    const files = await readdir(join(clusterFilePaths.data(dir, leader), 'snap'));
    expect(files.filter((name) => !name.includes('history')).length).toBeLessThanOrEqual(3);

    await cluster.startNode(away);
    await until(async () => {
      const status = await client.status(away).catch(() => null);
      return status !== null && status.keys === KEYS ? true : null;
    });
    expect((await readLastLogFileLines(dir, away, 50)).join('\n')).toMatch(
      /"message":"snapshot".*"state":"installed"/,
    );

    await restartAll(cluster);
    await leaderOf(client, ids(3));
    for (const id of ids(3)) expect((await client.status(id)).compactedIndex).toBeGreaterThan(0);
    for (let key = 0; key < KEYS; key += 7) {
      expect((await client.get(`key/${key}`)).kv?.value).toBe(`value ${key}`);
    }
    expect((await client.range({ countOnly: true })).count).toBe(KEYS);
  });
});
