/** Which disk has the most, and what is said of the others. */

import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { asWallClockTime } from '../../../../src/base/brand.ts';
import {
  describeChoice,
  describeDisk,
  warnOfUnreadable,
} from '../../../../src/commands/backup/wording.ts';
import {
  DISK_FILE,
  encodeChecked,
  PEER_DISKS_FILE,
} from '../../../../src/store/node/data/disk-files.ts';
import { DIVERGENCE_FILE } from '../../../../src/store/node/data/divergence-file.ts';
import { replayLog } from '../../../../src/store/offline/recovery/folder-facts.ts';
import { losesNothing } from '../../../../src/store/offline/recovery/plan.ts';
import { planFromFolders } from '../../../../src/store/offline/recovery/survivors.ts';
import { readStoppedNodeData } from '../../../../src/store/offline/stopped-node.ts';
import { acquireDirectoryLock } from '../../../../src/store/storage/lock.ts';
import { CLUSTER_ID, entriesOf, startAndStopNode, writeNode } from './written-node.ts';

let home = '';
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'raftkv-survivors-'));
});
afterEach(() => rmSync(home, { recursive: true }));

const dirsOf = (count: number): ReadonlyMap<string, string> =>
  new Map(Array.from({ length: count }, (_, i) => [`n${i + 1}`, join(home, `n${i + 1}`)]));

async function plan(count: number, logs: Readonly<Record<string, readonly number[]>>) {
  const dirs = dirsOf(count);
  for (const [id, terms] of Object.entries(logs)) await writeNode(dirs.get(id) ?? '', id, terms);
  return planFromFolders(dirs, [...dirs.keys()]);
}

function damage(file: string, at: number): void {
  const bytes = readFileSync(file);
  bytes[at] = (bytes[at] ?? 0) ^ 1;
  writeFileSync(file, bytes);
}

