/**
 * Notices when this process has no file descriptor left. It then closes every new connection at
 * once and without an error, so it notifies its peers, whose connections stay open.
 */
import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';
import { systemErrorCodeOf } from '../../../base/cluster-error.ts';
import type { NodeLogger } from '../log/node-log.ts';

const CHECK_MS = 500;
/** Clients that come and go free a descriptor for a moment, which does not end the shortage. */
const CHECKS_UNTIL_RECOVERED = 6;

export class OpenFileMonitor {
  readonly #log: NodeLogger;
  readonly #timer = setInterval(() => this.#check(), CHECK_MS).unref();
  #checksLeft = 0;

  constructor(log: NodeLogger) {
    this.#log = log;
  }

  get isExhausted(): boolean {
    return this.#checksLeft > 0;
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #check(): void {
    if (!canOpenFile()) {
      if (!this.isExhausted) {
        this.#log(
          'error',
          'out of file descriptors: new connections fail; raise the limit of open files',
        );
      }
      this.#checksLeft = CHECKS_UNTIL_RECOVERED;
    } else if (this.isExhausted && --this.#checksLeft === 0) {
      this.#log('info', 'file descriptors are available again');
    }
  }
}

function canOpenFile(): boolean {
  try {
    closeSync(openSync(devNull, 'r'));
    return true;
  } catch (error) {
    const code = systemErrorCodeOf(error);
    return code !== 'EMFILE' && code !== 'ENFILE';
  }
}
