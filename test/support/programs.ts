/** The programs of .ci/programs, without which some tests are skipped. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { TestOptions } from 'vitest';

declare module 'vitest' {
  interface TaskMeta {
    missingPrograms?: readonly string[];
  }
}

const LIST = readFileSync(new URL('../../.ci/programs', import.meta.url), 'utf8');

export function isInstalled(program: string): boolean {
  const [, check] = new RegExp(`^${program} +\\S+ +\\S+ *(.*)$`, 'm').exec(LIST) ?? [];
  if (check === undefined) throw new Error(`Add ${program} to .ci/programs, so that continuous integration installs it.`);
  return spawnSync('sh', ['-c', check || `command -v ${program}`], { stdio: 'ignore' }).status === 0;
}

/** Options that skip a test or a suite if one of the programs is missing. The end of the run then names it. */
export function needs(...programs: readonly string[]): Pick<TestOptions, 'skip' | 'meta'> {
  const missingPrograms = programs.filter((program) => !isInstalled(program));
  return missingPrograms.length === 0 ? {} : { skip: true, meta: { missingPrograms } };
}