describe('the plan of a recovery', () => {
  it('takes the log with the newest term, then the longest, as an election would', async () => {
    const planned = await plan(5, { n2: [1, 1, 1, 1], n4: [1, 1, 3] });
    const { best, nodes, source } = planned;
    expect(best.id).toBe('n4');
    expect([best.last, best.lastTime, losesNothing(planned)]).toEqual([
      { index: 3, term: 3 },
      3_000,
      false,
    ]);
    expect(nodes.map(({ state }) => state)).toEqual(['lost', 'whole', 'lost', 'whole', 'lost']);
    const state = await replayLog(source);
    expect([state.size, state.revision, state.get('k3')?.value]).toEqual([3, 3, 'of term 3']);
  });

  it('never gives up an entry that a disk knows to be committed for a newer term', async () => {
    // Entry 2 of term 2 was committed together with one of term 4, which no disk here has (Raft,
    // figure 8).
    const { best } = await plan(5, { n4: [1, 2, 2, 2], n5: [1, 3] });
    expect(best.id).toBe('n4');
  });

  it('chooses no log if two disks have committed entries of different terms', async () => {
    await expect(plan(3, { n1: [1, 2, 2, 2], n2: [1, 3, 3, 3] })).rejects.toThrow(
      'n1 and n2 have committed different entries',
    );
  });

  it('chooses no log if two disks have committed different entries in the same term', async () => {
    await plan(5, { n1: [1, 1, 1, 1], n2: [1, 1, 1, 1] });
    for (const [name, id] of ['n1', 'n2'].entries()) {
      writeFileSync(
        join(home, id, PEER_DISKS_FILE),
        encodeChecked({ clusterId: CLUSTER_ID, peers: {}, lineage: [[1, 1, 2, name]] }),
      );
    }
    await expect(plan(5, {})).rejects.toThrow('n1 and n2 have committed different entries');
  });

  it.each([{ data: entriesOf([7])[0]?.data ?? '' }, { time: asWallClockTime(2_500) }])(
    'compares the entries themselves on disks without a lineage (%o)',
    async (change) => {
      const terms = [1, 1, 1, 1, 1, 1];
      const forked = entriesOf(terms).map((entry) =>
        entry.index > 1 ? { ...entry, ...change } : entry,
      );
      await writeNode(join(home, 'n2'), 'n2', terms, forked);
      await expect(plan(5, { n1: [1, 1, 1, 1] })).rejects.toThrow(
        'n1 and n2 have committed different entries',
      );
    },
  );

  it('passes over a diverged disk and says so, but takes it with a warning if no other is left', async () => {
    await plan(5, { n1: [1, 1, 1, 1], n2: [1, 1, 1] });
    writeFileSync(join(home, 'n1', DIVERGENCE_FILE), '{}');
    const planned = await plan(5, {});
    expect([planned.best.id, planned.nodes[0]?.state]).toEqual(['n2', 'damaged']);
    expect(describeChoice(planned)[1]).toMatch(/^n1 has a longer log, up to entry 4.* diverged/);
    rmSync(join(home, 'n2'), { recursive: true });
    expect(describeChoice(await plan(5, {}))[1]).toMatch(/^WARNING: the data of n1 have diverged/);
  });

  it('reports that two of four disks have all acknowledged writes', async () => {
    const planned = await plan(4, { n1: [1, 1], n3: [1, 1, 1] });
    expect([losesNothing(planned), planned.best.last.index]).toEqual([true, 3]);
  });

  it('refuses while a majority is whole, when nothing is left, and while a node runs', async () => {
    await expect(plan(3, { n1: [1], n2: [1] })).rejects.toThrow(/a majority is intact \(n1, n2\)/);
    rmSync(join(home, 'n2'), { recursive: true });
    const lock = await acquireDirectoryLock(join(home, 'n1'), 'node');
    await expect(planFromFolders(dirsOf(3), ['n1', 'n2', 'n3'])).rejects.toThrow(
      /A node is running on .*n1 \(process \d+\)/,
    );
    await lock.release();
    rmSync(join(home, 'n1'), { recursive: true });
    await expect(planFromFolders(dirsOf(3), ['n1', 'n2', 'n3'])).rejects.toThrow(
      /Restore a backup/,
    );
  });

  it('counts a node with a damaged log as damaged, and uses what is before the damage', async () => {
    await writeNode(join(home, 'n1'), 'n1', [1, 1, 1, 1, 1, 1]);
    const [segment = ''] = readdirSync(join(home, 'n1', 'wal'));
    const file = join(home, 'n1', 'wal', segment);
    const whole = readFileSync(file);
    damage(file, whole.indexOf('k3'));
    const planned = await planFromFolders(dirsOf(3), ['n1', 'n2', 'n3']);
    expect([planned.nodes[0]?.state, planned.best.last.index, losesNothing(planned)]).toEqual([
      'damaged',
      2,
      false,
    ]);
  });

  it('still counts a node as damaged after a start has cut off the damage', async () => {
    await plan(5, { n1: [1, 1, 1, 1, 1, 1], n2: [1, 1, 1] });
    const [segment = ''] = readdirSync(join(home, 'n1', 'wal'));
    const file = join(home, 'n1', 'wal', segment);
    damage(file, readFileSync(file).indexOf('k3'));
    await startAndStopNode(join(home, 'n1'), 'n1');
    const planned = await plan(3, {});
    expect([planned.nodes.map(({ state }) => state), losesNothing(planned)]).toEqual([
      ['damaged', 'whole', 'lost'],
      false,
    ]);
  });

  it.each([
    ['only one of them refuses the other', ['n1'], '2', 'whole'],
    ['they refuse each other for another run', ['n1', 'n2'], '2', 'damaged'],
    ['they refuse each other for a run that began too early', ['n1', 'n2'], '1', 'damaged'],
  ])('judges two disks of five if %s', async (_, refusers, knownRun, state) => {
    await plan(5, { n1: [1, 1, 1], n2: [1, 1] });
    const history = {
      disk: '0'.repeat(16),
      beganEmpty: true,
      runs: [
        { number: 1, id: '1'.repeat(16), term: 0, index: 0 },
        { number: 2, id: '3'.repeat(16), term: 1, index: 2 },
      ],
    };
    const otherRun = {
      disk: history.disk,
      run: { number: 1, id: knownRun.repeat(16) },
      term: 1,
      index: knownRun === '1' ? 3 : 1,
    };
    const known = {
      ...otherRun,
      url: 'ws://127.0.0.1:1',
      ip: '127.0.0.1',
      formerDisks: [],
      formerUrl: null,
    };
    for (const id of ['n1', 'n2']) {
      writeFileSync(join(home, id, DISK_FILE), encodeChecked({ history }));
    }
    for (const id of refusers) {
      writeFileSync(
        join(home, id, PEER_DISKS_FILE),
        encodeChecked({ peers: { n1: known, n2: known } }),
      );
    }

    const { nodes } = await plan(5, {});
    expect(nodes.slice(0, 2).map((node) => node.state)).toEqual([state, state]);
  });

  it('advises a local cluster without any data to restore a backup with as many nodes, or to begin again', async () => {
    await expect(
      planFromFolders(dirsOf(3), ['n1', 'n2', 'n3'], {
        clusterFlags: { cluster: 'demo' },
        savedFiles: [],
        memory: [],
      }),
    ).rejects.toThrow(/restore FILE 3 --cluster demo --replace\n.*rm --cluster demo\n.*quarantine/);
  });
});

