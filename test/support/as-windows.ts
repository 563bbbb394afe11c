import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

/**
 * A module for `--import`. Only the name of the system changes: the files and processes remain
 * those of this one.
 */
export const AS_WINDOWS =
  "data:text/javascript,Object.defineProperty(process, 'platform', { value: 'win32' })";

/**
 * Runs the body of an async function in a process that takes the branches for Windows. It imports
 * relative to src/.
 */
export function evaluateAsWindows(
  body: string,
  env: NodeJS.ProcessEnv = {},
): Record<string, unknown> {
  const args = [
    '--import',
    AS_WINDOWS,
    '-e',
    `(async () => { ${body} })().then((value) => console.log(JSON.stringify(value)))`,
  ];

  return JSON.parse(
    execFileSync(process.execPath, args, {
      cwd: join(import.meta.dirname, '../../src'),
      env,
      encoding: 'utf8',
    }),
  );
}
