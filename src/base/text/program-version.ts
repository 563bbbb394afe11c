/** Reads the version of this program from package.json. */

import { readFileSync } from 'node:fs';
import { packageFileUrl } from '../package-files.ts';

export function readProgramVersion(): string {
  const text = readFileSync(packageFileUrl('package.json'), 'utf8');
  const parsed: { readonly version?: unknown } = JSON.parse(text);
  return String(parsed.version ?? 'unknown');
}
