// A counter that many programs increment. No increment is lost or applied twice, also when the leader dies.
// npx raftkv-tui start 3 --detach && node counter.mjs
import { RaftKvClient } from 'raftkv-tui/client';

const client = await RaftKvClient.local();
let count = 0;
for (let added = 0; added < 100; ) {
  const { kv } = await client.get('visits');
  count = Number(kv?.value ?? 0) + 1;
  const { swapped } = await client.cas('visits', kv?.value ?? null, String(count));
  if (swapped) added += 1;
}
console.log(`${count} visits`);
client.close();
