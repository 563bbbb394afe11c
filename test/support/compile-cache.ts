/**
 * Keeps the stripped and compiled code of every module, which more than halves the time of imports.
 * Node uses an entry only if the source is unchanged. The processes that tests start do not inherit
 * this cache: they use the program's own.
 */
import { enableCompileCache, flushCompileCache } from 'node:module';
import { join } from 'node:path';

const FLUSH_MS = 2_000;

enableCompileCache(join(import.meta.dirname, '../../node_modules/.cache/compiled'));
// Node writes the cache when a process exits, but vitest kills its workers, and other workers need
// the entries sooner.
setInterval(flushCompileCache, FLUSH_MS).unref();
