/**
 * Clients that live through a whole run, as an application's do. Each watch must deliver every
 * change or end with an error, and each released lock must pass to its waiter. They get no new
 * addresses, and the watching client makes no calls of its own.
 */
import { setMaxListeners } from 'node:events';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { pause, poll } from '../../base/wait.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type { OwnedName } from '../../client/lock/locks.ts';

export interface LongLivedCounts {
  events: number;
  watchErrors: number;
  handovers: number;
  compactions: number;
}

const BUSY_KEY = 'long-lived/busy';
/** They change only in a check. One connection does not carry all their watches. */
const QUIET_KEYS = Array.from({ length: 70 }, (_, at) => `long-lived/quiet/${at}/`);
const KEYS = [BUSY_KEY, ...QUIET_KEYS];
const BUSY_LOCK = 'long-lived/lock/busy';
const LOCKS = [BUSY_LOCK, 'long-lived/lock/quiet'];
/** Longer than a check waits, so that no expiry hides a lost release. */
const LOCK_TTL_MS = 120_000;
const CHECK_MS = 20_000;
const ROUND_MS = 200;

export class LongLivedClients {
  readonly counts: LongLivedCounts = { events: 0, watchErrors: 0, handovers: 0, compactions: 0 };
  readonly #writer: ClusterClient;
  readonly #clients: readonly ClusterClient[];
  readonly #checkMs: number;
  readonly #stop = new AbortController();
  readonly #loops: Promise<void>[];
  readonly #violations: string[] = [];
  /** The revision up to which each key's watcher knows it. */
  readonly #seen = new Map<string, number>();
  readonly #holders = new Map<string, OwnedName>();

  constructor(connect: () => ClusterClient, checkMs: number = CHECK_MS) {
    const writer = connect();
    const watcher = connect();
    const rival = connect();
    setMaxListeners(0, this.#stop.signal);
    this.#writer = writer;
    this.#clients = [writer, watcher, rival];
    this.#checkMs = checkMs;
    this.#loops = [
      ...KEYS.map((key, at) => this.#repeat(() => this.#follow(watcher, key, at % 2 === 1))),
      ...LOCKS.flatMap((name) =>
        [writer, rival].map((client) => this.#repeat(() => this.#hold(client, name))),
      ),
    ];
  }

  /**
   * Keeps one key and one lock busy, for the time of a fault. Returns the function that stops it.
   */
  work(roundMs: number = ROUND_MS): () => Promise<void> {
    const stop = new AbortController();
    const done = this.#work(roundMs, stop.signal);
    return () => {
      stop.abort();
      return done;
    };
  }

  async #work(roundMs: number, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#release(BUSY_LOCK);
      await this.#writer.put(BUSY_KEY, '', { signal }).catch(() => null);
      await pause(roundMs, signal);
    }
  }

  /**
   * Needs a healthy cluster. Returns the violations since the last check, and compacts the history
   * for the next fault.
   */
  async check(signal: AbortSignal = this.#stop.signal): Promise<readonly string[]> {
    const options = { deadlineMs: this.#checkMs, signal };
    const expect = async (isSo: () => boolean, describe: () => string): Promise<void> => {
      if (!(await poll(isSo, { timeoutMs: this.#checkMs, signal })) && !signal.aborted) {
        this.#violations.push(describe());
      }
    };

    try {
      await expect(
        () => this.#seen.size === KEYS.length,
        () => 'watches have not started',
      );
      const { revision } = await this.#writer.transaction(
        { success: KEYS.map((put) => ({ put, value: '' })) },
        options,
      );
      const silent = (): number =>
        KEYS.filter((key) => (this.#seen.get(key) ?? 0) < revision).length;
      await expect(
        () => silent() === 0,
        () => `${silent()} watches have not delivered revision ${revision}`,
      );
      for (const name of LOCKS) {
        const holder = this.#release(name);
        await expect(
          () => this.#holders.get(name) !== holder,
          () => `the released lock ${name} did not pass to the next client`,
        );
      }
      await this.#writer.compact((await this.#writer.put(BUSY_KEY, '', options)).revision, options);
      this.counts.compactions += 1;
    } catch (error) {
      if (!signal.aborted) {
        this.#violations.push(`a long-lived client cannot write: ${errorMessageOf(error)}`);
      }
    }

    return this.#violations.splice(0);
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    for (const client of this.#clients) client.close();
    await Promise.all(this.#loops);
  }

  /** An error is allowed. One that persists fails the next check. */
  async #repeat(step: () => Promise<void>): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) await step().catch(() => pause(ROUND_MS, signal));
  }

  /** The version of a key counts its changes, so it shows a gap or a repetition. */
  async #follow(client: ClusterClient, key: string, isPrefix: boolean): Promise<void> {
    const { signal } = this.#stop;
    const { kv, revision } = await client.get(key, { signal });
    let version = kv?.version ?? 0;
    this.#seen.set(key, revision);
    try {
      for await (const event of client.watch(
        { ...(isPrefix ? { prefix: key } : { key }), fromRevision: revision + 1 },
        { signal },
      )) {
        const next = event.kv?.version ?? 0;
        if (next !== version + 1) {
          this.#violations.push(`the watch of ${key} delivered version ${next} after ${version}`);
        }
        version = next;
        this.counts.events += 1;
        this.#seen.set(key, event.revision);
      }
      if (!signal.aborted) this.#violations.push(`the watch of ${key} ended without an error`);
    } catch (error) {
      this.counts.watchErrors += 1;
      throw error;
    }
  }

  async #hold(client: ClusterClient, name: string): Promise<void> {
    const { signal } = this.#stop;
    const lock = await client.lock(name, { ttlMs: LOCK_TTL_MS, signal });
    const former = this.#holders.get(name);
    this.#holders.set(name, lock);
    if (former !== undefined) {
      this.counts.handovers += 1;
      if (!former.signal.aborted) this.#violations.push(`the lock ${name} has two holders`);
      if (lock.token <= former.token) {
        this.#violations.push(`the lock ${name} gave token ${lock.token} after ${former.token}`);
      }
    }

    await pause(Number.POSITIVE_INFINITY, lock.signal);
    // A release fails during an outage.
    await poll(() => client.revokeLease(lock.fence.lease, { signal }).catch(() => null), {
      timeoutMs: LOCK_TTL_MS,
      signal,
    });
  }

  #release(name: string): OwnedName | undefined {
    const holder = this.#holders.get(name);
    holder?.release().catch(() => null);
    return holder;
  }
}
