/** Follows the manual as a reader does: page by page in the order of its index, in one shell and with one home. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseExamples } from '../docs/examples.ts';
import { readPage } from '../docs/pages.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { canRun, tryLine } from './example-lines.ts';
import { freshHome } from './in-home.ts';
import { findMismatch, openShell, prepareFolder } from './run-examples.ts';

const home = freshHome();

/** operate.test.ts follows the pages for operators, on several hosts. */
const PAGES = new Set(readPage('docs/README.md').match(/(?<=\()(start|guides|etcd|reference)\/[\w-]+\.md/g));

/** What the introduction of a page asks the reader to run, in its sentences. */
function preparationsOf(page: string): readonly string[] {
  const [introduction = ''] = page.split(/```|\n## /);
  const commands = introduction.match(/(?<=`)raftkv-tui (?:stop|rm|start[^`]* --detach)(?=`)/g) ?? [];
  return commands.toSorted((a, b) => Number(a.includes('start')) - Number(b.includes('start')));
}

it.runIf(RUNS_FULL_SEARCHES)('runs the examples of all pages in the order of the index', { timeout: 600_000 }, async () => {
  const setting = await prepareFolder(home.path);
  const shell = openShell(setting);
  await shell.run("printf '#!/bin/sh\\n' >scheduler; chmod +x scheduler");
  const failures: string[] = [];
  for (const name of PAGES) {
    const page = readPage(`docs/${name}`);
    const report = (failure: string | null): void => void (failure !== null && failures.push(`docs/${name}: ${failure}`));
    for (const line of preparationsOf(page)) report(await tryLine(shell, setting, line));
    // Each part is an `sh` block, or the text between two of them.
    for (const [at, part] of page.split(/^```sh\n(.*?)^```$/ms).entries()) {
      const lines = at % 2 === 1 ? part.trimEnd().split('\n') : [];
      for (const line of lines.map((each) => each.replace(/ +# .*/, '')).filter(canRun))
        report(await tryLine(shell, setting, line));
      for (const example of parseExamples(part)) {
        if ('name' in example) await writeFile(join(shell.cwd, example.name), example.text);
        else report(await findMismatch(shell, example));
      }
    }
  }
  expect(PAGES).toContain('etcd/serve.md');
  expect(failures.join('\n\n')).toBe('');
});
