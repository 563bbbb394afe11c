/**
 * One burst, in a process of its own so that its peak memory is that of the burst. It is written as
 * plainly as a user would write it, and prints its result as JSON.
 */
import type { RaftKvClient } from '../../src/cli/client-library.ts';

export interface Burst {
  readonly store: { readonly home: string; readonly cluster: string } | { readonly etcd: string };
  readonly operation: 'put' | 'get' | 'update';
  readonly calls: number;
}

export interface BurstResult {
  readonly seconds: number;
  readonly processorSeconds: number;
  readonly peakMiB: number;
}

interface Client {
  put(key: string): Promise<unknown>;
  get(key: string): Promise<unknown>;
  update(key: string): Promise<unknown>;
  close(): void;
}

const VALUE = 'x'.repeat(256);
/** With 10,000 calls at once, Node can close the HTTP/2 session of etcd3 for flooding. */
const ETCD_CALLS_AT_ONCE = 1_000;
const PUBLISHED_CLIENT = new URL('../../dist/client.js', import.meta.url).href;

const changed = (value: string | null): string => `y${(value ?? VALUE).slice(1)}`;

async function connect(store: Burst['store']): Promise<Client> {
  if ('etcd' in store) {
    const { Etcd3 } = await import('etcd3');
    const etcd = new Etcd3({ hosts: store.etcd });
    return {
      put: (key) => etcd.put(key).value(VALUE).exec(),
      get: (key) => etcd.get(key).string(),
      update: (key) =>
        etcd.stm().transact(async (tx) => tx.put(key).value(changed(await tx.get(key).string()))),
      close: () => etcd.close(),
    };
  }

  const library: { RaftKvClient: typeof RaftKvClient } = await import(PUBLISHED_CLIENT);
  const kv = await library.RaftKvClient.local(store);
  return {
    put: (key) => kv.put(key, VALUE),
    get: (key) => kv.get(key),
    update: (key) => kv.update(key, changed),
    close: () => kv.close(),
  };
}

async function callInPool(keys: readonly string[], call: Client['get']): Promise<void> {
  const rest = keys.values();
  const work = async (): Promise<void> => {
    for (const key of rest) await call(key);
  };
  await Promise.all(Array.from({ length: ETCD_CALLS_AT_ONCE }, work));
}

const { store, operation, calls }: Burst = JSON.parse(process.argv[2] ?? '');
const keys = Array.from({ length: calls }, (_, at) => `bench:${String(at).padStart(10, '0')}`);
const client = await connect(store);
await client.put('connected');

const beganAt = performance.now();
const usedBefore = process.cpuUsage();
if ('etcd' in store) await callInPool(keys, client[operation]);
else await Promise.all(keys.map((key) => client[operation](key)));

const { system, user } = process.cpuUsage(usedBefore);
const result: BurstResult = {
  seconds: (performance.now() - beganAt) / 1_000,
  processorSeconds: (user + system) / 1e6,
  peakMiB: process.resourceUsage().maxRSS / 1_024,
};

client.close();
console.log(JSON.stringify(result));
