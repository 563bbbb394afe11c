/** `npm test`, without the syntax of any shell. Arguments go to Vitest. */
import { spawnSync } from 'node:child_process';
import { runNpm } from './run-npm.mjs';

const exitOnFailure = (status) => status === 0 || process.exit(status ?? 1);
const runScript = (...args) => exitOnFailure(runNpm(['run', ...args], { stdio: 'inherit' }));
const run = (program, args, env) =>
  exitOnFailure(spawnSync(program, args, { stdio: 'inherit', env }).status);

if (process.platform === 'win32') {
  console.log(
    'On Windows, npm test runs one tour of a local cluster. The other tests need WSL: wsl --install',
  );
  runScript('build', '--', '--noCheck');
  run(process.execPath, ['test/tour/tour.ts'], process.env);
} else {
  runScript('lint');
  runScript('build', '--', '--noCheck');
  // Some tests install into a project, where npm refuses a user's `allow-scripts` as a variable.
  const env = { ...process.env, npm_config_allow_scripts: undefined, TEST_BUNDLES: '1' };
  run('vitest', ['run', ...process.argv.slice(2)], env);
}
