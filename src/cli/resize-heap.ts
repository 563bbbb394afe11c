import { withNodeHeapSize } from '../base/node-heap.ts';
import { NODE_READY_FD_ENV_VARIABLE } from '../store/node/ready-descriptor.ts';

const DESCRIPTOR_PATH = /\/(?:dev|proc\/\w+)\/fd\//;

/**
 * Replaces this process with one that has the heap of a node. Its id and standard streams stay, so a supervisor notices nothing.
 * Returns if the heap is sized already, if Node has options on its command line, or if it is older than 22.15.
 */
export function restartWithNodeHeap(): void {
  const { argv, argv0, env, execArgv, execPath } = process;
  const NODE_OPTIONS = withNodeHeapSize(env['NODE_OPTIONS']);
  if (NODE_OPTIONS === env['NODE_OPTIONS'] || execArgv.length > 0 || process.permission !== undefined) return;
  // The new process would not inherit other file descriptors.
  const usesDescriptors =
    env[NODE_READY_FD_ENV_VARIABLE] !== undefined ||
    process.send !== undefined ||
    argv.some((word) => DESCRIPTOR_PATH.test(word));
  if (!usesDescriptors) process.execve?.(execPath, [argv0, ...argv.slice(1)], { ...env, NODE_OPTIONS });
}
