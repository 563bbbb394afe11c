/** The rig for nodes with real sockets and files inside the test's own process. */

import { appendFileSync, existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { Writable } from 'node:stream';
import { loadNodeConfig } from '../../src/store/node/config/load-config.ts';
import type { NodeHost } from '../../src/store/node/host.ts';
import { createNodeLogger } from '../../src/store/node/log/node-log.ts';
import type { NodeStartConfirmations } from '../../src/store/node/node-context.ts';
import { createRealHost } from '../../src/store/node/process/real-host.ts';
import { type RunningNode, startNode } from '../../src/store/node/start-node.ts';

interface StartOptions extends NodeStartConfirmations {
  /** Replaces parts of the real host. */
  readonly host?: Partial<NodeHost>;
}

interface NodeFiles {
  readonly config: (id: string) => string;
  readonly log?: (id: string) => string;
}

function logTo(file: string): Pick<NodeHost, 'createLogger'> {
  const log = new Writable({
    write: (line, _encoding, done) => {
      // A stopped node may log a last line after its test has removed the folder.
      if (existsSync(dirname(file))) appendFileSync(file, line, { mode: 0o600 });
      done();
    },
  });
  return { createLogger: (node) => createNodeLogger(node, log) };
}

/**
 * The caller stops the node. Without a file, it logs to the standard error. A fatal error of the
 * node fails the test run.
 */
export async function startEmbeddedNode(
  configFile: string,
  logFile?: string,
  { host: replaced, ...confirmed }: StartOptions = {},
): Promise<RunningNode> {
  const host = {
    ...createRealHost(),
    ...(logFile === undefined ? {} : logTo(logFile)),
    ...replaced,
  };
  return startNode(host, await loadNodeConfig(configFile), {
    ...confirmed,
    onFatal: (error) => void Promise.reject(error),
  });
}

/**
 * Starts and stops nodes by name. `EmbeddedCluster` and `ConfiguredNodes` extend it, and write the
 * nodes' files.
 */
export class NodeGroup {
  readonly #files: NodeFiles;
  readonly #running = new Map<string, RunningNode>();

  constructor(files: NodeFiles) {
    this.#files = files;
  }

  get running(): ReadonlyMap<string, RunningNode> {
    return this.#running;
  }

  configFile(id: string): string {
    return this.#files.config(id);
  }

  async startNode(id: string, options: StartOptions = {}): Promise<void> {
    this.#running.set(
      id,
      await startEmbeddedNode(this.configFile(id), this.#files.log?.(id), options),
    );
  }

  /** Makes the node read its tokens and certificates again. */
  async reload(id: string): Promise<void> {
    this.#running.get(id)?.replaceCredentials(await loadNodeConfig(this.configFile(id)));
  }

  /**
   * Closes the node's connections and files without handing over the leadership. To its peers, that
   * looks like a crash.
   */
  async stopNode(id: string): Promise<void> {
    const node = this.#running.get(id);
    this.#running.delete(id);
    await node?.stop();
  }

  /** Stops the node as SIGTERM does. */
  async terminateNode(id: string): Promise<void> {
    await this.#running.get(id)?.drain();
    await this.stopNode(id);
  }

  /** Stops all nodes. Their data stays. */
  async stop(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((id) => this.stopNode(id)));
  }
}
