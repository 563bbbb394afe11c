// A counter that many programs increment. No increment is lost or applied twice, also when the
// leader dies.
// npx raftkv-tui start 3 --detach && node counter.mjs
import { RaftKvClient } from 'raftkv-tui/client';

const client = await RaftKvClient.local();
const increment = (visits) => String(Number(visits ?? 0) + 1);
let last;
for (let added = 0; added < 100; added += 1) {
  // After an unknown outcome, a second update could count twice. retry() finishes the first one.
  last = await client
    .update('visits', increment)
    .catch((error) => error.retry?.() ?? Promise.reject(error));
}
console.log(`${last.value} visits`);
await client.end();
