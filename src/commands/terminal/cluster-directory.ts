/** Lists and opens the user's clusters by name: the local ones, and those of `cluster add`. */

import { errorMessageOf, NoAnswerError } from '../../base/cluster-error.ts';
import { didYouMean } from '../../base/text/suggest.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import { isPath } from '../../hosting/local/folder/home.ts';
import { judgeHealth } from '../cluster-health.ts';
import type { ClusterHealth, ListedCluster, OtherClusters } from '../other-clusters.ts';
import { expandHome } from '../typed-path.ts';
import { isEtcdUrl } from './etcd-target.ts';
import type { CliDriverOptions, CliIo, ClusterTarget } from './io.ts';
import {
  addressesOf,
  connectionOf,
  findRemoteCluster,
  listKnownNames,
  listRemoteClusters,
  listRemoteNames,
} from './remote-clusters.ts';
import { refuseStopped } from './stopped-cluster.ts';
import { findReadOnlyName, readLocalIdentity } from './write-access.ts';

/** With the start of the process, `ls` ends within three seconds. */
const SURVEY_MS = 2_000;
/** A silent node must leave time to ask the others. */
const SURVEY_CONNECT_MS = 1_200;
/** A silent node must fail this long before the deadline, so that its cluster is judged with it. */
const VERDICT_MS = 100;

const UNKNOWN_FIGURES = { up: 0, leader: null, nodes: [] } as const;

export class ClusterDirectory implements OtherClusters {
  readonly #io: Pick<CliIo, 'env' | 'open'>;
  readonly #home: string | null;

  constructor(io: Pick<CliIo, 'env' | 'open'>, home: string | null) {
    this.#io = io;
    this.#home = home;
  }

  listNames(): Promise<readonly string[]> {
    return listKnownNames(this.#io.env, this.#home);
  }

  /** If `signal` aborts first, the cluster is closed as soon as it has opened. */
  async open(
    name: string,
    options: CliDriverOptions,
    signal?: AbortSignal,
  ): Promise<ClusterDriver> {
    const target = await this.#findTarget(name);
    signal?.throwIfAborted();
    const opening = this.#io.open(target, options);
    return untilAborted(opening, signal).catch((error: unknown) => {
      opening.then((late) => late.close()).catch(() => {});
      throw error;
    });
  }

  async openToRead(name: string, signal?: AbortSignal): Promise<ClusterDriver> {
    const driver = await this.open(name, { watch: false, isReadOnly: true }, signal);
    try {
      refuseStopped(driver);
      return driver;
    } catch (error) {
      await driver.close();
      throw error;
    }
  }

  async survey(): Promise<readonly ListedCluster[]> {
    const { listClusters } = await import('../../hosting/local/launch/lifecycle.ts');
    const { env } = this.#io;
    const locals = await listClusters(this.#home ?? undefined);
    const remotes = listRemoteClusters(env);
    // On a busy machine, loading this code would use up the time that the clusters get to answer.
    const urls = [
      ...locals.flatMap(({ nodes }) => nodes.map(({ url }) => url)),
      ...remotes.flatMap(addressesOf),
    ];
    await import('./open-local.ts');
    if (urls.some(isEtcdUrl)) await import('../../drivers/etcd/local-etcd.ts');

    const localRows = locals.map(async ({ name, dir, createdAt, nodes, problem }) => ({
      name,
      dir,
      createdAt,
      addresses: [],
      readOnly: findReadOnlyName(env, await readLocalIdentity(this.#home, name)) !== null,
      ...(problem === null
        ? await this.#ask(name)
        : { ...UNKNOWN_FIGURES, state: 'damaged' as const, detail: problem }),
      // The processes are known even if the cluster cannot be opened.
      nodes: nodes.map(({ id, url, pid, state }) => ({ id, url, pid, state })),
    }));

    const remoteRows = listRemoteNames(env).map(async (name) => {
      const remote = remotes.find((each) => each.name === name);
      const addresses = remote === undefined ? [] : addressesOf(remote);
      const identity = {
        ownName: remote?.ownName ?? name,
        names: [name],
        id: remote?.id,
        addresses,
      };
      const readOnly = findReadOnlyName(env, identity) !== null;
      return {
        name,
        dir: null,
        createdAt: null,
        addresses,
        readOnly,
        ...(await this.#ask(name)),
      };
    });

    return Promise.all([...localRows, ...remoteRows]);
  }

  async #findTarget(name: string): Promise<ClusterTarget> {
    const home = this.#home;
    const remote = await findRemoteCluster(this.#io.env, home, name);
    if (remote !== null) return { ...connectionOf(remote), home };

    const names = await this.listNames();
    if (!isPath(name) && !names.includes(name)) {
      const known = names.length === 0 ? '' : `choose ${names.join(', ')}; `;
      throw new UsageError(`there is no cluster "${name}"`, {
        next: didYouMean(name, names) ?? `${known}raftkv-tui cluster add names a remote one`,
      });
    }
    return { home, cluster: expandHome(name), urls: [], tokenFile: null, caFile: null };
  }

  /** Never rejects. */
  async #ask(name: string): Promise<ClusterHealth> {
    const deadline = performance.now() + SURVEY_MS;
    const timeout = AbortSignal.timeout(SURVEY_MS);
    const options = { watch: false, isReadOnly: true, timeoutMs: SURVEY_CONNECT_MS };
    try {
      const driver = await this.open(name, options, timeout);
      try {
        const timeoutMs = Math.ceil(deadline - VERDICT_MS - performance.now());
        await untilAborted(driver.refresh(Math.max(1, timeoutMs)), timeout).catch(() => {});
        return judgeHealth(driver);
      } finally {
        await driver.close();
      }
    } catch (error) {
      const isLate = error === timeout.reason;
      return {
        ...UNKNOWN_FIGURES,
        state: isLate || error instanceof NoAnswerError ? 'unreachable' : 'error',
        detail: isLate
          ? 'No node has answered in time.'
          : errorMessageOf(error).replaceAll('\n', ' '),
      };
    }
  }
}

/** Rejects with the reason of `signal` as soon as it aborts. The work itself continues. */
function untilAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal?.reason);
    if (signal?.aborted) abort();
    signal?.addEventListener('abort', abort, { once: true });
    work.then(resolve, reject).finally(() => signal?.removeEventListener('abort', abort));
  });
}
