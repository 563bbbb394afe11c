/**
 * Resolves relative imports of TypeScript files without vitest's hook, which reports each one to
 * the main process. Only the watch mode needs those reports, so this applies only to `npm test`.
 */
import { registerHooks } from 'node:module';

const RELATIVE_SOURCE = /^\.\.?\/.*\.tsx?$/;

if (process.env['TEST_BUNDLES'] === '1') {
  registerHooks({
    resolve(specifier, context, nextResolve) {
      if (context.parentURL === undefined || !RELATIVE_SOURCE.test(specifier)) {
        return nextResolve(specifier, context);
      }
      return { url: new URL(specifier, context.parentURL).href, shortCircuit: true };
    },
  });
}
