/**
 * The two stores, each up on this machine: opens clients, and tells which process has which role.
 */
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '../../src/base/brand.ts';
import { ClusterClient } from '../../src/client/cluster-client.ts';
import { readAccessToken } from '../../src/hosting/local/folder/directory.ts';
import { startCluster, stopCluster } from '../../src/hosting/local/launch/lifecycle.ts';
import { findNodeProcess } from '../../src/hosting/local/processes/processes.ts';
import type { BenchmarkTarget } from '../../src/lab/bench/load.ts';
import type { MemberStatus } from '../../src/protocol/status/status.ts';
import type { Cleanup } from '../cleanup.ts';
import { EtcdClient } from './etcd-client.ts';
import { EtcdCluster } from './etcd-cluster.ts';
import type { Measurable, Servers } from './measure.ts';

/** As many as this store's client opens on one connection. */
const WATCHES_PER_CONNECTION = 64;
const LEADER_MS = 60_000;

export interface Leader {
  readonly id: string;
  readonly url: string;
  readonly term: number;
  /** Null for a port that speaks etcd's protocol. */
  readonly token: string | null;
  /** The URLs of the other members that run. */
  readonly others: readonly string[];
}

export interface Contender extends Measurable {
  /** Waits until there is one. */
  leader(): Promise<Leader>;
  open(): Promise<Required<BenchmarkTarget> & { close(): void }>;
  /**
   * Watches each key, spread over the nodes. Resolves, once all watches run, to the function that
   * ends them.
   */
  watch(keys: readonly string[], onEvent: () => void): Promise<() => void>;
  stop(): Promise<void>;
}

/**
 * With `etcdApi`, `open` returns the client that etcd gets. With `spread`, those clients connect to
 * all nodes in turn.
 */
export async function startOurs(
  home: string,
  nodes: number,
  { etcdApi = false, leaseReads = false, spread = false } = {},
): Promise<Contender> {
  const name = `ours-${nodes}`;
  const { dir, file } = await startCluster({
    home,
    name,
    count: nodes,
    leaseReads,
    ...(etcdApi && { etcdApi: { noLogin: true } }),
  });

  const token = await readAccessToken(dir, 'client');
  const open = (): ClusterClient => new ClusterClient({ endpoints: file.nodes, token });
  const watcher = open();
  const leader = async (): Promise<Leader> => {
    const urlOf = ({ id, etcdApi }: MemberStatus): string =>
      etcdApi?.url ?? file.nodes.find((node) => node.id === id)?.url ?? '';
    for (const end = performance.now() + LEADER_MS; performance.now() < end; await sleep(20)) {
      const asked = file.nodes.map(({ id }) =>
        watcher.status(id as NodeId, { retry: false }).catch(() => []),
      );
      const statuses = (await Promise.all(asked)).flat();
      const found = statuses.find(({ role }) => role === 'leader');
      const others = statuses.filter((status) => status !== found).map(urlOf);
      if (found !== undefined) {
        return {
          id: found.id,
          url: urlOf(found),
          term: found.term,
          token: etcdApi ? null : token,
          others,
        };
      }
    }

    throw new Error('no node leads');
  };

  return {
    leader,
    open: etcdApi ? etcdClientOpener(leader, spread) : async () => open(),
    watch: async (keys, onEvent) => {
      const client = open();
      const { revision } = await client.get('any');
      const watch = (key: string): Promise<unknown> =>
        new Promise((onStart, reject) => {
          const read = async (): Promise<void> => {
            for await (const _ of client.watch({ key, fromRevision: revision + 1 }, { onStart })) {
              onEvent();
            }
          };
          read().catch(reject);
        });

      for (const some of perConnection(keys)) await Promise.all(some.map(watch));
      return () => client.close();
    },
    servers: async () => {
      const leaderId = (await leader()).id;
      const all = await Promise.all(
        file.nodes.map(async ({ id }) => ({
          pid: (await findNodeProcess(dir, id)).pid ?? 0,
          leads: id === leaderId,
        })),
      );
      return byRole(all);
    },
    stop: async () => {
      watcher.close();
      await stopCluster({ home, name });
    },
  };
}

export async function startEtcd(
  home: string,
  nodes: number,
  cleanup: Cleanup,
  { spread = false } = {},
): Promise<Contender> {
  const cluster = EtcdCluster.launch(
    join(home, `etcd-${nodes}`),
    nodes,
    await freePort(2 * nodes),
    cleanup,
  );

  await cluster.leader();
  const leader = async (): Promise<Leader> => {
    const { name, term, url } = await cluster.leader();
    return {
      id: name,
      url,
      term,
      token: null,
      others: cluster.members.map((each) => each.url).filter((each) => each !== url),
    };
  };

  return {
    leader,
    open: etcdClientOpener(leader, spread),
    watch: async (keys, onEvent) => {
      const clients: EtcdClient[] = [];
      for (const some of perConnection(keys)) {
        const client = new EtcdClient(cluster.members[clients.length % nodes]?.url ?? '');
        clients.push(client);
        await client.watch(some, onEvent);
      }
      return () => {
        for (const client of clients) client.close();
      };
    },
    servers: async () => {
      const leaderPid = (await cluster.leader()).pid;
      return byRole(cluster.members.map(({ pid }) => ({ pid, leads: pid === leaderPid })));
    },
    stop: () => cluster.stop(),
  };
}

function etcdClientOpener(leader: Contender['leader'], spread: boolean): Contender['open'] {
  let opened = 0;
  return async () => {
    const { others, url } = await leader();
    const urls = spread ? [url, ...others] : [url];
    opened += 1;
    return new EtcdClient(urls[opened % urls.length] ?? url);
  };
}

function* perConnection(keys: readonly string[]): Generator<readonly string[]> {
  for (let at = 0; at < keys.length; at += WATCHES_PER_CONNECTION) {
    yield keys.slice(at, at + WATCHES_PER_CONNECTION);
  }
}

function byRole(all: readonly { readonly pid: number; readonly leads: boolean }[]): Servers {
  const leader = all.find(({ leads }) => leads)?.pid;
  if (leader === undefined) throw new Error('nobody leads');
  return { leader, followers: all.filter(({ leads }) => !leads).map(({ pid }) => pid) };
}

/** The first of `count` ports in a row that nobody listens on now. */
export async function freePort(count: number): Promise<number> {
  for (let base = 23_790; base < 60_000; base += count) {
    const free = await Promise.all(Array.from({ length: count }, (_, i) => isFree(base + i)));
    if (free.every(Boolean)) return base;
  }
  throw new Error('no free ports');
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
