/**
 * Damages the disks of seeded histories, and compares what `recover` makes of them with the logs
 * that really existed.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createSeededRandom, type RandomSource } from '../../../../../src/base/random.ts';
import { rangeQueryOf } from '../../../../../src/protocol/keys/key-range.ts';
import { readFolder, replayLog } from '../../../../../src/store/offline/recovery/folder-facts.ts';
import {
  type DiskFacts,
  hasIntactQuorum,
  planRecovery,
} from '../../../../../src/store/offline/recovery/plan.ts';
import {
  type DiskPlan,
  planFromFolders,
} from '../../../../../src/store/offline/recovery/survivors.ts';
import {
  findNextLogRecordHeader,
  logRecordEnd,
} from '../../../../../src/store/storage/wal/record.ts';
import {
  LOG_SEGMENT_HEADER_BYTES,
  logSegmentChecksumSeed,
} from '../../../../../src/store/storage/wal/segment.ts';
import { searchSize } from '../../../../support/search-size.ts';
import {
  copyToFolder,
  keyOf,
  type Member,
  pick,
  stateOf,
  WrittenHistory,
} from './written-history.ts';

const FIRST_SEED = Number(process.env['PROPERTY_SEED'] ?? 1);
const SECTOR_BYTES = 512;
const MAX_HITS = { 'one bit': 1, 'several bits': 8, sectors: 2 };
type Damage = keyof typeof MAX_HITS;

function readSegment({ disk }: Member, path: string) {
  const original = Buffer.from(disk.peek(path) ?? []);
  const records = [];
  let end = LOG_SEGMENT_HEADER_BYTES;
  for (;;) {
    const found = findNextLogRecordHeader(original, end, logSegmentChecksumSeed(original));
    if (found === null) return { path, original, records, end, bytes: Buffer.from(original) };
    end = logRecordEnd(found.at, found.header);
    records.push({ key: keyOf(found.header), from: found.at, to: end });
  }
}

/** Returns the entries whose records are still intact. */
function damageLog(member: Member, damage: Damage, random: RandomSource) {
  const segments = member.disk
    .paths()
    .flatMap((path) => (/wal\/\d+\.log$/.test(path) ? readSegment(member, path) : []));

  for (let hits = random.integer(0, MAX_HITS[damage]); hits >= 0; hits -= 1) {
    const { bytes, end } = pick(random, segments);
    const at = random.integer(0, end);
    const sector = at - (at % SECTOR_BYTES);
    if (damage === 'sectors') {
      bytes.subarray(sector, sector + SECTOR_BYTES).fill(pick(random, [0, 0x55]));
    } else {
      bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << random.integer(0, 8)), at);
    }
  }

  for (const { path, bytes } of segments) member.disk.put(path, bytes);
  for (let starts = pick(random, [0, 0, 1, 2]); starts > 0; starts -= 1) {
    member.open();
    member.close();
  }

  return segments.flatMap(({ bytes, original, records }) =>
    records.flatMap(({ from, key, to }) =>
      original.compare(bytes, from, to, from, to) === 0 ? key : [],
    ),
  );
}

/** Null if the cluster needs no recovery. */
async function planBothWays({ members }: WrittenHistory) {
  const home = mkdtempSync(join(tmpdir(), 'raftkv-histories-'));
  try {
    const dirs = new Map(
      members.map((member) => [member.id, copyToFolder(member, join(home, member.id))]),
    );
    const read = await Promise.all(
      [...dirs].map(([id, dir]) => readFolder(id, dir, [...dirs.keys()])),
    );
    const plain = planRecovery(
      read.flatMap(({ folder }) => folder?.facts ?? []),
      '',
    );
    if (hasIntactQuorum(plain)) return null;
    const plan = await planFromFolders(dirs, [...dirs.keys()]).catch((error) => {
      expect(error.message).toContain('no disk has a usable snapshot');
      return null;
    });
    return { plain, plan };
  } finally {
    rmSync(home, { recursive: true });
  }
}

async function expectRealLog(
  history: WrittenHistory,
  { best, reasons, source }: DiskPlan,
  label: string,
): Promise<void> {
  const log = history.logEndingWith(best.last) ?? expect.fail(`${label}: that entry never existed`);
  const everything = rangeQueryOf({ start: '' });
  expect([...source.entries], label).toEqual(log.slice(log.length - source.entries.length));
  expect((await replayLog(source)).range(everything), label).toEqual(
    stateOf(log).range(everything),
  );
  expect(best.configuration, label).toEqual(history.configurationOf(log));
  expect(
    reasons.filter(({ kind }) => kind !== 'lost-header' && kind !== 'unproved-replacement'),
    label,
  ).toEqual([]);
}

function countCommitted(history: WrittenHistory, best: DiskFacts | null | undefined) {
  const log = best ? history.logEndingWith(best.last) : [];
  return history.committed.filter((entry) => log?.[entry.index - 1] === entry).length;
}

it('recovers only logs that existed, and never fewer committed entries than without a join', async () => {
  const seen = new Set<string>();
  const counts = { possible: 0, joined: 0, plain: 0 };
  for (let seed = FIRST_SEED; seed < FIRST_SEED + searchSize(1_000, 40); seed += 1) {
    const random = createSeededRandom(seed);
    const history = new WrittenHistory(random);
    const damage = pick(random, Object.keys(MAX_HITS) as Damage[]);
    const intact = new Set(history.members.flatMap((member) => damageLog(member, damage, random)));
    const planned = await planBothWays(history);
    if (planned === null) continue;
    if (planned.plan !== null) await expectRealLog(history, planned.plan, `seed ${seed}`);
    const kept = countCommitted(history, planned.plan?.best);
    const keptWithoutJoin = countCommitted(history, planned.plain.best);
    expect(kept, `seed ${seed}`).toBeGreaterThanOrEqual(keptWithoutJoin);
    const afterSnapshot = history.committed.slice(
      Math.max(...history.members.map(({ snapshotIndex }) => snapshotIndex)),
    );
    if (!afterSnapshot.every((entry) => intact.has(keyOf(entry)))) continue;
    for (const event of history.seen) seen.add(event);
    counts.possible += 1;
    counts.joined += Number(kept === history.committed.length);
    counts.plain += Number(keptWithoutJoin === history.committed.length);
  }

  expect([...seen].sort()).toEqual(['installed snapshot', 'member change', 'overwrite']);
  // In the others, the seed of a segment or the link between two terms is gone.
  expect(counts.joined / counts.possible, JSON.stringify(counts)).toBeGreaterThan(0.9);
}, 600_000);
