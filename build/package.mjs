/**
 * Writes the tarball of a built clone into the given folder, or else the current one. It has the files of `npm pack`, but no
 * scripts: npm warns about a `prepare` script when it installs a tarball. It has no dependencies either, since the
 * bundles contain them.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runNpm } from './run-npm.mjs';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
const destination = resolve(process.argv[2] ?? '.');
const { scripts, dependencies, bundleDependencies, devDependencies, allowScripts, ...manifest } = JSON.parse(
  readFileSync(join(ROOT, 'package.json'), 'utf8'),
);

const staging = mkdtempSync(join(tmpdir(), 'raftkv-pack-'));
try {
  for (const path of [...manifest.files, 'LICENSE', 'README.md'])
    cpSync(join(ROOT, path), join(staging, path), { recursive: true });
  writeFileSync(join(staging, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  process.exitCode = runNpm(['pack', '--loglevel=warn', '--pack-destination', destination], { cwd: staging, stdio: 'inherit' });
} finally {
  rmSync(staging, { recursive: true });
}
