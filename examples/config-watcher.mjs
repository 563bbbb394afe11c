// Prints a configuration and each later version of it.
// Change it with: npx raftkv-tui put config VALUE
// npx raftkv-tui start 3 --detach && node config-watcher.mjs
import { RaftKvClient } from 'raftkv-tui/client';

const client = await RaftKvClient.local();
const apply = (kv) => console.log(kv?.value ?? '(none)');

// The mirror continues through outages, and reads the key again if the nodes have compacted changes
// that it has missed.
const onChange = (changes) => {
  for (const { key, kv } of changes) if (key === 'config') apply(kv);
};
const mirror = await client.mirror('config', { onChange });
apply(mirror.get('config'));

// After a restore, the mirror ends. This program then fails, so that its supervisor starts it
// again.
mirror.signal.addEventListener('abort', () => {
  console.error(`The mirror has ended: ${mirror.signal.reason.message}`);
  process.exitCode = 1;
  client.close();
});
