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
  'upgrades',
  'members',
  'backup',
  'recovery',
].map((name) => `docs/operate/${name}.md`);

/** This page shows what a terminal prints. All others show what a pipe gets. */
export const TUTORIAL_PAGE = 'docs/start/tutorial.md';

export const readPage = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

/**
 * A reader follows these on one computer, in the order of the index. The page on attaching to etcd
 * is not among them, because it needs a cluster on other machines.
 */
export const GUIDE_PAGES: readonly string[] = [
  ...new Set(readPage('docs/README.md').match(/(?<=\()(start|guides|etcd|reference)\/[\w-]+\.md/g)),
]
  .map((name) => `docs/${name}`)
  .filter((page) => page !== 'docs/etcd/attach.md');
