// A job that one program runs at a time. The store refuses the write of a holder that has lost the
// lock.
// npx raftkv-tui start 3 --detach && node fenced-job.mjs
import { RaftKvClient } from 'raftkv-tui/client';

const client = await RaftKvClient.local();
let pages = 0;
for (let done = 0; done < 10;) {
  const lock = await client.lock('report');
  try {
    const { kv } = await client.get('pages');
    pages = Number(kv?.value ?? 0) + 1;
    const { succeeded } = await client.transaction({
      compare: [lock.fence],
      success: [{ put: 'pages', value: String(pages) }],
    });
    if (succeeded) done += 1;
  } finally {
    await lock.release();
  }
}
console.log(`${pages} pages`);
await client.end();
