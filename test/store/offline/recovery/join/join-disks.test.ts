/** The traps of joining logs that are damaged in different places. */

import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { asNodeId } from '../../../../../src/base/brand.ts';
import { describeChoice } from '../../../../../src/commands/backup/wording.ts';
import type { LogEntry } from '../../../../../src/protocol/raft/log-entry.ts';
import { createSnapshotChunkSource } from '../../../../../src/store/kv/snapshot.ts';
import {
  DISK_FILE,
  encodeChecked,
  PEER_DISKS_FILE,
} from '../../../../../src/store/node/data/disk-files.ts';
import { DIVERGENCE_FILE } from '../../../../../src/store/node/data/divergence-file.ts';
import { describeUnusedRecords } from '../../../../../src/store/offline/recovery/join/unused-records.ts';
import { planFromFolders } from '../../../../../src/store/offline/recovery/survivors.ts';
import type { StoredSnapshot } from '../../../../../src/store/raft/stored-state.ts';
import { logRecordByteLength } from '../../../../../src/store/storage/wal/record.ts';
import { LOG_SEGMENT_HEADER_BYTES } from '../../../../../src/store/storage/wal/segment.ts';
import { CLUSTER_ID, entriesOf, startAndStopNode, writeNode } from '../written-node.ts';
import { copyToFolder, Member, stateOf } from './written-history.ts';

const IDS = ['n1', 'n2', 'n3'];
const NEW = entriesOf([1, 1, 2, 2, 2]);
const OVERWRITTEN = [...entriesOf([1, 1, 1]), ...NEW.slice(2)];
const history = { disk: '0'.repeat(16), beganEmpty: true, runs: [] };

let home = '';
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'raftkv-join-'));
});
afterEach(() => rmSync(home, { recursive: true }));

/** Writes the records, and damages the header of the one at `position`. */
async function writeDamaged(
  id: string,
  records: readonly LogEntry[],
  position: number,
  committed = 0,
) {
  await writeNode(join(home, id), id, Array<number>(2 * committed + 1).fill(9), records);
  const file = join(home, id, 'wal', '00000001.log');
  const at = records
    .slice(0, position)
    .reduce((sum, entry) => sum + logRecordByteLength(entry), LOG_SEGMENT_HEADER_BYTES);
  writeFileSync(file, readFileSync(file).fill(1, at, at + 1));
}

const plan = () => planFromFolders(new Map(IDS.map((id) => [id, join(home, id)])), IDS);

/** The terms of the recovered log, the number of entries left behind, and the reasons. */
async function recover(startsFirst = false) {
  if (startsFirst) for (const id of readdirSync(home)) await startAndStopNode(join(home, id), id);
  const { leftBehind, reasons, source } = await plan();
  return [
    [...source.entries].map(({ term }) => term).join(''),
    leftBehind,
    ...reasons.map(({ kind }) => kind),
  ];
}

describe.each([false, true])('joined logs (after a start: %s)', (startsFirst) => {
  it('see a truncation that the damage hides', async () => {
    await writeDamaged('n1', OVERWRITTEN, 3);
    await writeDamaged('n2', NEW, 0, 3);
    expect(await recover(startsFirst)).toEqual(['11222', 0]);
  });

  it('have no link across a hole', async () => {
    await writeDamaged('n1', OVERWRITTEN, 3);
    expect(await recover(startsFirst)).toEqual(['111', 2]);
  });

  it('do not bring back a replaced entry of a newer term (Raft, figure 8)', async () => {
    const kept = entriesOf([1, 1, 2, 2]);
    await writeDamaged('n1', [...entriesOf([1, 1, 3]), ...kept.slice(2)], 0);
    await writeDamaged('n2', kept, 1);
    expect(await recover(startsFirst)).toEqual(['1122', 1]);
  });

  it('do not give up an entry that a lost one may have committed (Raft, figure 8)', async () => {
    await writeDamaged('n1', entriesOf([1, 1, 2, 4]), 3);
    await writeDamaged('n2', entriesOf([1, 1, 3]), 0);
    expect(await recover(startsFirst)).toEqual(['112', 1, 'unproved-replacement']);
  });

  it('are not used if they have committed different terms behind the damage', async () => {
    await writeDamaged('n1', entriesOf([1, 1, 1, 2, 2]), 0, 4);
    await writeDamaged('n2', entriesOf([1, 1, 1, 3, 3]), 1, 4);
    expect(await recover(startsFirst)).toEqual(['1', 6, 'contradiction']);
  });

  it('are not used if two copies of an entry differ', async () => {
    await writeDamaged('n1', NEW, 1);
    await writeDamaged(
      'n2',
      NEW.map((entry) =>
        entry.index === 5 ? { ...entry, data: entry.data.replace('of', 'in') } : entry,
      ),
      3,
    );
    expect(await recover(startsFirst)).toEqual(['112', 2, 'contradiction']);
  });
});

