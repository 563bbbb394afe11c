import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { loadNodeConfig } from '../../../../src/store/node/config/load-config.ts';
import { closeNodeStorage, openNodeStorage } from '../../../../src/store/node/data/open-disk.ts';
import { createRealHost } from '../../../../src/store/node/process/real-host.ts';
import { listOpenInodes } from '../../../support/open-files.ts';
import { configure, root, setUpRealNodes } from '../real-nodes.ts';

setUpRealNodes();

function listOpenFiles(dir: string) {
  const open = listOpenInodes();
  return readdirSync(dir).filter((name) => open.includes(statSync(join(dir, name)).ino));
}

it('ends the work on a snapshot before the folder is given to the next run', async () => {
  configure('n1', ['n1']);
  const loaded = await loadNodeConfig(join(root, 'n1', 'node.json'));
  const { opened } = await openNodeStorage(createRealHost(), loaded, false, () => {});
  const snapDir = join(loaded.dataDir, 'snap');
  const snapshot = { last: { index: 9, term: 1 }, hash: 1, sizeBytes: 100 };
  const onReceived = vi.fn();
  const closeLog = opened.logStore.close.bind(opened.logStore);
  // The piece arrives at the last moment, so its file is not yet open when the log is closed.
  vi.spyOn(opened.logStore, 'close').mockImplementation((done) =>
    closeLog((error) => {
      opened.snapshots.receive(
        { snapshot, offset: 0, data: Buffer.alloc(10) } as never,
        onReceived,
      );
      done(error);
    }),
  );

  let whileLocked = {};
  await closeNodeStorage(opened, async () => {
    whileLocked = { names: readdirSync(snapDir), open: listOpenFiles(snapDir) };
  });
  expect(whileLocked).toEqual({ names: ['incoming.tmp'], open: [] });

  const rename = vi.spyOn(opened.folder.disk, 'rename');
  opened.faults.disk.rename(join(snapDir, 'incoming.tmp'), join(snapDir, 'late'), () => {});
  expect(rename).not.toHaveBeenCalled();
  expect(onReceived).not.toHaveBeenCalled();
  rename.mockRestore();
});
