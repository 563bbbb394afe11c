/**
 * A local cluster whose nodes run inside the test's own process, with real sockets and files. It costs a fraction of a cluster of
 * processes, whose time goes mostly into loading and compiling the same code again.
 *
 * Clients, commands and other programs use it like any local cluster. But signals and their faults (kill, pause, restart, rot,
 * power-loss, a failing disk, `stop`) would hit the test itself, and a node that blocks the event loop blocks all others. Tests of
 * those need `testCluster`, or `moveToProcess` for one node.
 */
import { appendFileSync } from 'node:fs';
import { Writable } from 'node:stream';
import { onTestFinished } from 'vitest';
import { RaftKvClient } from '../../src/cli/client-library.ts';
import { createTestHome, type TestHome } from '../../src/cli/testing/test-home.ts';
import type { CommandOutput, TestClientOptions } from '../../src/cli/testing/testing-library.ts';
import { findNodeBehind, findUnheardNode, highestNodeCommitIndex } from '../../src/lab/torture/convergence.ts';
import type { ClusterDriver } from '../../src/ops/cluster/driver.ts';
import {
  clusterFilePaths,
  readAccessToken,
  writeClusterConfig,
  writeNodeConfigs,
} from '../../src/ops/cluster/files/directory.ts';
import { completeEtcdApi } from '../../src/ops/cluster/files/etcd-api.ts';
import { createClusterFolder, type StartClusterOptions } from '../../src/ops/cluster/launch/lifecycle.ts';
import { runShellLine } from '../../src/ops/shell/run-line.ts';
import { openAnyLocalCluster } from '../../src/ops/terminal/open-local.ts';
import { loadNodeConfig } from '../../src/store/node/config/load-config.ts';
import { createNodeLogger } from '../../src/store/node/log/node-log.ts';
import type { NodeStartConfirmations } from '../../src/store/node/node-context.ts';
import { createRealHost } from '../../src/store/node/process/real-host.ts';
import { type RunningNode, startNode } from '../../src/store/node/start-node.ts';
import { shareBetweenTests, until } from './in-home.ts';

export type EmbeddedClusterOptions = Omit<StartClusterOptions, 'count' | 'engine' | 'home' | 'name'> & {
  /** Default 3. */
  readonly nodes?: number;
};

const REFRESH_MS = 2_000;
/**
 * A stall of the test stalls all of its nodes, and after an election timeout the leader would step down. A failover after
 * `stopNode` does not wait for this timeout. A test in which it must expire, or which shows that no node is elected,
 * sets a shorter `electionMs`.
 */
const ELECTION_MS = 3_000;

/** Starts a node inside this process. The caller stops it. A fatal error of the node fails the test run. */
export async function startEmbeddedNode(
  configFile: string,
  logFile: string,
  confirmed: NodeStartConfirmations = {},
): Promise<RunningNode> {
  const log = new Writable({ write: (line, _encoding, done) => done(void appendFileSync(logFile, line, { mode: 0o600 })) });
  const host = { ...createRealHost(), createLogger: (node: string) => createNodeLogger(node, log) };
  return startNode(host, await loadNodeConfig(configFile), { ...confirmed, onFatal: (error) => void Promise.reject(error) });
}

export class EmbeddedCluster {
  /** `RAFTKV_HOME` for commands. The cluster's name is `default`. */
  readonly home: string;
  readonly dir: string;
  readonly token: string;
  readonly ids: readonly string[];
  readonly #removeHome: () => Promise<void>;
  readonly #running = new Map<string, RunningNode>();
  readonly #clients: RaftKvClient[] = [];
  #driver: Promise<ClusterDriver> | null = null;

  private constructor(home: TestHome, dir: string, token: string, ids: readonly string[]) {
    this.home = home.path;
    this.#removeHome = home.remove;
    this.dir = dir;
    this.token = token;
    this.ids = ids;
  }

  /** Resolves when all nodes serve. The caller closes the cluster. */
  static async start({ nodes = 3, electionMs = ELECTION_MS, ...options }: EmbeddedClusterOptions = {}): Promise<EmbeddedCluster> {
    const home = await createTestHome();
    const { dir, file: withoutPorts } = await createClusterFolder({ ...options, electionMs, home: home.path, count: nodes });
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
    const client = new RaftKvClient({ endpoints: (await this.#refreshedDriver()).status().nodes, token: this.token, ...options });
    this.#clients.push(client);
    return client;
  }

  /** Runs a line of `raftkv-tui sh`, such as `fault isolate n1`. Rejects unless its exit code is 0. */
  async run(line: string): Promise<CommandOutput> {
    const context = { driver: await this.#refreshedDriver(), marked: [], cursor: null, signal: new AbortController().signal };
    const { exit, json, lines } = await runShellLine(line, context);
    if (exit !== 0) throw new Error(`'${line}' failed with exit code ${exit}: ${lines.join('\n')}`);
    return { text: lines.join('\n'), json };
  }

  /** Waits until a node leads, and returns its name. */
  leader(): Promise<string> {
    return until(async () => (await this.#refreshedDriver()).status().leader);
  }

  async startNode(id: string, confirmed: NodeStartConfirmations = {}): Promise<void> {
    const [configFile, logFile] = [clusterFilePaths.config(this.dir, id), clusterFilePaths.log(this.dir, id)];
    this.#running.set(id, await startEmbeddedNode(configFile, logFile, confirmed));
  }

  /** Closes the node's connections and files without handing over the leadership. To its peers, that looks like a crash. */
  async stopNode(id: string): Promise<void> {
    const node = this.#running.get(id);
    this.#running.delete(id);
    await node?.stop();
  }

  /** Stops all nodes. Their data stays. */
  async stop(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((id) => this.stopNode(id)));
  }

  /** Starts the nodes that are down, ends all faults, and waits until every node has caught up. */
  async heal(): Promise<void> {
    for (const id of this.ids) if (!this.#running.has(id)) await this.startNode(id);
    await this.run('fault heal');
    const healedAt = performance.now();
    await until(async () => findUnheardNode((await this.#refreshedDriver()).status(), performance.now() - healedAt) === null);
    await this.settle();
  }

  /** Waits until every node follows one leader and has applied what is committed now. */
  async settle(): Promise<void> {
    const index = Math.max(1, highestNodeCommitIndex((await this.#refreshedDriver()).status()));
    await until(async () => findNodeBehind((await this.#refreshedDriver()).status(), index) === null);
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
export async function embeddedCluster(options: EmbeddedClusterOptions = {}): Promise<EmbeddedCluster> {
  const cluster = await EmbeddedCluster.start(options);
  onTestFinished(() => cluster.close());
  return cluster;
}

export const sharedEmbeddedCluster = (options: EmbeddedClusterOptions = {}) =>
  shareBetweenTests(() => EmbeddedCluster.start(options));
