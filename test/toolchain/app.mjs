import { RaftKvClient } from 'raftkv-tui/client';

RaftKvClient.local({ defaultDeadlineMs: 30_000 }).then(async (kv) => {
  await kv.put('bundled', process.argv[2]);
  console.log((await kv.get('bundled')).kv.value);
  kv.close();
});
