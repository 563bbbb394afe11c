import { writeFileAtomically } from '../../storage/directory.ts';
import type { Disk } from '../../storage/disk.ts';

/** A small file that is replaced in the background. Of several texts that wait, only the newest is written, unless it is there already. */
export class LatestFile {
  readonly #write: (text: string) => Promise<void>;
  #newest: string | null = null;
  #stored: string | null = null;
  #written: Promise<void> = Promise.resolve();

  constructor(disk: Disk, dir: string, name: string, onError: (error: Error) => void) {
    this.#write = (text) =>
      new Promise((resolve) => {
        writeFileAtomically(disk, dir, name, Buffer.from(text), (error) => {
          if (error === null) this.#stored = text;
          else onError(error);
          resolve();
        });
      });
  }

  /** Resolves when the writes so far have ended. */
  get written(): Promise<void> {
    return this.#written;
  }

  /** The text that this object has last made durable. */
  get stored(): string | null {
    return this.#stored;
  }

  set(text: string): void {
    this.#newest = text;
    this.#written = this.#written.then(() => (text === this.#newest && text !== this.#stored ? this.#write(text) : undefined));
  }
}
