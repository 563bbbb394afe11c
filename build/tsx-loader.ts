/** Node strips types by itself, but does not compile the JSX of the console. */
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'rolldown/utils';

registerHooks({
  load(url, context, nextLoad) {
    if (!url.endsWith('.tsx')) return nextLoad(url, context);
    const path = fileURLToPath(url);
    return {
      format: 'module',
      source: transformSync(path, readFileSync(path, 'utf8')).code,
      shortCircuit: true,
    };
  },
});
