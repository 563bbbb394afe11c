/** When `recover` uses the memory that a stop has saved. */
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  asClusterTime,
  asLogIndex,
  asNodeId,
  asTerm,
  asWallClockTime,
} from '../../../../src/base/brand.ts';
import { fileStamp } from '../../../../src/base/file-system.ts';
import { describeChoice } from '../../../../src/commands/backup/wording.ts';
import type { ClusterConfig } from '../../../../src/hosting/local/folder/file-schemas.ts';
import { listKeptPaths, listSavedFiles } from '../../../../src/hosting/local/folder/saved-files.ts';
import {
  markRunSince,
  noteLaunch,
  readSavedMemory,
  writeSavedMemory,
} from '../../../../src/hosting/local/folder/saved-memory.ts';
import { encodeKvCommand } from '../../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../../src/store/kv/commands.ts';
import { KvMachine } from '../../../../src/store/kv/machine.ts';
import { DISK_FILE, encodeChecked } from '../../../../src/store/node/data/disk-files.ts';
import { createSeed } from '../../../../src/store/node/recovery/seed.ts';
import { encodeMachine } from '../../../../src/store/offline/data-folder.ts';
import type { SavedMemory } from '../../../../src/store/offline/recovery/memory-schema.ts';
import {
  buildState,
  judgeMajority,
  planFromFolders,
} from '../../../../src/store/offline/recovery/survivors.ts';
import { CLUSTER_ID, entriesOf, startAndStopNode, writeNode } from './written-node.ts';

const IDS = ['n1', 'n2', 'n3'];
const LIFE = 'a'.repeat(16);
const OTHER_LIFE = 'b'.repeat(16);

let dir = '';
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-memory-'));
});
afterEach(() => rmSync(dir, { recursive: true }));

const data = (id: string) => join(dir, id, 'data');
const dirs = () => new Map(IDS.map((id) => [id, data(id)]));

/** Saves the state of a node that has applied entries with these terms. */
function save(node: string, terms: readonly number[], savedAt = 60_000): SavedMemory {
  const machine = new KvMachine();
  for (const entry of entriesOf(terms)) machine.applyEntry(entry.index, entry.data, entry.time);
  return saveMachine(node, machine, terms, savedAt);
}

function saveMachine(
  node: string,
  machine: KvMachine,
  terms: readonly number[],
  savedAt = 60_000,
): SavedMemory {
  const file = join(dir, `${node}.backup`);
  writeFileSync(file, Buffer.concat([...encodeMachine(machine, savedAt)]));

  const applied = { index: asLogIndex(terms.length), term: asTerm(terms.at(-1) ?? 0) };
  const { revision, size: keys } = machine;
  return {
    node: asNodeId(node),
    file,
    keys,
    revision,
    savedAt,
    life: LIFE,
    applied,
    durableIndex: applied.index,
  };
}

function noteStart(id: string, run: string, life = LIFE) {
  const history = {
    disk: '0'.repeat(16),
    beganEmpty: true,
    runs: [{ number: 1, id: run.repeat(16), term: 0, index: 0 }],
  };
  writeFileSync(join(data(id), DISK_FILE), encodeChecked({ clusterId: CLUSTER_ID, history, life }));
}

const plan = (...memory: readonly SavedMemory[]) =>
  planFromFolders(dirs(), IDS, { clusterFlags: {}, savedFiles: [], memory });

/** The source, the number of keys, and the reasons for which copies are not used. */
async function recover(...memory: readonly SavedMemory[]) {
  const planned = await plan(...memory);
  const source = `${'memory' in planned ? 'memory' : 'disk'} of ${planned.best.id}`;
  return [source, (await buildState(planned)).size, ...planned.reasons.map(({ kind }) => kind)];
}

