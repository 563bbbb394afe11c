/**
 * The one owner of standard output. It writes every byte, or records why it cannot. That interrupts
 * the command as Ctrl-C does (interrupt.ts), and later output is dropped. The command then unwinds
 * and returns its own exit code, which cli/run-process.ts compares with what was recorded here.
 */
import { fstatSync, writeFileSync } from 'node:fs';
import { errorMessageOf, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { OutputError } from '../../base/output-error.ts';

/** After an interruption, the reader of a pipe has this long to take the rest of the output. */
export const LAST_WRITE_MS = 1_000;

/** A pipe reports a lost reader with the first code, and a socket with any of them. */
const CLOSED_CODES = ['EPIPE', 'ECONNRESET', 'ENOTCONN'];

const loss = new AbortController();

/** Aborts with an OutputError when standard output takes no more bytes. */
export const outputLost: AbortSignal = loss.signal;

export class StandardOutput {
  readonly #stream = process.stdout;
  readonly #isFile = fstatSync(this.#stream.fd).isFile();
  readonly isTTY = this.#stream.isTTY === true;
  #isLossReported = false;

  constructor() {
    this.#stream.on('error', (error) => this.#fail(error));
  }

  get columns(): number {
    return this.#stream.columns;
  }

  get rows(): number {
    return this.#stream.rows;
  }

  /** Null if all output has been written so far, or if the command has failed with this error. */
  get unreportedLoss(): OutputError | null {
    return outputLost.aborted && !this.#isLossReported ? outputLost.reason : null;
  }

  write(data: string | Uint8Array): boolean {
    if (outputLost.aborted || data.length === 0) return true;
    if (this.#isFile) return this.#writeToFile(data);

    const hasRoom = this.#stream.write(data);
    // The event would come only after the command has begun its next step.
    if (this.#stream.errored !== null) this.#fail(this.#stream.errored);
    return hasRoom;
  }

  once(_event: 'drain', listener: () => void): void {
    void this.settle().then(listener);
  }

  on(event: 'resize', listener: () => void): void {
    this.#stream.on(event, listener);
  }

  off(event: 'resize', listener: () => void): void {
    this.#stream.off(event, listener);
  }

  /** Resolves when everything is written, or when the output is lost. */
  async settle(): Promise<void> {
    if (outputLost.aborted || this.#stream.writableLength === 0) return;

    const { promise, resolve } = Promise.withResolvers<unknown>();
    outputLost.addEventListener('abort', resolve);
    this.#stream.write('', resolve);
    const outcome = await promise;
    outputLost.removeEventListener('abort', resolve);
    if (outcome instanceof Error) this.#fail(outcome);
  }

  /** For a command whose output is its work. Rejects unless every byte was written. */
  async flush(): Promise<void> {
    await this.settle();
    this.#isLossReported = outputLost.aborted;
    outputLost.throwIfAborted();
  }

  /** From now on, a reader that takes nothing does not keep the command from ending. */
  limitWaiting(): void {
    const giveUpIfStalled = (): void => {
      if (this.#stream.writableLength === 0) return;
      loss.abort(
        new OutputError('stalled', 'the command was interrupted while it waited for its reader'),
      );
    };
    setInterval(giveUpIfStalled, LAST_WRITE_MS).unref();
  }

  /** Node's stream for a file ignores a short write, which is how a full disk first shows. */
  #writeToFile(data: string | Uint8Array): boolean {
    try {
      writeFileSync(this.#stream.fd, data);
    } catch (error) {
      this.#fail(error);
    }
    return true;
  }

  #fail(error: unknown): void {
    const code = systemErrorCodeOf(error) ?? '';
    const isClosed = CLOSED_CODES.includes(code) || (this.isTTY && code === 'EIO');
    loss.abort(
      isClosed
        ? new OutputError('closed', 'the reader of standard output has closed it')
        : new OutputError('failed', `cannot write standard output: ${errorMessageOf(error)}`),
    );
  }
}