describe('two logs that could fill each other', () => {
  const writeChecked = (id: string, name: string, contents: object) =>
    writeFileSync(join(home, id, name), encodeChecked({ clusterId: CLUSTER_ID, ...contents }));

  beforeEach(async () => {
    await writeDamaged('n1', NEW, 0);
    await writeDamaged('n2', NEW, 3);
  });

  it('are joined without a promise that nothing is lost', async () => {
    expect(describeChoice(await plan())).toEqual([
      expect.stringContaining('can be rebuilt from the intact records: up to entry 5 of term 2'),
      'No intact later entry was found. If there were later ones, they are lost.',
    ]);
  });

  it.each([
    ['other-history', { life: '1'.repeat(16) }, 2],
    ['distrusted', { outdated: { cause: 'older-disk', peer: 'n2' } }, 1],
  ])('are not joined for the reason %s', async (kind, own, leftBehind) => {
    writeChecked('n1', DISK_FILE, { history, ...own });
    expect(await recover()).toEqual(['112', leftBehind, kind]);
    expect(describeUnusedRecords(await plan()).join('\n')).toMatch(
      /^\d intact entr.* behind.*\nThe log of n1 is not used/,
    );
  });

  it('are not joined if their lineages differ behind the damage', async () => {
    for (const [name, id] of ['n1', 'n2'].entries()) {
      writeChecked(id, PEER_DISKS_FILE, { peers: {}, lineage: [[2, 3, 4, name]] });
    }
    expect(await recover()).toEqual(['112', 2, 'contradiction']);
  });

  it('do without a quarantined file that is from an earlier repair, or cannot be read', async () => {
    await startAndStopNode(join(home, 'n1'), 'n1');
    const quarantine = join(home, 'n1', 'quarantine');
    const [name = ''] = readdirSync(quarantine);
    renameSync(join(quarantine, name), join(quarantine, name.replace(/\d+/, '3')));
    mkdirSync(join(quarantine, name));
    expect(await recover()).toEqual(['112', 1, 'earlier-repair', 'read-error']);
  });
});

