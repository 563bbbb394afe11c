/** The programs of .ci/programs and the rights of root, without which some tests are skipped. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { TestOptions } from 'vitest';

declare module 'vitest' {
  interface TaskMeta {
    missingPrograms?: readonly string[];
    missingRight?: string;
  }
}

export type Requirements = Pick<TestOptions, 'skip' | 'meta'>;

const LIST = readFileSync(new URL('../../.ci/programs', import.meta.url), 'utf8');

export function isInstalled(program: string): boolean {
  const [, check] = new RegExp(`^${program} +\\S+ +\\S+ *(.*)$`, 'm').exec(LIST) ?? [];
  if (check === undefined) {
    throw new Error(`Add ${program} to .ci/programs, so that continuous integration installs it.`);
  }
  return (
    spawnSync('sh', ['-c', check || `command -v ${program}`], { stdio: 'ignore' }).status === 0
  );
}

/**
 * Options that skip a test or a suite if one of the programs is missing. The end of the run then
 * names it.
 */
export function needs(...programs: readonly string[]): Requirements {
  const missingPrograms = programs.filter((program) => !isInstalled(program));
  return missingPrograms.length === 0 ? {} : { skip: true, meta: { missingPrograms } };
}

/**
 * Like `needs`, for a test that also needs root. A test that creates namespaces passes
 * `isPermitted`, the result of trying to, since root in a container may lack that right. The hosted
 * workflow runs the files that call this through sudo.
 */
export function needsRoot(
  programs: readonly string[] = [],
  isPermitted: boolean = process.getuid?.() === 0,
): Requirements {
  const options = needs(...programs);
  if (isPermitted) return options;
  if (process.getuid?.() !== 0) {
    return { skip: true, meta: { ...options.meta, missingRight: 'root' } };
  }
  return options.skip === true
    ? options
    : { skip: true, meta: { missingRight: 'the right to create namespaces' } };
}
