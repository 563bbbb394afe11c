/**
 * A process with thousands of clients, for fleet.ts. It answers each order with the number of
 * clients that failed.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterClient } from '../../src/client/cluster-client.ts';
import { connectRpcSocket, REAL_DIAL_HOST } from '../../src/protocol/connection/connect.ts';
import type { RpcSocket } from '../../src/protocol/connection/rpc/rpc-socket.ts';
import type { Leader } from './contenders.ts';
import { EtcdClient } from './etcd-client.ts';

export type Order =
  | { readonly type: 'connect'; readonly to: Leader; readonly count: number }
  | { readonly type: 'watch'; readonly each: number }
  | { readonly type: 'get' }
  /** The leader is about to be killed. */
  | { readonly type: 'prepare' }
  /** The leader is dead. Every client opens its watches again and gets a key. */
  | { readonly type: 'fail-over'; readonly survivor: string };

interface Member {
  get(): Promise<unknown>;
  watch(keys: readonly string[]): Promise<unknown>;
  prepare?(at: number): void;
  failOver(survivor: string): Promise<unknown>;
}

const DEADLINE_MS = 60_000;
/** Clients that connect, or open their watches, at the same time. In a failover, all do. */
const AT_ONCE = 50;
const RETRY_MS = 1_000;
/**
 * Thousands of library clients that fail over in one process would time out waiting for each other,
 * not for the nodes.
 */
const LIBRARY_EVERY = 10;

const members: Member[] = [];

process.on(
  'message',
  (order: Order) => void carryOut(order).then((failures) => process.send?.(failures)),
);

function carryOut(order: Order): Promise<number> {
  switch (order.type) {
    case 'connect': {
      const create = order.to.token === null ? etcdMember : ownMember;
      const added = Array.from({ length: order.count }, () => create(order.to));
      members.push(...added);
      return forEach(added, AT_ONCE, (member) => member.get());
    }
    case 'watch': {
      const keysOf = (at: number): string[] =>
        Array.from({ length: order.each }, (_, i) => `${process.pid}/${at}/${i}`);
      return forEach(members, AT_ONCE, (member, at) => member.watch(keysOf(at)));
    }
    case 'get':
      return forEach(members, members.length, (member) => member.get());
    case 'prepare':
      return forEach(members, AT_ONCE, async (member, at) => member.prepare?.(at));
    case 'fail-over':
      return forEach(members, members.length, (member) => member.failOver(order.survivor));
  }
}

async function forEach(
  all: readonly Member[],
  atOnce: number,
  run: (member: Member, at: number) => Promise<unknown>,
) {
  const errors: unknown[] = [];
  const rest = all.entries();
  const work = async (): Promise<void> => {
    for (const [at, member] of rest) await run(member, at).catch((error) => errors.push(error));
  };
  await Promise.all(Array.from({ length: atOnce }, work));
  if (errors.length > 0) console.error(String(errors[0]));
  return errors.length;
}

/**
 * The client library, which finds the next leader and moves its watches by itself. Most give way to
 * a plain connection for that.
 */
function ownMember({ id, token, url }: Leader): Member {
  const client = new ClusterClient({
    endpoints: [url],
    token: token ?? '',
    defaultDeadlineMs: DEADLINE_MS,
  });

  /** For each watch: resolves when it has started on a second node. */
  const moves: Promise<void>[] = [];
  let watched: readonly string[] = [];
  let isPlain = false;
  const watch = (key: string): Promise<void> => {
    const started = Promise.withResolvers<void>();
    const moved = Promise.withResolvers<void>();
    const onStart = (node: string): void => (node === id ? started : moved).resolve();
    const events = client.watch(
      { key, fromRevision: 1 },
      { firstNode: id, onStart, onTrouble: () => {} },
    );
    events[Symbol.asyncIterator]().next().catch(moved.reject);
    moved.promise.catch(() => {});
    moves.push(moved.promise);
    return Promise.race([started.promise, moved.promise]);
  };

  let socket: RpcSocket | null = null;
  const reconnect = async (url: string): Promise<unknown> => {
    socket?.terminate();
    const open = await connectRpcSocket(
      { url, token: token ?? '', timeoutMs: DEADLINE_MS },
      { handlers: new Map(), log: () => {} },
      REAL_DIAL_HOST,
    );

    socket = open;
    const start = (key: string) =>
      retry(
        () => open.request('kv.watch', { key }, DEADLINE_MS),
        () => open.isOpen,
      );

    return Promise.all([...watched.map(start), get()]);
  };

  const get = (): Promise<unknown> => {
    const open = socket;
    return open === null
      ? client.get('key')
      : retry(
          () => open.request('kv.get', { key: 'key' }, DEADLINE_MS),
          () => open.isOpen,
        );
  };

  return {
    get,
    watch: (keys) => {
      watched = keys;
      return Promise.all(keys.map(watch));
    },
    prepare: (at) => {
      isPlain = at % LIBRARY_EVERY !== 0;
      if (isPlain) client.close();
    },
    failOver: (survivor) =>
      isPlain
        ? retry(() => reconnect(survivor))
        : Promise.all([get(), Promise.race([Promise.all(moves), expire()])]),
  };
}

/** The watches do not move if their node lost the leadership before the kill. */
async function expire(): Promise<never> {
  await sleep(DEADLINE_MS);
  throw new Error('the watches did not move in time');
}

/** Repeats an attempt after about a second, as etcd's Go client does with a connection. */
async function retry(
  attempt: () => Promise<unknown>,
  mayRetry: () => boolean = () => true,
): Promise<unknown> {
  for (
    const until = performance.now() + DEADLINE_MS;
    ;
    await sleep(RETRY_MS * (0.5 + Math.random()))
  ) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > until || !mayRetry()) throw error;
    }
  }
}

function etcdMember({ url }: Leader): Member {
  let client: EtcdClient | null = null;
  let watched: readonly string[] = [];
  const connected = (): EtcdClient => (client ??= new EtcdClient(url));
  const reconnect = (survivor: string): Promise<unknown> => {
    client?.close();
    client = new EtcdClient(survivor);
    return client.watch(watched.length > 0 ? watched : ['key'], () => {});
  };

  return {
    get: () => connected().get('key'),
    watch: (keys) => {
      watched = keys;
      return connected().watch(keys, () => {});
    },
    failOver: (survivor) =>
      retry(() => reconnect(survivor)).then(() => retry(() => connected().get('key'))),
  };
}
