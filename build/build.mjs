/**
 * Compiles and bundles the program into dist/. Arguments go to the compiler: `--noCheck` leaves out
 * the types, which `npm run lint` checks too.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
const TSC = fileURLToPath(new URL('../node_modules/typescript/bin/tsc', import.meta.url));

if (!existsSync(TSC)) {
  console.error('The build needs the dependencies of raftkv-tui. Install them with: npm ci');
  process.exit(1);
}
rmSync(`${ROOT}dist`, { recursive: true, force: true });
mkdirSync(`${ROOT}dist`);
// The time of this file tells the tests of the build which edits the build may have missed.
writeFileSync(`${ROOT}dist/building`, '');
// A failed build leaves no entry point, so the launcher and prepare.mjs do not take it for a whole
// one.
process.on('exit', (code) => {
  if (code !== 0) rmSync(`${ROOT}dist/cli/main.js`, { force: true });
});
const { status } = spawnSync(
  process.execPath,
  [TSC, '-p', `${ROOT}tsconfig.json`, ...process.argv.slice(2)],
  {
    stdio: 'inherit',
  },
);
if (status !== 0) process.exit(status ?? 1);
await import('./bundle.mjs');
renameSync(`${ROOT}dist/building`, `${ROOT}dist/built`);
