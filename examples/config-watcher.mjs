// Prints a configuration and each later version of it. Change it with: npx raftkv-tui put config VALUE
// npx raftkv-tui start 3 --detach && node config-watcher.mjs
import { RaftKvClient } from 'raftkv-tui/client';

const client = await RaftKvClient.local();
const apply = (kv) => console.log(kv?.value ?? '(none)');

for (;;) {
  const { kv, revision } = await client.get('config');
  apply(kv);
  try {
    for await (const change of client.watch({ key: 'config', fromRevision: revision + 1 })) apply(change.kv);
  } catch (error) {
    // The nodes have compacted changes that this program may have missed: read the key again.
    if (error.kind !== 'COMPACTED') throw error;
  }
}
