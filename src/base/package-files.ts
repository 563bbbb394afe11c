/** Finds files of the package. Source, compiled modules and bundles are all two folders below it. */
const PACKAGE_FOLDER = new URL('../../', import.meta.url);
const IS_SOURCE = import.meta.url.endsWith('.ts');

/** Returns the URL of a file in the package. `path` is relative to the folder of package.json. */
export function packageFileUrl(path: string): URL {
  return new URL(path, PACKAGE_FOLDER);
}

/**
 * Returns the URL of a module that runs as a worker thread, such as `lab/commands/seed-thread`. It adds the file extension,
 * since the compiler rewrites extensions only in import statements.
 */
export function threadModuleUrl(name: string): URL {
  return packageFileUrl(IS_SOURCE ? `src/${name}.ts` : `dist/${name}.js`);
}
