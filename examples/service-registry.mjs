// Registers this instance for as long as it runs, and prints all instances after each change.
// npx raftkv-tui start 3 --detach && node service-registry.mjs web-1
import { RaftKvClient } from 'raftkv-tui/client';

const prefix = 'services/web/';
const name = process.argv[2] ?? `web-${process.pid}`;
const client = await RaftKvClient.local();
const lease = await client.lease({ ttlMs: 10_000 }); // The key expires if this process dies.
await client.put(prefix + name, 'ready', { lease });

const stop = new AbortController();
process.once('SIGINT', () => stop.abort()).once('SIGTERM', () => stop.abort());
const signal = AbortSignal.any([stop.signal, lease.signal]);

while (!signal.aborted) {
  const { kvs, revision } = await client.range({ prefix });
  console.log(kvs.map(({ key }) => key.slice(prefix.length)).join(' '));
  try {
    for await (const _change of client.watch({ prefix, fromRevision: revision + 1 }, { signal })) break;
  } catch (error) {
    if (error.kind !== 'COMPACTED') throw error;
  }
}
lease.signal.throwIfAborted();
await lease.revoke();
client.close();
