/**
 * The package of a built clone. It has the files of `npm pack`, but no scripts: npm warns about a
 * `prepare` script when it installs a tarball. It has no dependencies either, since the bundles
 * contain them.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('..', import.meta.url));

/** Calls `use` with a temporary folder that holds the package. */
export function withStagedPackage(use) {
  const { scripts, dependencies, bundleDependencies, devDependencies, allowScripts, ...manifest } =
    JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const staging = mkdtempSync(join(tmpdir(), 'raftkv-pack-'));
  try {
    for (const path of [...manifest.files, 'LICENSE', 'README.md']) {
      cpSync(join(ROOT, path), join(staging, path), { recursive: true });
    }
    writeFileSync(join(staging, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
    return use(staging);
  } finally {
    rmSync(staging, { recursive: true });
  }
}
