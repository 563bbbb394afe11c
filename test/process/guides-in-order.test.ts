/**
 * Follows the manual as a reader does: page by page in the order of its index, in one shell and
 * with one home.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseExamples, splitAtShellBlocks } from '../docs/examples.ts';
import { GUIDE_PAGES, readPage } from '../docs/pages.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { canRun, tryLine } from './example-lines.ts';
import { freshHome } from './in-home.ts';
import { findMismatch, openShell, prepareFolder, shellForPage } from './run-examples.ts';

const home = freshHome();

/** What the introduction of a page asks the reader to run, in its sentences. */
function preparationsOf(page: string): readonly string[] {
  const [introduction = ''] = page.split(/```|\n## /);
  const commands =
    introduction.match(/(?<=`)raftkv-tui (?:stop|rm|start[^`]* --detach)(?=`)/g) ?? [];
  return commands.toSorted((a, b) => Number(a.includes('start')) - Number(b.includes('start')));
}

it.runIf(RUNS_FULL_SEARCHES)(
  'runs the examples of all pages in the order of the index',
  { timeout: 600_000 },
  async () => {
    const shell = openShell(await prepareFolder(home.path));
    await shell.run("printf '#!/bin/sh\\n' >scheduler; chmod +x scheduler");
    const failures: string[] = [];
    for (const name of GUIDE_PAGES) {
      const page = readPage(name);
      const report = (failure: string | null): void =>
        void (failure !== null && failures.push(`${name}: ${failure}`));
      for (const line of preparationsOf(page)) report(await tryLine(shell, line));
      for (const part of splitAtShellBlocks(page)) {
        if (typeof part !== 'string') {
          for (const line of part.filter(canRun)) report(await tryLine(shell, line));
          continue;
        }
        for (const example of parseExamples(part)) {
          if ('name' in example) await writeFile(join(shell.cwd, example.name), example.text);
          else report(await findMismatch(shellForPage(name, shell), example));
        }
      }
    }

    expect(GUIDE_PAGES).toContain('docs/etcd/serve.md');
    expect(failures.join('\n\n')).toBe('');
  },
);
