import { spawnSync } from 'node:child_process';

/** Runs npm and returns its exit code. */
export function runNpm(args, options) {
  // On Windows, `npm` is a batch file that only a shell can start, so Node runs the script of the
  // npm that has started this one.
  const { npm_execpath: script = '' } = process.env;
  const [program, ...first] = script.endsWith('npm-cli.js') ? [process.execPath, script] : ['npm'];
  const { error, status } = spawnSync(program, [...first, ...args], options);
  if (error !== undefined) {
    console.error(`raftkv-tui cannot start npm (${error.message}). In its folder, run: npm ci`);
  }
  return status ?? 1;
}
