import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { openExportFile } from '../../../src/commands/transfer/export-target.ts';
import {
  createTemporaryFolder,
  reserveDraftFolder,
  reserveTemporaryPath,
} from '../../../src/hosting/system/temporary.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'raftkv-temporary-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
});

function makeOld(path: string, minutes: number): void {
  const time = new Date(Date.now() - minutes * 60_000);
  utimesSync(path, time, time);
}

it('creates a private folder, and leaves neither it nor a listener behind', () => {
  const listeners = process.listenerCount('exit');
  {
    using temporary = createTemporaryFolder(join(folder, 'edit'));
    writeFileSync(join(temporary.path, 'value'), 'secret');
    expect(statSync(temporary.path).mode & 0o777).toBe(0o700);
  }
  expect(readdirSync(folder)).toEqual([]);
  expect(process.listenerCount('exit')).toBe(listeners);
});

it('removes only the leftovers of its target that are unchanged for an hour', () => {
  const kept = {
    'nightly.raftkv-00000000000a.tmp': 59,
    'weekly.raftkv-00000000000b.tmp': 61,
    'nightly.202701080300.tmp': 61,
    nightly: 61,
  };
  for (const [name, minutes] of Object.entries({
    ...kept,
    'nightly.raftkv-00000000000c.tmp': 61,
  })) {
    writeFileSync(join(folder, name), '');
    makeOld(join(folder, name), minutes);
  }

  using _ = reserveTemporaryPath(join(folder, 'nightly'));
  expect(readdirSync(folder).sort()).toEqual(Object.keys(kept).sort());
});

it('keeps a folder that is still in use from becoming a leftover', () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  using first = createTemporaryFolder(join(folder, 'edit'));
  makeOld(first.path, 61);
  vi.advanceTimersToNextTimer();

  using _ = createTemporaryFolder(join(folder, 'edit'));
  expect(existsSync(first.path)).toBe(true);
});

it('has a draft for the longest name of a file', async () => {
  const path = join(folder, '😀'.repeat(63));
  await (await openExportFile(path)).finish();
  expect(readdirSync(folder)).toEqual([basename(path)]);
});

it('fails if the draft of a file has vanished, and leaves the old file', async () => {
  const path = join(folder, 'keys');
  const target = await openExportFile(path);
  rmSync(join(folder, readdirSync(folder)[0] ?? 'draft'));
  writeFileSync(path, 'old');

  await expect(target.finish()).rejects.toThrow('another program has removed its draft');
  await target.discard();
  expect(statSync(path).size).toBe(3);
});

it('notices that the draft of a folder has vanished, even if it was created again', () => {
  using draft = reserveDraftFolder(join(folder, 'prod'));
  draft.assertIntact();
  rmSync(dirname(draft.path), { recursive: true });
  mkdirSync(draft.path, { recursive: true });
  expect(draft.assertIntact).toThrow('another program has removed its draft');
});
