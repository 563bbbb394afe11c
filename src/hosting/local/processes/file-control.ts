/**
 * Controls nodes on Windows, through the files of store/node/process/request-files.ts. Node cannot
 * read the start time of a process there, so a locked file proves that a pid still belongs to the
 * node. A new process inherits one, since it takes a while to lock its own.
 */
import { closeSync, constants, existsSync } from 'node:fs';
import { readdir, rm, writeFile } from 'node:fs/promises';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { ClusterError } from '../../../base/cluster-error.ts';
import { isLockedAgainstReaders, openLockedFile, removeFile } from '../../../base/file-system.ts';
import { PROCESS_FILE_PREFIX, processFiles } from '../../../protocol/process/process-files.ts';
import type { ProcessControl } from './process-control.ts';

/** `started` is the time of the start in milliseconds since 1970. */
const inheritedFile = (folder: string, started: string): string =>
  join(folder, `${PROCESS_FILE_PREFIX}at-${Number(started)}`);

export const FILE_CONTROL: ProcessControl = {
  async start(folder, spawn) {
    const old = (await readdir(folder)).filter((name) => name.startsWith(PROCESS_FILE_PREFIX));
    await Promise.allSettled(old.map((name) => rm(join(folder, name))));
    const started = String(Date.now());
    const inherited = openLockedFile(
      inheritedFile(folder, started),
      constants.O_RDWR | constants.O_CREAT,
    );
    if (inherited === null) {
      throw new ClusterError(`Another program is starting the node in ${folder}.`);
    }

    try {
      return { pid: await spawn(inherited), started };
    } finally {
      closeSync(inherited);
    }
  },
  async stateOf(folder, pid, started) {
    const { alive, paused } = processFiles(folder, pid);
    if (!isLockedAgainstReaders(started === undefined ? alive : inheritedFile(folder, started))) {
      return 'down';
    }
    return existsSync(paused) ? 'paused' : 'up';
  },
  isNode: async (folder, pid) => isLockedAgainstReaders(processFiles(folder, pid).alive),
  isFromThisBoot: (started) => Number(started) >= Date.now() - uptime() * 1_000,
  async send(folder, pid, request) {
    const files = processFiles(folder, pid);
    if (request === 'stop' || request === 'pause') return writeFile(files[request], '');
    if (request === 'kill') process.kill(pid, 'SIGKILL');
    // In this order, a request that the node renames meanwhile is deleted too.
    await removeFile(files.pause);
    await removeFile(files.paused);
  },
  // A node that is starting or busy notices the request late.
  pauseTimeoutMs: 5_000,
};
