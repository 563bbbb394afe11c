import { writeFileAtomically } from '../../storage/directory.ts';
import type { Disk } from '../../storage/disk.ts';

/**
 * A small file that is replaced in the background. Of several texts that wait, only the newest is
 * written, unless it is there already.
 */
export class LatestFile {
  readonly #write: (text: string) => Promise<Error | null>;
  #newest = '';
  #stored: string | null = null;
  #isWaiting = false;
  #written: Promise<Error | null> = Promise.resolve(null);

  constructor(disk: Disk, dir: string, name: string, onError: (error: Error) => void) {
    this.#write = (text) =>
      new Promise((resolve) => {
        writeFileAtomically(disk, dir, name, Buffer.from(text), (error) => {
          this.#stored = error === null ? text : null;
          if (error !== null) onError(error);
          resolve(error);
        });
      });
  }

  /**
   * Resolves with null when the last text so far, or a later one, is durable, and with the error if
   * that write has failed.
   */
  get written(): Promise<Error | null> {
    return this.#written;
  }

  set(text: string): void {
    this.#newest = text;
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    this.#written = this.#written.then(() => {
      this.#isWaiting = false;
      return this.#newest === this.#stored ? null : this.#write(this.#newest);
    });
  }
}
