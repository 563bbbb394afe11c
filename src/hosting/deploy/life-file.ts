/**
 * Remembers in the operator's folder which life of the cluster its commands have used
 * (docs/decisions/0017-one-disk.md).
 */
import { z } from 'zod';
import { majority } from '../../base/majority.ts';
import { lifeSchema } from '../../protocol/status/status-schema.ts';
import { parseJsonFileTextOrNull } from '../local/folder/file-schemas.ts';
import { readPrivateFile, replacePrivateFile } from '../system/private-files.ts';
import { operatorFolderPaths } from './operator-folder.ts';

const FILE_BYTES = 1_024;

/**
 * Returns the life that the folder knows for this cluster id, which `recover` changes. If it knows
 * none, it takes the one that a majority of the members report. `configuredId` is the id in
 * node.json of a cluster that has another one. Nodes fall back to it when they all lose their
 * volumes, so the folder expects the same life under that id.
 */
export async function rememberLife(
  dir: string,
  clusterId: string,
  reported: readonly (string | undefined)[],
  memberCount: number,
  configuredId?: string,
): Promise<string | undefined> {
  const path = operatorFolderPaths.life(dir);
  const text = await readPrivateFile(path, FILE_BYTES).catch(() => null);
  const known = parseJsonFileTextOrNull(
    z.object({ clusterId: z.string(), configuredId: z.string().optional(), life: lifeSchema }),
    text ?? '',
  );
  if (known?.clusterId === clusterId || known?.configuredId === clusterId) return known.life;

  const life = reported.find(
    (one) => reported.filter((other) => other === one).length >= majority(memberCount),
  );

  // Commands also work from a folder that they cannot write to.
  if (life !== undefined) {
    await replacePrivateFile(path, `${JSON.stringify({ clusterId, configuredId, life })}\n`, {
      durable: true,
    }).catch(() => {});
  }

  return life;
}