describe('saved memory', () => {
  it('is used from the node that has applied the most, and is named with its time', async () => {
    await writeNode(data('n1'), 'n1', [1, 1]);
    const memory = [save('n2', [1, 1, 1]), save('n3', [1, 1, 1, 1])];
    expect(await recover(...memory)).toEqual(['memory of n3', 4]);
    expect(describeChoice(await plan(...memory)).join('\n')).toMatch(
      /1970-01-01T00:01:00.000Z in \S+n3\.backup.*etcd's API/s,
    );
  });

  it('keeps the clock and the deadlines of its keys, at level 7', async () => {
    await writeNode(data('n1'), 'n1', [1]);
    const machine = new KvMachine();
    const commands: KvCommand[] = [
      { type: 'raise-level', level: 7, request: null },
      {
        type: 'put-all',
        puts: [{ key: 'k', value: 'v', ttlMs: 1_000 }],
        perRevision: 1,
        lease: null,
        request: null,
        reading: asClusterTime(7_000),
      },
    ];
    for (const [at, command] of commands.entries()) {
      machine.applyEntry(asLogIndex(at + 1), encodeKvCommand(command), asWallClockTime(0));
    }

    const state = await buildState(await plan(saveMachine('n2', machine, [1, 1])));
    const seed = createSeed({ machine: state, index: 2, time: 0, term: 1 }, 60_000).machine;
    expect([seed.level, seed.deadlines.clock, seed.deadlines.first]).toEqual([7, 7_000, 8_001]);
  });

  it.each([
    ['as much', [1, 1, 1]],
    ['entries that the saved node had not applied', [1, 1, 1, 1]],
  ])('gives way to a disk that has %s', async (_, terms) => {
    await writeNode(data('n1'), 'n1', terms);
    expect(await recover(save('n2', [1, 1, 1]))).toEqual(['disk of n1', terms.length]);
  });

  it('is preferred to the longer log of a deposed leader', async () => {
    await writeNode(data('n1'), 'n1', [1], entriesOf([1, 1, 1, 1, 1]));
    expect(await recover(save('n2', [1, 2]))).toEqual(['memory of n2', 2]);
  });

  it('shows that folders which look intact are older copies', async () => {
    for (const id of IDS) await writeNode(data(id), id, [1, 1]);
    const memory = [save('n1', [1, 1, 1]), save('n2', [1, 1, 1])];
    expect([
      await judgeMajority(dirs(), memory.slice(1)),
      await judgeMajority(dirs(), memory),
    ]).toEqual(['intact', 'lost']);
    expect(await recover(...memory)).toEqual(['memory of n1', 3]);
  });

  it('is used whole or not at all', async () => {
    await writeNode(data('n1'), 'n1', [1]);
    const cut = save('n1', [1, 1, 1, 1]);
    const replaced = save('n2', [1, 1, 1]);
    const whole = save('n3', [1, 1]);
    writeFileSync(cut.file, readFileSync(cut.file).subarray(0, -1));
    save('n2', [1, 1, 1], 70_000);
    expect(await recover(cut, replaced, whole)).toEqual([
      'memory of n3',
      2,
      'damaged-memory',
      'damaged-memory',
    ]);

    expect(await recover(cut)).toEqual(['disk of n1', 1, 'damaged-memory']);
    rmSync(data('n1'), { recursive: true });
    await expect(plan(cut)).rejects.toThrow(
      /Restore a backup.*n1\.backup has writes that the disks lack/s,
    );
  });

  it('is not used beside the disk of another life', async () => {
    await writeNode(data('n1'), 'n1', [1]);
    noteStart('n1', '1', OTHER_LIFE);
    expect(await recover(save('n2', [1, 1, 1]))).toEqual(['disk of n1', 1, 'foreign-memory']);
  });

  it('is preferred to another life that has no keys', async () => {
    const election = entriesOf([1]).map((entry) => ({ ...entry, kind: 'noop' as const, data: '' }));
    await writeNode(data('n1'), 'n1', [1], election);
    noteStart('n1', '1', OTHER_LIFE);
    expect(await recover(save('n2', [1, 1, 1]))).toEqual(['memory of n2', 3]);
  });

  it('is used after nodes have run without writing, and recover says so', async () => {
    await writeNode(data('n1'), 'n1', [1, 1]);
    const copy = save('n2', [1, 1, 1]);
    const said = async (each: SavedMemory) => describeChoice(await plan(each)).join('\n');
    expect(await said(markRunSince(copy))).toMatch(/The memory of n2 .*Nodes have run since/s);
    expect(await said(copy)).not.toContain('Nodes have run since');
  });

  it.each([
    ['a later term', [1, 2]],
    ['the same term', [1, 1]],
  ])('is not used if a shorter log has a later entry of %s', async (_, terms) => {
    await writeNode(data('n1'), 'n1', [1], entriesOf(terms));
    expect(await recover(save('n2', [1, 1, 1], 1_500))).toEqual(['disk of n1', 2, 'stale-memory']);
  });

  it('is not used if a disk other than the best has a later entry', async () => {
    await writeNode(data('n1'), 'n1', [2]);
    await writeNode(data('n2'), 'n2', [1], entriesOf([1, 1]));
    rmSync(join(data('n2'), 'meta-a'));
    rmSync(join(data('n2'), 'meta-b'));
    expect(await recover(save('n3', [2, 2, 2], 1_500))).toEqual(['disk of n1', 1, 'stale-memory']);
  });

  it('does not make a disk look old once it is stale', async () => {
    for (const id of IDS) await writeNode(data(id), id, [1, 1]);
    const memory = IDS.map((id) => save(id, [1, 1, 1], 1_500));
    expect(await judgeMajority(dirs(), memory)).toBe('intact');
  });

  it('is not used if nodes have written an entry that lies after damage', async () => {
    await writeNode(data('n1'), 'n1', [1, 1, 1, 1]);
    const log = join(data('n1'), 'wal', '00000001.log');
    const bytes = readFileSync(log);
    bytes.write('?', bytes.indexOf('k2'));
    writeFileSync(log, bytes);
    const copy = save('n2', [1, 1, 1], 3_500);
    expect(await recover(copy)).toEqual(['memory of n2', 3]);
    expect(await recover(markRunSince(copy))).toEqual(['disk of n1', 1, 'stale-memory']);

    await startAndStopNode(data('n1'), 'n1');
    expect(await recover(markRunSince(copy))).toEqual(['disk of n1', 1, 'stale-memory']);
  });

  it.each([
    ['was held back until the nodes had ended', [1, 1, 1, 1], 4_000, 'memory of n2'],
    ['was written after they had ended', [1, 1, 1, 1], 3_999, 'disk of n1'],
    ['is of a later term', [1, 1, 1, 2], 4_000, 'disk of n1'],
  ])('is judged by whether a later entry after damage %s', async (_, terms, heldUntil, source) => {
    await writeNode(data('n1'), 'n1', terms);
    const log = join(data('n1'), 'wal', '00000001.log');
    const bytes = readFileSync(log);
    bytes.write('?', bytes.indexOf('k2'));
    writeFileSync(log, bytes);

    const copy = markRunSince({ ...save('n2', [1, 1, 1], 3_500), heldUntil });
    expect((await recover(copy))[0]).toBe(source);
  });

  it('is used if a leader that had not committed since its election held back later entries', async () => {
    await writeNode(data('n1'), 'n1', [1, 1, 1, 2]);
    const log = join(data('n1'), 'wal', '00000001.log');
    const bytes = readFileSync(log);
    bytes.write('?', bytes.indexOf('k2'));
    writeFileSync(log, bytes);

    const copy = { ...save('n2', [1, 1, 1], 3_500), heldUntil: 4_000, nodeTerm: asTerm(2) };
    expect((await recover(markRunSince(copy)))[0]).toBe('memory of n2');
  });

  it('shows older copies beside a leader whose log ends with a write that was held back', async () => {
    await writeNode(data('n1'), 'n1', [1, 1, 1, 1]);
    for (const id of ['n2', 'n3']) await writeNode(data(id), id, [1, 1]);
    const memory = ['n2', 'n3'].map((id) => ({ ...save(id, [1, 1, 1], 3_500), heldUntil: 4_000 }));

    expect(await judgeMajority(dirs(), memory)).toBe('lost');
    expect(await recover(...memory)).toEqual(['disk of n1', 4]);
  });

  it('is not used if a restarted node has used one of its indexes again', async () => {
    await writeNode(data('n1'), 'n1', [1, 1]);
    const copy = { ...save('n2', [1, 1, 1], 1_500), heldUntil: 4_000 };
    expect(await recover(copy)).toEqual(['disk of n1', 2, 'stale-memory']);
  });

  it('gives way to a shorter copy only if that has a later entry', async () => {
    const earlier = markRunSince(save('n1', [1, 1, 1]));
    const later = save('n2', [1, 2], 90_000);
    expect(await recover(earlier, { ...later, appliedTime: 2_000 })).toEqual(['memory of n1', 3]);
    expect(await recover(earlier, { ...later, appliedTime: 80_000 })).toEqual([
      'memory of n2',
      2,
      'stale-memory',
    ]);
  });

  it("is used although its leader's clock was ahead, unless that could hide a write", async () => {
    await writeNode(data('n1'), 'n1', [1, 1]);
    const copy = { ...save('n2', [1, 1, 1], 500), appliedTime: 3_000 };
    expect(await recover(copy)).toEqual(['memory of n2', 3]);
    expect(await recover(markRunSince(copy))).toEqual(['disk of n1', 2, 'stale-memory']);
  });
});

