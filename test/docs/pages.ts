import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

export const ROOT = resolve(import.meta.dirname, '../..');

/** Paths from the root of the repository. */
export const MANUAL_PAGES: readonly string[] = globSync('docs/**/*.md', { cwd: ROOT }).toSorted();

export const readPage = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
