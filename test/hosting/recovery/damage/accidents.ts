/** The kinds of files in a data folder, and the ordinary accidents that happen to them. */
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const list = (dir: string, folder: string, ending: string) =>
  readdirSync(join(dir, folder))
    .filter((name) => name.endsWith(ending))
    .sort()
    .map((name) => join(folder, name));

type FindFiles = (dataDir: string) => readonly string[];

export const FILES: Record<string, FindFiles> = {
  'first segment': (dir) => list(dir, 'wal', '.log').slice(0, 1),
  'middle segment': (dir) => list(dir, 'wal', '.log').slice(-2, -1),
  'last segment': (dir) => list(dir, 'wal', '.log').slice(-1),
  'all segments': (dir) => list(dir, 'wal', '.log'),
  'one vote': () => ['meta-a'],
  'both votes': () => ['meta-a', 'meta-b'],
  mark: () => ['mark'],
  'format.json': () => ['format.json'],
  'disk.json': () => ['disk.json'],
  'peer-disks.json': () => ['peer-disks.json'],
  'lesser files': () => ['runs.json', 'reserve', 'first-start'],
};

export const SNAPSHOT_FILES: Record<string, FindFiles> = {
  'newest snapshot': (dir) => list(dir, 'snap', '.snap').slice(-1),
  'older snapshot': (dir) => list(dir, 'snap', '.snap').slice(0, -1),
  'all snapshots': (dir) => list(dir, 'snap', '.snap'),
  history: (dir) => list(dir, 'snap', '.history'),
};

/** `end` is the length without the zeros that were written ahead. */
const edit = (change: (bytes: Buffer, end: number) => Uint8Array) => (path: string) => {
  const bytes = readFileSync(path);
  writeFileSync(path, change(bytes, bytes.findLastIndex((byte) => byte !== 0) + 1 || bytes.length));
};

const flipBit = (bytes: Buffer, at: number) =>
  bytes.map((byte, position) => (position === at ? byte ^ 1 : byte));

/** `olderPath` is the same file on an earlier day, when it may not have existed. */
export const ACCIDENTS: Record<string, (path: string, olderPath: string) => void> = {
  'a flipped bit at the start': edit((bytes) => flipBit(bytes, 5)),
  'a flipped bit in the middle': edit((bytes, end) => flipBit(bytes, end >> 1)),
  truncation: edit((bytes, end) => bytes.subarray(0, end >> 1)),
  'zero length': (path) => writeFileSync(path, ''),
  deletion: (path) => rmSync(path),
  'an older version': (path, olderPath) =>
    existsSync(olderPath) ? cpSync(olderPath, path) : rmSync(path),
};