describe('the list of saved memory', () => {
  const config = {
    clusterId: CLUSTER_ID,
    nodes: IDS.map((id) => ({ id })),
  } as unknown as ClusterConfig;
  const listFile = () => join(dir, 'saved-memory.json');
  /** Release 0.12.0 trusts these copies, and reads no others. */
  const readTrustedCopies = () => JSON.parse(readFileSync(listFile(), 'utf8')).copies;

  it('outlasts the loss of a disk and notices a start by hand, but ends with its cluster id', async () => {
    for (const [run, id] of IDS.entries()) {
      await writeNode(data(id), id, [1]);
      noteStart(id, String(run));
    }
    const memory = [save('n1', [1, 1])];
    await writeSavedMemory(dir, config, memory);
    rmSync(data('n3'), { recursive: true });
    expect(await readSavedMemory(dir, config)).toEqual(memory);
    expect(await readSavedMemory(dir, { ...config, clusterId: 'f'.repeat(32) })).toEqual([]);

    noteStart('n2', '9');
    expect(await readSavedMemory(dir, config)).toEqual(memory.map(markRunSince));
  });

  it('hides from release 0.12.0 the copies after which a node was launched', async () => {
    const earlier = markRunSince(save('n1', [1, 1]));
    const latest = save('n2', [1]);
    await writeSavedMemory(dir, config, [earlier, latest]);
    expect(readTrustedCopies()).toEqual([latest]);

    await noteLaunch(dir);
    expect(readTrustedCopies()).toEqual([]);
    expect(await readSavedMemory(dir, config)).toEqual([earlier, markRunSince(latest)]);
  });

  it('is read as release 0.12.0 has written it', async () => {
    const copies = [save('n1', [1, 1])];
    writeFileSync(listFile(), JSON.stringify({ clusterId: CLUSTER_ID, lastRuns: [], copies }));
    expect(await readSavedMemory(dir, config)).toEqual(copies);
  });

  it('finds its files after the home has moved', async () => {
    const home = join(dir, 'home');
    const copy = { ...save('n1', [1, 1]), file: join(home, '.saved', 'n1.backup') };
    for (const name of ['.saved', 'demo']) mkdirSync(join(home, name), { recursive: true });
    writeFileSync(copy.file, '');
    await writeSavedMemory(join(home, 'demo'), config, [copy]);

    renameSync(home, join(dir, 'moved'));
    expect(await readSavedMemory(join(dir, 'moved', 'demo'), config)).toEqual([
      { ...copy, file: join(dir, 'moved', '.saved', 'n1.backup') },
    ]);
  });
});

describe('the folder .saved', () => {
  it('gives a cluster only the backups from its own time, but rm names all that have its name', () => {
    const saved = join(dir, '.saved');
    const [earlier, own] = [1_000, 3_000].map((time) =>
      join(saved, `demo-n1-${fileStamp(time)}.backup`),
    );
    const [replaced, other] = ['demo', 'demo-2'].map((name) =>
      join(saved, `${name}-${fileStamp(2_000)}`),
    );
    for (const path of [earlier, own, replaced, other]) mkdirSync(path ?? '', { recursive: true });

    expect(listSavedFiles(join(dir, 'demo'), 2_000)).toEqual([own]);
    expect(listKeptPaths(join(dir, 'demo'))).toEqual([replaced, earlier, own]);
  });
});
