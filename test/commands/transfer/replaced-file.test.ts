import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { cli } from '../../cli/fake-io.ts';
import { fakeCluster } from '../fake-cluster.ts';

const HOSTS = '127.0.0.1\tlocalhost\n';
/** The first bytes of a backup, whose binary fields may look like a row of TSV. */
const BACKUP = `${Buffer.from('3352534e53646988', 'hex').toString('latin1')}\t${'\0'.repeat(200)}`;

it.each([
  [HOSTS, 'ndjson', 2],
  [HOSTS, 'tsv', 0],
  [BACKUP, 'ndjson', 2],
  [BACKUP, 'tsv', 2],
])(
  'takes two cells for an export only in TSV, and never in a backup: %#',
  async (old, format, exit) => {
    const folder = mkdtempSync(join(tmpdir(), 'replaced-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const path = join(folder, 'target');
    writeFileSync(path, old, 'latin1');
    const cluster = fakeCluster();
    await cluster.kv.put('app/a', '1');

    expect(await cli(['export', path, '--format', format], { cluster })).toMatchObject({ exit });
    expect(readFileSync(path, 'latin1') === old).toBe(exit !== 0);
  },
);
