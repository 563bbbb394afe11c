// Loaded before the program: signals it as soon as a draft appears in its home.
import { watch } from 'node:fs';

const watcher = watch(process.env.RAFTKV_HOME, (_event, name) => {
  if (!name?.endsWith('.tmp')) return;
  watcher.close();
  process.kill(process.pid, process.env.DRAFT_SIGNAL);
});
watcher.unref();
