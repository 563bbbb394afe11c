/**
 * Ends the members of a local etcd cluster whose folder was deleted, since no command could find
 * them any longer.
 */
import { realpath } from 'node:fs/promises';
import { systemErrorCodeOf } from '../../../base/cluster-error.ts';
import { poll } from '../../../base/wait.ts';
import { inspectOsProcess, trySignal } from '../../system/process-table.ts';
import type { ProxiedMember } from '../processes/proxy-settings.ts';

/** The files in a folder disappear before the folder itself does. */
const DELETION_MS = 5_000;

export class KnownMembers {
  readonly #processes = new Map<string, { readonly pid: number; readonly started: string }>();

  async remember(members: readonly ProxiedMember[]): Promise<void> {
    for (const { id, pid } of members) {
      if (pid === null || this.#processes.get(id)?.pid === pid) continue;
      const facts = await inspectOsProcess(pid);
      if (facts !== null) this.#processes.set(id, { pid, started: facts.started });
    }
  }

  /**
   * Call it when the files in `dir` name no running member. Members that have lost only their own
   * files keep running.
   */
  async killIfDeleted(dir: string): Promise<void> {
    const isDeleted = (): Promise<boolean> =>
      realpath(dir).then(
        () => false,
        (error: unknown) => systemErrorCodeOf(error) === 'ENOENT',
      );
    await poll(async () => (await this.#listRunning()).length === 0 || isDeleted(), {
      timeoutMs: DELETION_MS,
    });
    if (await isDeleted()) for (const pid of await this.#listRunning()) trySignal(pid, 'SIGKILL');
  }

  async #listRunning(): Promise<readonly number[]> {
    const found = await Promise.all(
      [...this.#processes.values()].map(async ({ pid, started }) => {
        const facts = await inspectOsProcess(pid);
        return facts?.started === started && facts.state !== 'ended' ? [pid] : [];
      }),
    );
    return found.flat();
  }
}
