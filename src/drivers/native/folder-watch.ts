/**
 * Watches the files of a local cluster that hold its members, faults, processes and saved memory.
 */
import { type FSWatcher, watch } from 'node:fs';
import { basename } from 'node:path';
import { CAN_MOVE_OPEN_FOLDERS } from '../../base/file-system.ts';
import { clusterFilePaths } from '../../hosting/local/folder/directory.ts';

export class FolderWatch {
  readonly #watchers: FSWatcher[] = [];
  #works = CAN_MOVE_OPEN_FOLDERS;

  /** Calls `onChange` for each change of those files, sometimes more than once. */
  constructor(dir: string, ids: readonly string[], onChange: () => void) {
    // A watcher must not keep `rm` from removing the cluster.
    if (!CAN_MOVE_OPEN_FOLDERS) return;
    const folders = [
      { folder: dir, file: clusterFilePaths.faults(dir) },
      { folder: dir, file: clusterFilePaths.endedFaults(dir) },
      { folder: dir, file: clusterFilePaths.cluster(dir) },
      { folder: dir, file: clusterFilePaths.savedMemory(dir) },
      ...ids.map((id) => ({
        folder: clusterFilePaths.node(dir, id),
        file: clusterFilePaths.process(dir, id),
      })),
    ];

    for (const { folder, file } of folders) this.#watch(folder, basename(file), onChange);
  }

  /**
   * False if the system has no suitable file notifications, or none left. The caller must then
   * poll.
   */
  get works(): boolean {
    return this.#works;
  }

  stop(): void {
    for (const watcher of this.#watchers.splice(0)) watcher.close();
  }

  #watch(folder: string, name: string, onChange: () => void): void {
    try {
      const watcher = watch(folder, { persistent: false }, (_, changed) => {
        // Some systems do not report which file in the folder changed. Each change then counts as
        // one of the watched file.
        if (changed === null || changed === name) onChange();
      });
      watcher.on('error', () => {
        this.#works = false;
      });
      this.#watchers.push(watcher);
    } catch {
      this.#works = false;
    }
  }
}
