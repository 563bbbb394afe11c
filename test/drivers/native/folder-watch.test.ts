import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { FolderWatch } from '../../../src/drivers/native/folder-watch.ts';
import { clusterFilePaths } from '../../../src/hosting/local/folder/directory.ts';

it('notices the list of saved memory, which a stop writes after the nodes have ended', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'raftkv-folder-watch-'));
  const onChange = vi.fn();
  const watch = new FolderWatch(dir, [], onChange);
  onTestFinished(() => {
    watch.stop();
    rmSync(dir, { recursive: true });
  });

  writeFileSync(clusterFilePaths.savedMemory(dir), '{}');
  await vi.waitFor(() => expect(onChange).toHaveBeenCalled(), { timeout: 10_000 });
});
