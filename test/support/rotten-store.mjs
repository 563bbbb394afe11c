/**
 * Loaded into one node of a test: its store keeps another value than the one that was written, for
 * the key `canary`.
 */
import fs from 'node:fs';
import { registerHooks } from 'node:module';

/** Without this place no node would diverge, and the test would say so. */
const PLACE = 'this.versions.put(key, value,';

const withBug = (source) =>
  String(source).replace(PLACE, "this.versions.put(key, key === 'canary' ? value + '!' : value,");

// Node's loader reads the source.
registerHooks({
  load: (url, context, nextLoad) => {
    const loaded = nextLoad(url, context);
    return url.includes('/src/store/kv/') ? { ...loaded, source: withBug(loaded.source) } : loaded;
  },
});

// The program reads the bundle itself. Its cache of compiled code is for the unchanged file.
process.env.NODE_DISABLE_COMPILE_CACHE = '1';
const read = fs.readFileSync;
fs.readFileSync = (path, options) =>
  String(path).endsWith('/dist/node/main.js') ? withBug(read(path, options)) : read(path, options);
