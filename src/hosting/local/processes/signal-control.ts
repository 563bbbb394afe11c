/** Controls nodes through the process table and the signals of Linux, macOS and the BSDs. */
import { join } from 'node:path';
import { HARD_STATE_FILE_NAMES } from '../../../protocol/process/file-names.ts';
import {
  hasProcessFileOpen,
  inspectOsProcess,
  isFromThisBoot,
} from '../../system/process-table.ts';
import type { ProcessControl, ProcessRequest } from './process-control.ts';

const SIGNALS: Readonly<Record<ProcessRequest, NodeJS.Signals>> = {
  kill: 'SIGKILL',
  stop: 'SIGTERM',
  pause: 'SIGSTOP',
  resume: 'SIGCONT',
};

export const SIGNAL_CONTROL: ProcessControl = {
  async start(_folder, spawn) {
    const pid = await spawn();
    return { pid, started: (await inspectOsProcess(pid))?.started ?? 'unknown' };
  },
  async stateOf(_folder, pid, started) {
    const facts = await inspectOsProcess(pid);
    if (
      facts === null ||
      facts.state === 'ended' ||
      (started !== undefined && facts.started !== started)
    ) {
      return 'down';
    }
    return facts.state === 'stopped' ? 'paused' : 'up';
  },
  isNode(folder, pid) {
    return hasProcessFileOpen(pid, join(folder, 'data', HARD_STATE_FILE_NAMES[0]));
  },
  isFromThisBoot,
  send: async (_folder, pid, request) => void process.kill(pid, SIGNALS[request]),
  pauseTimeoutMs: 500,
};
