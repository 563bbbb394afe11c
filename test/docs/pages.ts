import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

export const ROOT = resolve(import.meta.dirname, '../..');

/** Paths from the root of the repository. */
export const MANUAL_PAGES: readonly string[] = globSync('docs/**/*.md', { cwd: ROOT }).toSorted();

/** These share one cluster on several hosts. Each page continues where the one before it ends. */
export const OPERATOR_PAGES: readonly string[] = [
  'deploy',
  'security',
  'monitoring',
  'disks',
  'upgrades',
  'members',
  'backup',
].map((name) => `docs/operate/${name}.md`);

export const readPage = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
