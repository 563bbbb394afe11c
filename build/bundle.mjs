/**
 * Bundles the compiled modules with the packages that they import, so that an installation is one
 * package and a start reads few files. Only these files are packed: see `files` in package.json.
 * build.mjs runs this after the compiler.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { inDist } from './dist.mjs';
import { noticesText } from './notices.mjs';

await import('./scripts.mjs');
await import('./library.mjs');
// This comes last, because its bundles replace compiled modules.
await import('./modules.mjs');

writeFileSync(inDist('NOTICES.txt'), noticesText());
writeFileSync(inDist('build-id'), hashPackedCode());

/**
 * A running program compares this hash to notice that it was replaced: see
 * src/base/package-files.ts.
 */
function hashPackedCode() {
  const { files } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'));
  const paths = files.filter((path) => path.startsWith('dist/') && path !== 'dist/build-id');
  const hash = createHash('sha256');
  for (const file of paths.flatMap((path) => listFiles(inDist(path.slice('dist/'.length))))) {
    hash.update(readFileSync(file));
  }
  return hash.digest('hex');
}

function listFiles(path) {
  if (!statSync(path).isDirectory()) return [path];
  return readdirSync(path)
    .sort()
    .flatMap((name) => listFiles(`${path}/${name}`));
}
