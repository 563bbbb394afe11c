/**
 * A local cluster whose nodes run inside the test's own process, with real sockets and files. It
 * costs a fraction of a cluster of processes, whose time goes mostly into loading and compiling the
 * same code again.
 *
 * Clients, commands and other programs use it like any local cluster. But signals and their faults
 * (kill, pause, restart, rot, power-loss, a failing disk, `stop`) would hit the test itself, and a
 * node that blocks the event loop blocks all others. Tests of those need `testCluster`, or
 * `moveToProcess` for one node.
 */
import { onTestFinished } from 'vitest';
import { RaftKvClient } from '../../src/cli/client-library.ts';
import { createTestHome, type TestHome } from '../../src/cli/testing/test-home.ts';
import type { CommandOutput, TestClientOptions } from '../../src/cli/testing/testing-library.ts';
import type { ClusterDriver } from '../../src/cluster/driver.ts';
import { openAnyLocalCluster } from '../../src/commands/terminal/open-local.ts';
import {
  clusterFilePaths,
  readAccessToken,
  writeClusterConfig,
  writeNodeConfigs,
} from '../../src/hosting/local/folder/directory.ts';
import { completeEtcdApi } from '../../src/hosting/local/folder/etcd-api.ts';
import {
  createClusterFolder,
  type StartClusterOptions,
} from '../../src/hosting/local/launch/lifecycle.ts';
import {
  findNodeBehind,
  findUnheardNode,
  highestNodeCommitIndex,
} from '../../src/lab/torture/convergence.ts';
import { runShellLine } from '../../src/shell/run-line.ts';
import { NodeGroup } from '../support/node-group.ts';
import { shareBetweenTests, until } from './in-home.ts';

export type EmbeddedClusterOptions = Omit<
  StartClusterOptions,
  'count' | 'engine' | 'home' | 'name'
> & {
  /** Default 3. */
  readonly nodes?: number;
};

const REFRESH_MS = 2_000;
/**
 * A stall of the test stalls all of its nodes, and after an election timeout the leader would step
 * down. A failover after `stopNode` does not wait for this timeout. A test which shows that no node
 * is elected waits for several of them.
 */
export const ELECTION_MS = 3_000;

export class EmbeddedCluster extends NodeGroup {
  /** `RAFTKV_HOME` for commands. The cluster's name is `default`. */
  readonly home: string;
  readonly dir: string;
  readonly token: string;
  readonly ids: readonly string[];
  readonly #removeHome: () => Promise<void>;
  readonly #clients: RaftKvClient[] = [];
  #driver: Promise<ClusterDriver> | null = null;

  private constructor(home: TestHome, dir: string, token: string, ids: readonly string[]) {
    super({
      config: (id) => clusterFilePaths.config(dir, id),
      log: (id) => clusterFilePaths.log(dir, id),
    });
    this.home = home.path;
    this.#removeHome = home.remove;
    this.dir = dir;
    this.token = token;
    this.ids = ids;
  }

  /** Resolves when all nodes serve. The caller closes the cluster. */
  static async start({
    nodes = 3,
    electionMs = ELECTION_MS,
    ...options
  }: EmbeddedClusterOptions = {}): Promise<EmbeddedCluster> {
    const home = await createTestHome();
    const { dir, file: withoutPorts } = await createClusterFolder({
      ...options,
      electionMs,
      home: home.path,
      count: nodes,
    });

    const file = await completeEtcdApi(dir, withoutPorts, true);
    if (file !== withoutPorts) await writeClusterConfig(dir, file);
    const ids = file.nodes.map(({ id }) => id);
    const cluster = new EmbeddedCluster(home, dir, await readAccessToken(dir, 'client'), ids);
    await writeNodeConfigs(dir, file, ids);
    try {
      for (const id of ids) await cluster.startNode(id, { isNewCluster: true });
      await cluster.settle();
    } catch (error) {
      await cluster.close();
      throw error;
    }

    return cluster;
  }

  /** A new client, which is closed with the cluster. */
  async client(options: TestClientOptions = {}): Promise<RaftKvClient> {
    const client = new RaftKvClient({
      endpoints: (await this.#refreshedDriver()).status().nodes,
      token: this.token,
      ...options,
    });
    this.#clients.push(client);
    return client;
  }

  /**
   * Runs a line of `raftkv-tui sh`, such as `fault isolate n1`. Rejects unless its exit code is 0.
   */
  async run(line: string): Promise<CommandOutput> {
    const context = {
      driver: await this.#refreshedDriver(),
      marked: [],
      cursor: null,
      signal: new AbortController().signal,
    };
    const { exit, json, lines } = await runShellLine(line, context);
    if (exit !== 0) throw new Error(`'${line}' failed with exit code ${exit}: ${lines.join('\n')}`);
    return { text: lines.join('\n'), json };
  }

  /** Waits until a node leads, and returns its name. */
  leader(): Promise<string> {
    return until(async () => (await this.#refreshedDriver()).status().leader);
  }

  /** Starts the nodes that are down, ends all faults, and waits until every node has caught up. */
  async heal(): Promise<void> {
    for (const id of this.ids) if (!this.running.has(id)) await this.startNode(id);
    await this.run('fault heal');
    const healedAt = performance.now();
    await until(
      async () =>
        findUnheardNode((await this.#refreshedDriver()).status(), performance.now() - healedAt) ===
        null,
    );
    await this.settle();
  }

  /** Waits until every node follows one leader and has applied what is committed now. */
  async settle(): Promise<void> {
    const index = Math.max(1, highestNodeCommitIndex((await this.#refreshedDriver()).status()));
    await until(
      async () => findNodeBehind((await this.#refreshedDriver()).status(), index) === null,
    );
  }

  /** Also stops the node processes of every cluster in the home. */
  async close(): Promise<void> {
    for (const client of this.#clients) client.close();
    await (await this.#driver)?.close();
    await this.stop();
    await this.#removeHome();
  }

  async #refreshedDriver(): Promise<ClusterDriver> {
    this.#driver ??= openAnyLocalCluster('default', { home: this.home, watch: false });
    const driver = await this.#driver;
    await driver.refresh(REFRESH_MS);
    return driver;
  }
}

/** A cluster that is closed at the end of the test. */
export async function embeddedCluster(
  options: EmbeddedClusterOptions = {},
): Promise<EmbeddedCluster> {
  const cluster = await EmbeddedCluster.start(options);
  onTestFinished(() => cluster.close());
  return cluster;
}

export const sharedEmbeddedCluster = (options: EmbeddedClusterOptions = {}) =>
  shareBetweenTests(() => EmbeddedCluster.start(options));
