/**
 * npm's `prepare` script: builds a clone that is not built yet. `npm ci` has built it already, in `preprepare`, but a global
 * installation runs only this script, and installs no dependencies for it. `npx raftkv-tui` runs it too, so it must be quick.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
const { npm_config_cache: cache = '', npm_config_global, npm_config_install_links, npm_config_location } = process.env;

const isGlobal = npm_config_global === 'true' || npm_config_location === 'global';
const isTemporaryClone = existsSync(cache) && ROOT.startsWith(realpathSync(cache));

// npm would link the global folder to its temporary clone, delete the clone and report success.
if (isGlobal && isTemporaryClone && npm_config_install_links !== 'true') {
  const origin = spawnSync('git', ['remote', 'get-url', 'origin'], { cwd: ROOT, encoding: 'utf8' });
  const url = existsSync(`${ROOT}.git`) && origin.status === 0 ? origin.stdout.trim() : 'URL';
  console.error(`To install raftkv-tui globally from git, run: npm install --global --install-links git+${url}`);
  process.exit(1);
}

if (!existsSync(`${ROOT}dist/cli/main.js`)) {
  const install = ['ci', '--prefix', ROOT, '--global=false', '--location=project', '--include=dev', '--no-audit', '--no-fund'];
  const args = existsSync(`${ROOT}node_modules/typescript`) ? ['run', 'build'] : install;
  // npm refuses this setting of a global installation inside a project.
  const env = { ...process.env, npm_config_allow_scripts: undefined };
  process.exit(spawnSync('npm', args, { cwd: ROOT, env, stdio: 'inherit' }).status ?? 1);
}
