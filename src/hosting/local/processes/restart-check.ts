/**
 * Checks what a local node needs to start, before a command stops it in order to start it again.
 */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { ClusterError, errorMessageOf } from '../../../base/cluster-error.ts';
import { findMissingProgramFile } from '../../system/program.ts';
import { clusterFilePaths } from '../folder/directory.ts';
import { cliCommandForCluster } from '../folder/home.ts';
import { findNodeProcess } from './processes.ts';

/**
 * A node that is down is not checked: an attempt costs nothing, and its log then has the reason.
 */
export async function assertCanStartAgain(dir: string, ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    if ((await findNodeProcess(dir, id)).state === 'down') continue;
    const problem = (await findProgramProblem(dir, id)) ?? (await findConfigProblem(dir, id));
    if (problem !== null) {
      throw new ClusterError(
        `Nothing was changed, because ${id} could not start again: ${problem}`,
      );
    }
  }
}

/** The last line of a message about a node that a command has left down. */
export function adviseStart(dir: string, id: string): string {
  return `Fix the cause, then start ${id} with: ${cliCommandForCluster(dir, `fault restart ${id}`)}`;
}

export async function findProgramProblem(dir: string, id: string): Promise<string | null> {
  if (existsSync(clusterFilePaths.etcdConfig(dir, id))) {
    return (await canRunEtcd()) ? null : 'there is no `etcd` on the PATH.';
  }
  const missing = findMissingProgramFile(id);
  return missing === undefined
    ? null
    : `${missing} was moved or deleted. Run raftkv-tui from its new place.`;
}

function canRunEtcd(): Promise<boolean> {
  return new Promise((resolve) =>
    execFile('etcd', ['--version'], (error) => resolve(error === null)),
  );
}

async function findConfigProblem(dir: string, id: string): Promise<string | null> {
  const file = clusterFilePaths.config(dir, id);
  // A start writes a missing node.json again, and a member of etcd needs none.
  if (!existsSync(file)) return null;
  const { loadNodeConfig } = await import('../../../store/node/config/load-config.ts');
  return loadNodeConfig(file).then(() => null, errorMessageOf);
}
