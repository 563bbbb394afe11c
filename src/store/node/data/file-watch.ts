/**
 * Notices when the files of a running node are removed or replaced. Its descriptors stay valid, so
 * writes would succeed and be gone at the next start. Only certain evidence counts: a file that
 * cannot be examined, for lack of descriptors for example, is taken for unchanged.
 */

import { systemErrorCodeOf } from '../../../base/cluster-error.ts';
import type { Halt } from '../../../protocol/status/halt.ts';
import type { NeededFile } from '../../storage/open-log-store.ts';
import type { FileReader } from './file-reader.ts';

const SAMPLE_BYTES = 64;
const GONE: readonly string[] = ['ENOENT', 'ENOTDIR', 'ESTALE'];

interface FileState {
  readonly inode: string;
  readonly sizeBytes: number;
  /**
   * The last bytes of the log at that time. They show a file that was overwritten in place, as `cp`
   * does.
   */
  readonly sample: { readonly position: number; readonly bytes: Buffer } | null;
}

/**
 * No header or record ends in this many zeros (storage/bytes.ts), so they are the room ahead of an
 * older log's end.
 */
const isUnwritten = (sample: Buffer): boolean => sample.every((byte) => byte === 0);

export class FileWatch {
  readonly #files: FileReader;
  readonly #needed: () => readonly NeededFile[];
  readonly #seen = new Map<string, FileState>();
  #checking: Promise<Halt | null> | null = null;

  constructor(files: FileReader, needed: () => readonly NeededFile[]) {
    this.#files = files;
    this.#needed = needed;
  }

  /**
   * Compares the files with the last check. Calls share a check that is under way, so a disk that
   * hangs blocks one thread.
   */
  check(): Promise<Halt | null> {
    this.#checking ??= this.#checkAll().finally(() => {
      this.#checking = null;
    });
    return this.#checking;
  }

  async #checkAll(): Promise<Halt | null> {
    const needed = this.#needed();
    for (const path of this.#seen.keys()) {
      if (!needed.some((file) => file.path === path)) this.#seen.delete(path);
    }

    for (const file of needed) {
      const cause = await this.#compare(file).then(
        (isSame) => (isSame ? null : ('files-replaced' as const)),
        (error) =>
          GONE.includes(systemErrorCodeOf(error) ?? '') ? ('files-removed' as const) : null,
      );
      // The node may have compacted the file away meanwhile.
      if (cause !== null && this.#needed().some(({ path }) => path === file.path)) {
        return { cause, file: file.path };
      }
    }

    return null;
  }

  async #compare({ path, isOpen, endBytes }: NeededFile): Promise<boolean> {
    const before = this.#seen.get(path);
    const { inode, sizeBytes } = await this.#files.stat(path);
    // Some file systems number a file differently each time it is looked up, unless it is open.
    if (isOpen && before !== undefined && before.inode !== inode) return false;
    if (sizeBytes < (endBytes ?? before?.sizeBytes ?? 0)) return false;
    if (!isOpen || endBytes === undefined) {
      this.#seen.set(path, { inode, sizeBytes, sample: null });
      return true;
    }

    const read = (position: number): Promise<Buffer> =>
      this.#files.readAt(path, position, SAMPLE_BYTES);
    const position = endBytes - SAMPLE_BYTES;
    const bytes = await read(position);
    if (isUnwritten(bytes)) return false;

    const old = before?.sample ?? null;
    if (
      old !== null &&
      !old.bytes.equals(old.position === position ? bytes : await read(old.position))
    ) {
      return false;
    }

    // The size would include the zeros ahead of the log's end, which a full disk cuts off.
    this.#seen.set(path, { inode, sizeBytes: endBytes, sample: { position, bytes } });
    return true;
  }
}
