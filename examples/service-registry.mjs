// Registers this instance for as long as it runs, and prints all instances after each change.
// npx raftkv-tui start 3 --detach && node service-registry.mjs web-1
import { once } from 'node:events';
import { RaftKvClient } from 'raftkv-tui/client';

const prefix = 'services/web/';
const name = process.argv[2] ?? `web-${process.pid}`;
const client = await RaftKvClient.local();
const lease = await client.lease({ ttlMs: 10_000 }); // The key expires if this process dies.
await client.put(prefix + name, 'ready', { lease });

const stop = new AbortController();
process.once('SIGINT', () => stop.abort()).once('SIGTERM', () => stop.abort());

const print = (instances) =>
  console.log([...instances].map(({ key }) => key.slice(prefix.length)).join(' '));
const mirror = await client.mirror(prefix, { onChange: (_changes, instances) => print(instances) });
print(mirror);

const signal = AbortSignal.any([stop.signal, lease.signal, mirror.signal]);
if (!signal.aborted) await once(signal, 'abort');
lease.signal.throwIfAborted();
mirror.signal.throwIfAborted(); // A restore ends the mirror.
await client.end(); // This revokes the lease, so the key disappears at once.
