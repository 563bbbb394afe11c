/**
 * Tracks a child and all processes that it starts. Node can give a child a process group only
 * together with a new session, which has no terminal. So members are found by their parents, and
 * orphans by an environment variable that they inherit.
 */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { withCallerValues } from '../../base/caller-environment.ts';
import { hasVariable, type ListedProcess, listProcesses } from './process-table.ts';

export interface TreeMember extends ListedProcess {
  /** Whether it has left the session of this process, as a daemon does. */
  readonly isDetached: boolean;
}

export class ProcessTree {
  readonly root: ChildProcess;
  /** The name is unique, so that trees can be nested. */
  readonly #marker = `RAFTKV_JOB_${randomBytes(8).toString('hex')}`;
  /** Start time by pid, since pids are reused. */
  #known = new Map<number, number>();

  constructor(
    file: string,
    args: readonly string[],
    env: NodeJS.ProcessEnv,
    options: SpawnOptions = { stdio: 'inherit' },
  ) {
    this.root = spawn(file, args, {
      ...options,
      env: { ...withCallerValues(env), [this.#marker]: '1' },
    });
  }

  get isRootRunning(): boolean {
    return this.root.exitCode === null && this.root.signalCode === null;
  }

  /** The members that run. A member that was seen once stays one. */
  async members(): Promise<readonly TreeMember[]> {
    const found = await this.#scan();
    // One scan misses a process that forks and exits meanwhile.
    return found.length > 0 ? found : this.#scan();
  }

  async #scan(): Promise<readonly TreeMember[]> {
    const all = await listProcesses();
    const self = all.find(({ pid }) => pid === process.pid);
    const younger = all.filter(({ started }) => started >= (self?.started ?? 0));
    const children = Map.groupBy(younger, ({ parent }) => parent);
    const members = new Set(younger.filter((each) => this.#isMember(each)));
    for (const { pid } of members) for (const child of children.get(pid) ?? []) members.add(child);
    this.#known = new Map([...members].map(({ pid, started }) => [pid, started]));
    return [...members].map((member) => ({
      ...member,
      isDetached: member.session !== self?.session,
    }));
  }

  #isMember({ pid, started }: ListedProcess): boolean {
    return (
      (pid === this.root.pid && this.isRootRunning) ||
      this.#known.get(pid) === started ||
      hasVariable(pid, this.#marker)
    );
  }
}
