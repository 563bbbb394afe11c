/**
 * Warns if a stop has saved a higher revision than the disks have, since they then lack
 * acknowledged writes.
 */

import type { SavedCopy } from '../../../cluster/driver.ts';
import { readBackupRevision } from '../../../store/offline/backup-revision.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { cliCommandForCluster } from '../folder/home.ts';
import { listRestoreSteps, listSavedFiles } from '../folder/saved-files.ts';

type SavedRevision = Pick<SavedCopy, 'file' | 'revision'>;

/**
 * The store that has the `revision`: one that runs, or the one that a recovery is about to write.
 */
type Store = 'running' | 'recovered';

export async function warnOfNewerCopy(
  dir: string,
  config: ClusterConfig,
  store: Store,
  revision: number,
): Promise<readonly string[]> {
  const copies = await Promise.all(listSavedFiles(dir, config.createdAt).map(readRevision));
  const [newest] = copies.filter((copy) => copy !== null).sort((a, b) => b.revision - a.revision);
  if (newest === undefined || newest.revision <= revision) return [];

  const subject = store === 'running' ? 'the store has' : 'the recovered store would have';
  const steps = [
    ...(store === 'running' ? [cliCommandForCluster(dir, 'stop')] : []),
    ...listRestoreSteps(newest.file, config, dir, { replace: true }),
  ];

  return [
    `warning: revision ${newest.revision} was saved from the memory of a node before it stopped, but ${subject} only revision ${revision}.`,
    'To continue with the saved keys instead, run this. It sets the present data aside, with any writes made since:',
    ...steps.map((step) => `  ${step}`),
  ];
}

async function readRevision(file: string): Promise<SavedRevision | null> {
  const revision = await readBackupRevision(file);
  return revision === null ? null : { file, revision };
}