describe('the data of a stopped node', () => {
  it('is read without a change, and damage is reported with its position', async () => {
    const dir = join(home, 'n1');
    await writeNode(dir, 'n1', [1, 1, 2, 2]);
    const everything = (): readonly unknown[] =>
      readdirSync(dir, { recursive: true, withFileTypes: true }).map((entry) => [
        entry.name,
        entry.isFile() ? readFileSync(join(entry.parentPath, entry.name), 'latin1') : '',
      ]);

    const before = everything();
    expect(await readStoppedNodeData(dir)).toMatchObject({
      owner: { nodeId: 'n1' },
      hardState: { term: 2, votedFor: null },
      last: { index: 4, term: 2 },
      commitIndex: 2,
      configuration: null,
      damage: [],
      isWhole: true,
    });

    expect(everything()).toEqual(before);
    damage(join(dir, 'meta-b'), 30);
    const oneCopy = await readStoppedNodeData(dir);
    expect([oneCopy.isWhole, oneCopy.damage.map(({ file }) => file)]).toEqual([
      true,
      [join(dir, 'meta-b')],
    ]);

    damage(join(dir, 'meta-a'), 30);
    expect(await readStoppedNodeData(dir)).toMatchObject({
      isWhole: false,
      hardState: null,
      last: { index: 4 },
    });
  });
});

it('reports a missing folder without the advice for a mistyped path', async () => {
  const { nodes } = await plan(3, { n1: [1] });
  expect(nodes[1]?.problem).toBe(`There is no folder ${join(home, 'n2')}.`);
});

describe('a folder that cannot be read', () => {
  const recoverWithout = async (logs: Readonly<Record<string, readonly number[]>>) => {
    await writeNode(join(home, 'n1'), 'n1', [1, 1, 1]);
    writeFileSync(join(home, 'n1', 'format.json'), '{"format":99,"release":"9.0.0"}');
    return plan(3, logs);
  };

  it('is not called lost if it is the only one', async () => {
    const { message } = await recoverWithout({}).catch((error) => error);
    expect(message).toMatch(/n1 cannot be read, but may be intact.*\n.*release 9\.0\.0/);
    expect(message).not.toMatch(/No disk has|raftkv-tui (rm|restore)/);
  });

  it('does not prevent a recovery from another one', async () => {
    const planned = await recoverWithout({ n2: [1, 1] });
    expect(planned.best.id).toBe('n2');
    expect(planned.nodes.map(describeDisk)[0]).toMatch(/^n1 {2}unreadable: /);
    expect(warnOfUnreadable(planned)).toEqual([
      expect.stringContaining('the data of n1 cannot be read'),
    ]);
  });
});
