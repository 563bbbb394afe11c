/** The commands of the manual print what its pages show. CONTRIBUTING.md describes the notation. */
import { expect, it } from 'vitest';
import { parseExamples } from '../docs/examples.ts';
import { MANUAL_PAGES, OPERATOR_PAGES, readPage } from '../docs/pages.ts';
import { searchCases, searchSize } from '../support/search-size.ts';
import { freshHome, sharedCluster, testCluster } from './in-home.ts';
import { expectExamples } from './run-examples.ts';

const emptyHome = freshHome();
const shared = sharedCluster({ nodes: searchSize(5, 1) });

const commandsOf = (page: string): readonly string[] =>
  parseExamples(readPage(page)).flatMap((example) => ('line' in example ? example.line : []));
const PAGES = MANUAL_PAGES.filter((page) => commandsOf(page).length > 0 && !OPERATOR_PAGES.includes(page));
const ONE_NODE_PAGES = ['docs/guides/keys-and-values.md', 'docs/guides/client.md'];

async function homeFor(page: string): Promise<string> {
  if (commandsOf(page).some((line) => line.includes('raftkv-tui start'))) return emptyHome.path;
  if (readPage(page).includes('<!-- new cluster -->')) return (await testCluster({ nodes: 1 })).home;
  const cluster = await shared();
  const client = await cluster.client({ defaultDeadlineMs: 30_000 });
  await client.deleteRange({ prefix: '' });
  client.close();
  return cluster.home;
}

it('finds the pages with examples', () => {
  expect(PAGES).toEqual(expect.arrayContaining(['docs/start/tutorial.md', 'docs/guides/faults.md']));
});

it.each(searchCases(PAGES, ONE_NODE_PAGES))('runs the examples of %s', async (page) => expectExamples(page, await homeFor(page)));
