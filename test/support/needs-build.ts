/** For tests of the build itself, which cannot run the source. */
import { join } from 'node:path';
import { afterAll, beforeAll, vi } from 'vitest';
import { findChangedSinceBuild } from './changed-files.ts';

/**
 * Makes the processes of this file's tests run the bundles. The tests fail if the source has
 * changed since the build.
 */
export function needsBuild(): void {
  beforeAll(() => {
    const changed = findChangedSinceBuild(join(import.meta.dirname, '../..')).at(-1);
    if (changed !== undefined) {
      throw new Error(
        `This file tests the build, which is older than ${changed}. Run: npm run build -- --noCheck`,
      );
    }
    vi.stubEnv('RAFTKV_FROM_SOURCE', undefined);
  });
  afterAll(() => void vi.unstubAllEnvs());
}
