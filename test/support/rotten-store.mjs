/** Loaded into one node of a test: its store keeps another value than the one that was written, for the key `canary`. */
import { registerHooks } from 'node:module';

registerHooks({
  load: (url, context, nextLoad) => {
    const loaded = nextLoad(url, context);
    if (!/\/(dist\/chunks|src\/store\/kv)\//.test(url)) return loaded;
    const place = 'this.#versions.put(key, value,';
    const parts = String(loaded.source).split(place);
    // The store lies in one chunk of many. Without it no node would diverge, and the test would say so.
    if (parts.length !== 2) return loaded;
    return { ...loaded, source: parts.join("this.#versions.put(key, key === 'canary' ? value + '!' : value,") };
  },
});
