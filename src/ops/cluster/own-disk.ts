/** Inspects the disk of the node in whose folder a command runs. A node that cannot start cannot report on it. */
import { constants, existsSync } from 'node:fs';
import { access } from 'node:fs/promises';
import { dirname } from 'node:path';
import { systemErrorCodeOf } from '../../base/cluster-error.ts';
import { measureSpace } from '../../store/node/health/disk-space.ts';
import type { OwnDisk, OwnNode } from './driver.ts';

/** Undefined if neither the data folder nor its parent is on this machine. Writes nothing. */
export async function inspectOwnDisk({ dataDir, id }: OwnNode): Promise<OwnDisk | undefined> {
  const dir = existsSync(dataDir) ? dataDir : dirname(dataDir);
  const space = await measureSpace(dir);
  // Other errors concern the user of this command, who need not be that of the node.
  const isReadOnly = await access(dir, constants.W_OK).then(
    () => false,
    (error: unknown) => systemErrorCodeOf(error) === 'EROFS',
  );
  return space && { ...space, id, isReadOnly };
}