describe('a log in small segments', () => {
  const SEGMENT_BYTES = LOG_SEGMENT_HEADER_BYTES + 3 * logRecordByteLength(NEW[0] as LogEntry);
  const segment = (number: number) => `/data/wal/0000000${number}.log`;

  function append(
    member: Member,
    entries: readonly LogEntry[],
    committed = Number.POSITIVE_INFINITY,
  ) {
    member.term = Math.max(9, member.opened.recovered.hardState.term);
    for (const entry of entries) {
      member.commit = Math.min(committed, entry.index - 1);
      member.append([entry]);
    }
    member.close();
    return member;
  }
  const write = (id: string, entries: readonly LogEntry[], committed?: number) =>
    append(new Member(asNodeId(id), SEGMENT_BYTES), entries, committed);
  const change = ({ disk }: Member, number: number, edit: (bytes: Buffer) => Uint8Array) =>
    disk.put(segment(number), Buffer.from(edit(Buffer.from(disk.peek(segment(number)) ?? []))));
  const flipHeaderBit = (member: Member, number: number) =>
    change(member, number, (bytes) => bytes.map((byte, at) => (at === 20 ? byte ^ 1 : byte)));
  const save = (member: Member) => copyToFolder(member, join(home, member.id));

  it('does not take the commit index of a repair for that of the quarantined entries', async () => {
    const all = entriesOf([1, 1, 2, 2, 2, 2, 2, 2]);
    const n1 = write('n1', entriesOf([1, 1, 1, 1]), 2);
    flipHeaderBit(n1, 2);
    const repairing = new Member(n1.id, 50_000, n1.disk);
    save(append(repairing, all.slice(2, 6)));
    await writeDamaged('n2', all, 1, 7);
    expect(await recover()).toEqual(['11222222', 0]);
  });

  it('is not continued by a segment from another life', async () => {
    const entries = entriesOf([1, 1, 1, 1, 1]);
    const n1 = write('n1', entries);
    const other = write(
      'n1',
      entries.map((entry) => ({ ...entry, data: entry.data.replace('of', 'in') })),
    );
    change(n1, 2, () => other.disk.peek(segment(2)) as Buffer);
    save(n1);
    expect(await recover()).toEqual(['111', 2, 'other-log']);
  });

  it('is linked to its snapshot by the commit index', async () => {
    const n1 = write('n1', NEW);
    writeSnapshot(n1, NEW.slice(0, 2));
    change(n1, 1, (bytes) => bytes.fill(0, 0, bytes.indexOf('k2')));
    save(n1);
    expect(await recover()).toEqual(['222', 0]);
  });

  function writeSnapshot(member: Member, log: readonly LogEntry[]) {
    const { index, term, time } = log.at(-1) as LogEntry;
    const metadata = {
      last: { index, term },
      time,
      configuration: { voters: IDS.map(asNodeId), outgoing: [], learners: [] },
    };
    return member.call<StoredSnapshot>((done) =>
      member.opened.snapshots.write(metadata, createSnapshotChunkSource(stateOf(log), 1_000), done),
    );
  }

  /** Returns the member, and leaves it open. */
  function installSnapshot(member: Member, log: readonly LogEntry[]) {
    member.term = 9;
    member.append([]);
    member.commit = log.length;
    member.append([], writeSnapshot(member, log));
    return member;
  }

  it("is not linked to another disk's snapshot if it is committed only up to the entry before", async () => {
    await writeDamaged('n1', entriesOf([1, 1, 1, 3, 3]), 2, 2);
    save(
      append(installSnapshot(new Member(asNodeId('n2'), SEGMENT_BYTES), entriesOf([1, 1, 2])), []),
    );
    expect((await plan()).best.last).toEqual({ index: 3, term: 2 });
  });

  it('continues after an installed snapshot that a damaged header hides', async () => {
    const all = entriesOf([1, 1, 2, 2, 3, 3]);
    const n1 = write('n1', all.slice(0, 2));
    const oldSegment = Buffer.from(n1.disk.peek(segment(1)) ?? []);
    n1.open();
    append(installSnapshot(n1, all.slice(0, 4)), all.slice(4));
    n1.disk.put(segment(1), oldSegment);
    change(n1, 2, (bytes) => bytes.map((byte, at) => (at === 0 || at === 1 ? byte ^ 0xff : byte)));
    save(n1);
    expect(await recover()).toEqual(['33', 0]);
  });

  it('says that a segment has lost its header', async () => {
    const n1 = write('n1', NEW);
    change(n1, 2, (bytes) => bytes.fill(0, 0, LOG_SEGMENT_HEADER_BYTES));
    save(n1);
    expect(await recover()).toEqual(['112', 0, 'lost-header']);
  });

  it.each(['has diverged', 'is an empty store of another life'])(
    'is preferred to a disk that %s',
    async (kind) => {
      const n1 = write('n1', NEW);
      flipHeaderBit(n1, 1);
      const noop: LogEntry = { ...(NEW[0] as LogEntry), kind: 'noop', data: '' };
      const dirs = [save(n1), save(write('n2', kind === 'has diverged' ? NEW : [noop]))];
      if (kind === 'has diverged') {
        writeFileSync(join(dirs[1] ?? '', DIVERGENCE_FILE), '{}');
      } else {
        for (const [life, dir] of dirs.entries()) {
          writeFileSync(
            join(dir, DISK_FILE),
            encodeChecked({ history, life: String(life).repeat(16) }),
          );
        }
      }

      expect((await plan()).best).toMatchObject({ id: 'n1', last: { index: 5 } });
    },
  );
});
