/**
 * Finds files of the package. Source, compiled modules and bundles are all two folders below it. Nothing is looked up while
 * the module loads: the client, bundled into a user's program, has no location.
 */

/** Returns the URL of a file in the package. `path` is relative to the folder of package.json. */
export function packageFileUrl(path: string): URL {
  return new URL(`../../${path}`, import.meta.url);
}

/** Whether this code runs as a published library, in the process of another program. */
export function isLibrary(): boolean {
  return import.meta.url.endsWith('.cjs');
}

/** The URL of a worker thread's module. Adds the extension, which the compiler rewrites only in import statements. */
export function threadModuleUrl(name: string): URL {
  return packageFileUrl(import.meta.url.endsWith('.ts') ? `src/${name}.ts` : `dist/${name}.js`);
}
