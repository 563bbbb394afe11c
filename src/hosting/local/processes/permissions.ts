/** What a program needs under `node --permission`, in order to use a cluster on this machine. */
import { resolve } from 'node:path';
import { ClusterError } from '../../../base/cluster-error.ts';
import { procPath } from '../../../base/platform.ts';

/** Node has `process.permission` only under that flag. */
const isDenied = (scope: string, path?: string): boolean =>
  process.permission !== undefined &&
  !(path === undefined ? process.permission.has(scope) : process.permission.has(scope, path));

const flagsToRead = (path: string): readonly string[] =>
  isDenied('fs.read', path) ? [`--allow-fs-read=${path}`] : [];

function refuseWithout(flags: readonly string[]): void {
  if (flags.length === 0) return;
  throw new ClusterError(
    `This program lacks a permission to find and reach the cluster. Start Node with ${flags.join(' ')}, or connect by URL with new RaftKvClient().`,
  );
}

export const assertMayRead = (path: string): void => refuseWithout(flagsToRead(path));

/** A check for a running node that is denied would take the node for stopped. */
export function assertMayUseCluster(dir: string): void {
  const proc = procPath('');
  // Without /proc, `ps` tells whether a node runs.
  const forPs = isDenied('child') ? ['--allow-child-process'] : [];
  refuseWithout([
    ...(isDenied('net') ? ['--allow-net'] : []),
    ...flagsToRead(resolve(dir)),
    ...(proc === null ? forPs : flagsToRead(resolve(proc))),
  ]);
}
