import { mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { Site } from '../../src/lab/torture/operator/site.ts';

const PROGRAM = resolve(import.meta.dirname, '../../bin/raftkv-tui.js');

/**
 * The machines of the operator torture, with `raftkv-tui` on the PATH so that tests can run the
 * lines of the manual.
 */
export function createShellSite(root: string, env: NodeJS.ProcessEnv = {}): Site {
  const site = new Site(root, () => {}, new AbortController().signal);
  mkdirSync(site.path('bin'), { recursive: true });
  writeFileSync(
    site.path('bin', 'raftkv-tui'),
    `#!/bin/sh\nexec '${process.execPath}' '${PROGRAM}' "$@"\n`,
    { mode: 0o755 },
  );

  Object.assign(site.env, {
    PATH: `${site.path('bin')}${delimiter}${process.env['PATH']}`,
    ...env,
  });

  return site;
}
