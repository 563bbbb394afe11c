import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { loadBackupFile } from '../../../src/ops/backup/backup-file.ts';

it('says which folders can be restored', async () => {
  await expect(loadBackupFile(import.meta.dirname, Readable.from([]))).rejects.toMatchObject({
    name: 'UsageError',
    next: expect.stringContaining('data folder'),
  });
});
