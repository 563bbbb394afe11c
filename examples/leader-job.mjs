// Of all programs that run this, one counts the seconds. Stop or pause it, and another one takes
// over.
// npx raftkv-tui start 3 --detach && node leader-job.mjs
import { setTimeout as sleep } from 'node:timers/promises';
import { RaftKvClient } from 'raftkv-tui/client';

const client = await RaftKvClient.local();
const stop = new AbortController();
process.once('SIGINT', () => stop.abort()).once('SIGTERM', () => stop.abort());

async function countSeconds({ signal, fence }) {
  console.log('leading');
  while (!signal.aborted) {
    // The signal ends the wait in an outage.
    const options = { signal, deadlineMs: Number.POSITIVE_INFINITY };
    const { kv } = await client.get('seconds', options);
    const step = { put: 'seconds', value: String(Number(kv?.value ?? 0) + 1) };
    // The store refuses a former leader.
    await client.transaction({ compare: [fence], success: [step] }, options);
    await sleep(1_000, null, { signal });
  }
}

await client
  .election('timekeeper')
  .lead(`process ${process.pid}`, countSeconds, { ttlMs: 5_000, signal: stop.signal });
await client.end();
