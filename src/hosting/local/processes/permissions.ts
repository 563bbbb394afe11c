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

/** The preferences may choose the cluster, so the flag for its folder can only be named later. */
export function assertMayReadPreferences(path: string): void {
  const flags = flagsToRead(path);
  if (flags.length > 0) refuseWithout([...flags, ...flagsForAnyCluster()]);
}

export function assertMayUseCluster(dir: string): void {
  refuseWithout([...flagsToRead(resolve(dir)), ...flagsForAnyCluster()]);
}

/** A check for a running node that is denied would take the node for stopped. */
function flagsForAnyCluster(): readonly string[] {
  const proc = procPath('');
  // Without /proc, `ps` tells whether a node runs.
  const forPs = isDenied('child') ? ['--allow-child-process'] : [];
  return [
    ...(isDenied('net') ? ['--allow-net'] : []),
    ...(proc === null ? forPs : flagsToRead(resolve(proc))),
  ];
}
