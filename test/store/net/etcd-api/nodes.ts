/** `ConfiguredNodes` that serve etcd's API, and their clients. */
import type { ChannelCredentials } from '@grpc/grpc-js';
import { expect, vi } from 'vitest';
import { findFreePorts } from '../../../../src/hosting/system/ports.ts';
import { connectRpcSocket, REAL_DIAL_HOST } from '../../../../src/protocol/connection/connect.ts';
import { ConfiguredNodes, tokenOf } from '../../../support/configured-nodes.ts';
import { EtcdGrpc } from '../../../support/etcd-grpc.ts';

export { tokenOf };

export const bytes = (text: string): Buffer => Buffer.from(text);

export class EtcdNodes {
  readonly #group = new ConfiguredNodes({
    config: (id) => `${id}.json`,
    token: (role) => `${role}.token`,
  });
  readonly folder = this.#group.folder;
  readonly endpoints: string[] = [];
  readonly #closers: (() => void)[] = [];

  async start(count: number, etcdApi: object = {}, settings: object = {}): Promise<this> {
    const ports = await findFreePorts(2 * count);
    const members = ports
      .slice(0, count)
      .map((port, at) => ({ id: `n${at}`, url: `ws://127.0.0.1:${port}/` }));

    for (const [at, { id }] of members.entries()) {
      this.endpoints.push(`127.0.0.1:${ports[count + at]}`);
      this.#group.configure(id, ports[at], {
        members,
        dataDir: id,
        etcdApi: { port: ports[count + at], ...etcdApi },
        // The first node begins the cluster, and stays its leader on a loaded machine.
        electionMs: 5_000,
        ...settings,
      });
    }

    await Promise.all(members.map((_, at) => this.startNode(at, true)));
    for (const at of members.keys()) {
      await vi.waitFor(
        async () =>
          expect(await this.own(at, 'node.status', {})).not.toMatchObject({ leader: null }),
        20_000,
      );
    }

    return this;
  }

  write(name: string, text: string): void {
    this.#group.write(name, text);
  }

  startNode(at: number, isNewCluster = false): Promise<void> {
    return this.#group.startNode(`n${at}`, { isNewCluster });
  }

  reload(at: number): Promise<void> {
    return this.#group.reload(`n${at}`);
  }

  configFile(at: number): string {
    return this.#group.configFile(`n${at}`);
  }

  terminateNode(at: number): Promise<void> {
    return this.#group.terminateNode(`n${at}`);
  }

  stopNode(at: number): Promise<void> {
    return this.#group.stopNode(`n${at}`);
  }

  client(
    at = 0,
    metadata: Record<string, string> = { token: tokenOf('client') },
    tls?: ChannelCredentials,
  ): EtcdGrpc {
    const client = new EtcdGrpc(this.endpoints[at] ?? '', metadata, tls);
    this.#closers.push(() => client.close());
    return client;
  }

  urlOf(at: number): string {
    return `ws://127.0.0.1:${this.#group.running.get(`n${at}`)?.port}/`;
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
    await this.#group.close();
  }
}
