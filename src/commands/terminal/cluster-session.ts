/**
 * The cluster that a shell or a console has open. `use` replaces it, and `close` ends the session.
 * Code that works on the open cluster registers its end with `onLeave`.
 *
 * If this process has started the nodes of the first cluster, that driver stays open until the
 * session ends, because closing it stops them.
 */

import { errorMessageOf } from '../../base/cluster-error.ts';
import type { TypedFlags } from '../../base/text/advised-line.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import { ClusterDirectory } from './cluster-directory.ts';
import type { CliCommandInvocation, CliDriverOptions } from './io.ts';

export interface ClusterSessionOptions extends CliDriverOptions {
  /** Gets the first status of a cluster, before the one that is open is left. */
  readonly prepare: (driver: ClusterDriver) => Promise<void>;
}

export class ClusterSession {
  readonly clusters: ClusterDirectory;
  readonly #options: ClusterSessionOptions;
  readonly #typedHome: TypedFlags[string];
  #driver: ClusterDriver;
  #clusterFlags: TypedFlags;
  #starter: ClusterDriver | null = null;
  readonly #cleanups: (() => unknown)[] = [];
  #leaving: Promise<unknown> = Promise.resolve();

  constructor(
    { io, globals }: Pick<CliCommandInvocation, 'io' | 'globals'>,
    driver: ClusterDriver,
    options: ClusterSessionOptions,
  ) {
    this.clusters = new ClusterDirectory(io, globals.home);
    this.#options = options;
    this.#typedHome = globals.clusterFlags['home'];
    this.#driver = driver;
    this.#clusterFlags = globals.clusterFlags;
  }

  get driver(): ClusterDriver {
    return this.#driver;
  }

  /** The flags that select the open cluster, for advised lines. */
  get clusterFlags(): TypedFlags {
    return this.#clusterFlags;
  }

  /** The driver that has started its nodes, once its cluster has been left. */
  get starter(): ClusterDriver | null {
    return this.#starter;
  }

  /** `cleanup` runs once, before the open cluster is left or closed. The last one runs first. */
  onLeave(cleanup: () => unknown): void {
    this.#cleanups.push(cleanup);
  }

  /** Rejects only while the session is unchanged. Resolves with what has failed in leaving. */
  async use(name: string, signal: AbortSignal): Promise<readonly string[]> {
    const { prepare, ...options } = this.#options;
    const next = await this.clusters.open(name, options, signal);
    try {
      await prepare(next);
      signal.throwIfAborted();
    } catch (error) {
      await next.close();
      throw error;
    }

    const leaving = this.#leave();
    this.#leaving = leaving.then(() => {
      this.#driver = next;
      this.#clusterFlags = { cluster: name, home: this.#typedHome };
    });
    await this.#leaving;
    return leaving;
  }

  /** `closeLast` gets the driver that may own nodes. */
  async close(
    closeLast: (driver: ClusterDriver) => Promise<void> = (last) => last.close(),
  ): Promise<void> {
    await this.#leaving;
    try {
      await this.#cleanUp();
    } finally {
      try {
        if (this.#starter !== null) await this.#driver.close();
      } finally {
        await closeLast(this.#starter ?? this.#driver);
      }
    }
  }

  /** Never rejects, since a cluster that is broken or deleted must not hold the user. */
  async #leave(): Promise<readonly string[]> {
    const driver = this.#driver;
    if (driver.ownsNodes?.() === true) this.#starter = driver;
    const release = async (): Promise<unknown> =>
      driver === this.#starter ? driver.ownFaults?.end() : driver.close();

    try {
      await this.#cleanUp().finally(release);
      return [];
    } catch (error) {
      return [`Faults may remain in ${driver.status().name}: ${errorMessageOf(error)}`];
    }
  }

  async #cleanUp(): Promise<void> {
    await using stack = new AsyncDisposableStack();
    for (const cleanup of this.#cleanups.splice(0)) stack.defer(async () => void (await cleanup()));
  }
}
