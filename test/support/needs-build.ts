/** For tests of the build itself, which cannot run the source. */
import { globSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, vi } from 'vitest';

const ROOT = join(import.meta.dirname, '../..');

const modifiedAt = (path: string): number => statSync(join(ROOT, path), { throwIfNoEntry: false })?.mtimeMs ?? 0;

/** Makes the processes of this file's tests run the bundles. The tests fail if the source has changed since the build. */
export function needsBuild(): void {
  beforeAll(() => {
    const builtAt = modifiedAt('dist/cli/main.js');
    const changed = globSync('src/**/*.{ts,tsx}', { cwd: ROOT }).find((file) => modifiedAt(file) > builtAt);
    if (changed !== undefined)
      throw new Error(`This file tests the build, which is older than ${changed}. Run: npm run build -- --noCheck`);
    vi.stubEnv('RAFTKV_FROM_SOURCE', undefined);
  });
  afterAll(() => void vi.unstubAllEnvs());
}
