/** Nodes in this process that serve etcd's API. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ChannelCredentials } from '@grpc/grpc-js';
import { expect, vi } from 'vitest';
import { findFreePorts } from '../../../../src/ops/cluster/files/ports.ts';
import { connectRpcSocket, REAL_DIAL_HOST } from '../../../../src/store/net/connect.ts';
import { loadNodeConfig } from '../../../../src/store/node/config/load-config.ts';
import { type RunningNode, startNodeInThisProcess } from '../../../../src/store/node/start-node.ts';
import { EtcdGrpc } from '../../../support/etcd-grpc.ts';

export const tokenOf = (role: string): string => role.padEnd(40, '-');
export const bytes = (text: string): Buffer => Buffer.from(text);

export class EtcdNodes {
  readonly folder = mkdtempSync(join(tmpdir(), 'raftkv-etcd-api-'));
  readonly endpoints: string[] = [];
  readonly #nodes = new Map<number, RunningNode>();
  readonly #closers: (() => void)[] = [];

  async start(count: number, etcdApi: object = {}, settings: object = {}): Promise<this> {
    for (const role of ['client', 'admin', 'peer']) this.write(`${role}.token`, tokenOf(role));
    const ports = await findFreePorts(2 * count);
    const members = ports.slice(0, count).map((port, at) => ({ id: `n${at}`, url: `ws://127.0.0.1:${port}/` }));
    for (const [at, { id }] of members.entries()) {
      this.endpoints.push(`127.0.0.1:${ports[count + at]}`);
      const config = {
        ...{ id, clusterId: 'a'.repeat(32), clusterName: 'test', members, dataDir: id, logLevel: 'error' },
        listen: { host: '127.0.0.1', port: ports[at] },
        tokens: { client: 'client.token', admin: 'admin.token', peer: 'peer.token' },
        etcdApi: { port: ports[count + at], ...etcdApi },
        // The first node begins the cluster, and stays its leader on a loaded machine.
        electionMs: 5_000,
        ...settings,
      };
      this.write(`${id}.json`, JSON.stringify(config));
    }
    await Promise.all(members.map((_, at) => this.startNode(at, true)));
    for (const at of members.keys())
      await vi.waitFor(async () => expect(await this.own(at, 'node.status', {})).not.toMatchObject({ leader: null }), 20_000);
    return this;
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.folder, name), text, { mode: 0o600 });
  }

  async startNode(at: number, isNewCluster = false): Promise<void> {
    const onFatal = (error: Error): never => {
      throw error;
    };
    this.#nodes.set(at, await startNodeInThisProcess(await this.#load(at), { onFatal, isNewCluster }));
  }

  async reload(at: number): Promise<void> {
    this.#nodes.get(at)?.replaceCredentials(await this.#load(at));
  }

  #load(at: number): ReturnType<typeof loadNodeConfig> {
    return loadNodeConfig(this.configFile(at));
  }

  configFile(at: number): string {
    return join(this.folder, `n${at}.json`);
  }

  /** Stops the node as SIGTERM does. */
  async terminateNode(at: number): Promise<void> {
    await this.#nodes.get(at)?.drain();
    await this.stopNode(at);
  }

  async stopNode(at: number): Promise<void> {
    await this.#nodes.get(at)?.stop();
    this.#nodes.delete(at);
  }

  client(at = 0, metadata: Record<string, string> = { token: tokenOf('client') }, tls?: ChannelCredentials): EtcdGrpc {
    const client = new EtcdGrpc(this.endpoints[at] ?? '', metadata, tls);
    this.#closers.push(() => client.close());
    return client;
  }

  urlOf(at: number): string {
    return `ws://127.0.0.1:${this.#nodes.get(at)?.port}/`;
  }

  /** A call of the store's own protocol. */
  async own(at: number, method: string, params: object): Promise<unknown> {
    const url = this.urlOf(at);
    const socket = await connectRpcSocket(
      { url, token: tokenOf('admin') },
      { handlers: new Map(), log: () => {} },
      REAL_DIAL_HOST,
    );
    return socket.request(method, params).finally(() => socket.terminate());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const close of this.#closers) close();
    await Promise.all([...this.#nodes.values()].map((node) => node.stop()));
    rmSync(this.folder, { recursive: true, force: true });
  }
}
