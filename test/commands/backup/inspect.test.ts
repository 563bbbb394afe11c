import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { asTerm } from '../../../src/base/brand.ts';
import { HARD_STATE_FILE_NAMES } from '../../../src/protocol/process/file-names.ts';
import { encodeFormatMark, FORMAT_FILE } from '../../../src/store/storage/format-mark.ts';
import {
  encodeHardStateCopy,
  FIRST_HARD_STATE_SEQUENCE,
} from '../../../src/store/storage/hard-state.ts';
import { cli } from '../../cli/fake-io.ts';
import { CLUSTER, NODE } from '../../support/log-world.ts';

async function createDataFolder(mark: Buffer | null, prefix = 'raftkv-inspect-'): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), prefix));
  onTestFinished(() => rm(dir, { recursive: true, force: true }));
  const hardState = { term: asTerm(0), votedFor: null, repairFrom: null };
  const copy = encodeHardStateCopy(
    { sequence: FIRST_HARD_STATE_SEQUENCE, hardState, durableBatch: 0 },
    { clusterId: CLUSTER, nodeId: NODE },
  );
  for (const name of HARD_STATE_FILE_NAMES) await writeFile(join(dir, name), copy);
  if (mark !== null) await writeFile(join(dir, FORMAT_FILE), mark);
  return dir;
}

const SIX = { format: 6, release: '0.6.0' };

it.each([
  ['no mark', null, '4 or older, which release 0.4.0 can open', null],
  [
    'batches',
    encodeFormatMark(5),
    '5, which needs release 0.5.0 or newer',
    { format: 5, release: '0.5.0' },
  ],
  ['binary keys', encodeFormatMark(6), '6, which needs release 0.6.0 or newer', SIX],
  [
    'a flipped bit in its mark',
    Buffer.from('{"format":4,"release":"0.6.0"}\n'),
    '6, which needs release 0.6.0 or newer',
    SIX,
  ],
])('shows the format of a folder with %s', async (_, mark, text, formatMark) => {
  const dir = await createDataFolder(mark);
  expect(/^format +(.*)$/m.exec((await cli(['inspect', dir])).out)?.[1]).toBe(text);
  expect(JSON.parse((await cli(['inspect', dir, '--json'])).out)).toHaveProperty(
    'formatMark',
    formatMark,
  );
});

it('promises no release for data that were set aside without their mark', async () => {
  const dir = await createDataFolder(null, 'old-2026-');
  expect((await cli(['inspect', dir])).out).toMatch(/^format +unknown, /m);
});
