/**
 * Keeps local commands away from an operator's folder that lies among the local clusters. It has
 * tokens and folders of nodes too, so it looks like a local cluster that has lost its cluster.json.
 */
import { existsSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { ClusterError } from '../../../base/cluster-error.ts';
import { quoteForUserShell } from '../../../base/text/quote.ts';

/**
 * The names are repeated here, because operator-folder.ts loads the schemas, which most commands do
 * not need.
 */
const OPERATOR_FILES: readonly string[] = ['access.json', 'ca.key'];

/** One of the files is enough, since an operator may keep the key elsewhere. */
export function isOperatorFolder(dir: string): boolean {
  return (
    !existsSync(join(dir, 'cluster.json')) &&
    OPERATOR_FILES.some((name) => existsSync(join(dir, name)))
  );
}

export function refuseOperatorFolder(dir: string): void {
  if (!isOperatorFolder(dir)) return;
  const name = basename(dir);
  const path = resolve(dir) === resolve(name) ? `./${name}` : resolve(dir);
  throw new ClusterError(
    [
      `${dir} is the folder of a deployment, not a local cluster.`,
      `Write --cluster ${quoteForUserShell(path)} to use that deployment with commands such as status, get and put.`,
      'Commands such as start, stop and rm work only on local clusters, so choose another name for them.',
      "Start and stop a deployment's nodes on their own machines.",
    ].join(' '),
  );
}

/**
 * `separate` of release 0.11.0 could turn an operator's folder into a local cluster, which still
 * holds the authority's key.
 */
export function refuseToDeleteAuthority(dir: string): void {
  if (!OPERATOR_FILES.every((name) => existsSync(join(dir, name)))) return;
  throw new ClusterError(
    `${dir} was not deleted, because it has the ca.key of a deployment. Move that file to a safe place, and try again.`,
  );
}
