/**
 * Serves the package's modules from the assets of the executable. Their URLs begin with ROOT, as
 * src/base/package-files.ts expects. ROOT is not derived from the executable's path, since a new
 * thread sees another path once the file was moved or replaced.
 */
const { isBuiltin, registerHooks } = process.getBuiltinModule('node:module');
const { getAsset } = process.getBuiltinModule('node:sea');

export const ROOT = 'file:///raftkv-tui.executable/';

registerHooks({
  resolve(specifier, context, next) {
    if (
      isBuiltin(specifier) ||
      ![specifier, context.parentURL].some((url) => url?.startsWith(ROOT))
    ) {
      return next(specifier, context);
    }
    // This includes the optional packages of ws, which Node would look for on the disk.
    return { url: new URL(specifier, context.parentURL ?? ROOT).href, shortCircuit: true };
  },
  load(url, context, next) {
    if (!url.startsWith(ROOT)) return next(url, context);
    return {
      format: 'module',
      source: getAsset(url.slice(ROOT.length), 'utf8'),
      shortCircuit: true,
    };
  },
});
