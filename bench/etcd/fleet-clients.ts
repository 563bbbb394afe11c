/** A process with thousands of clients, for fleet.ts. It answers each order with the number of clients that failed. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterClient } from '../../src/client/client.ts';
import type { Leader } from './contenders.ts';
import { EtcdClient } from './etcd-client.ts';

export type Order =
  | { readonly type: 'connect'; readonly to: Leader; readonly count: number }
  | { readonly type: 'watch'; readonly each: number }
  | { readonly type: 'get' }
  /** The leader is dead. Every client opens its watches again and gets a key. */
  | { readonly type: 'fail-over'; readonly survivor: string };

interface Member {
  get(): Promise<unknown>;
  watch(keys: readonly string[]): Promise<unknown>;
  failOver(survivor: string): Promise<unknown>;
}

const DEADLINE_MS = 120_000;
/** Clients that connect, or open their watches, at the same time. In a failover, all do. */
const AT_ONCE = 50;
const RETRY_MS = 1_000;

const members: Member[] = [];

process.on('message', (order: Order) => void carryOut(order).then((failures) => process.send?.(failures)));

function carryOut(order: Order): Promise<number> {
  switch (order.type) {
    case 'connect': {
      const create = order.to.token === null ? etcdMember : ownMember;
      const added = Array.from({ length: order.count }, () => create(order.to));
      members.push(...added);
      return forEach(added, AT_ONCE, (member) => member.get());
    }
    case 'watch': {
      const keysOf = (at: number): string[] => Array.from({ length: order.each }, (_, i) => `${process.pid}/${at}/${i}`);
      return forEach(members, AT_ONCE, (member, at) => member.watch(keysOf(at)));
    }
    case 'get':
      return forEach(members, members.length, (member) => member.get());
    case 'fail-over':
      return forEach(members, members.length, (member) => member.failOver(order.survivor));
  }
}

async function forEach(all: readonly Member[], atOnce: number, run: (member: Member, at: number) => Promise<unknown>) {
  const errors: unknown[] = [];
  const rest = all.entries();
  const work = async (): Promise<void> => {
    for (const [at, member] of rest) await run(member, at).catch((error) => errors.push(error));
  };
  await Promise.all(Array.from({ length: atOnce }, work));
  if (errors.length > 0) console.error(String(errors[0]));
  return errors.length;
}

/** The client library, which finds the next leader and moves its watches by itself. */
function ownMember({ id, token, url }: Leader): Member {
  const client = new ClusterClient({ endpoints: [url], token: token ?? '', defaultDeadlineMs: DEADLINE_MS });
  /** For each watch: resolves when it has started on a second node. */
  const moves: Promise<void>[] = [];
  const watch = (key: string): Promise<void> => {
    const [started, moved] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const onStart = (node: string): void => (node === id ? started : moved).resolve();
    const events = client.watch({ key, fromRevision: 1 }, { firstNode: id, onStart, onTrouble: () => {} });
    events[Symbol.asyncIterator]().next().catch(moved.reject);
    moves.push(moved.promise);
    return Promise.race([started.promise, moved.promise]);
  };
  return {
    get: () => client.get('key'),
    watch: (keys) => Promise.all(keys.map(watch)),
    failOver: () => Promise.all([client.get('key'), ...moves]),
  };
}

/** As etcd's Go client does, it connects again after about a second, and repeats a read. */
function etcdMember({ url }: Leader): Member {
  let client: EtcdClient | null = null;
  let watched: readonly string[] = [];
  const connected = (): EtcdClient => (client ??= new EtcdClient(url));
  const failOver = async (survivor: string, until: number): Promise<unknown> => {
    client?.close();
    client = new EtcdClient(survivor);
    try {
      return await Promise.all([client.get('key'), watched.length > 0 && client.watch(watched, () => {})]);
    } catch (error) {
      if (performance.now() > until) throw error;
      await sleep(RETRY_MS * (0.5 + Math.random()));
      return failOver(survivor, until);
    }
  };
  return {
    get: () => connected().get('key'),
    watch: (keys) => {
      watched = keys;
      return connected().watch(keys, () => {});
    },
    failOver: (survivor) => failOver(survivor, performance.now() + DEADLINE_MS),
  };
}
