/**
 * The examples of every `--help` succeed in a real shell, and so do the lines of the manual that
 * are not part of a guide's sequence. example-scenes.ts prepares what they need, and
 * example-lines.ts lists the few that cannot run here.
 */

import { expect, it } from 'vitest';
import { argvExamples } from '../../src/cli/help.ts';
import { listAvailableCommands } from '../../src/commands/registry.ts';
import { findFreePorts } from '../../src/hosting/system/ports.ts';
import { parseExamples, splitAtShellBlocks } from '../docs/examples.ts';
import { GUIDE_PAGES, MANUAL_PAGES, OPERATOR_PAGES, ROOT, readPage } from '../docs/pages.ts';
import { needs } from '../support/programs.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { canRun, isListed, NOT_RUN, PAGES_NOT_RUN, tryLine } from './example-lines.ts';
import { SCENES, type Step } from './example-scenes.ts';
import { freshHome } from './in-home.ts';
import { openShell, prepareFolder, type Shell } from './run-examples.ts';

const RUNS_ALL_EXAMPLES = process.env['ALL_EXAMPLES'] === '1';
const PROGRAM = 'raftkv-tui ';

const linesOf = (page: string): readonly string[] =>
  splitAtShellBlocks(readPage(page)).flatMap((part) => (typeof part === 'string' ? [] : part));

const HELP_LINES = listAvailableCommands('argv', null)
  .filter(({ isHidden }) => isHidden !== true)
  .flatMap(argvExamples)
  .map((example) => PROGRAM + example);
const PAGE_LINES = ['README.md', ...MANUAL_PAGES]
  .filter((page) => !(page in PAGES_NOT_RUN))
  .flatMap(linesOf);
const ALL_LINES = [...new Set([...HELP_LINES, ...PAGE_LINES])];
/** guides-in-order.test.ts runs these. */
const GUIDE_LINES = new Set(GUIDE_PAGES.flatMap(linesOf));

const STEPS = SCENES.flatMap(({ steps }) => steps);
const LINES_BY_STEP = Map.groupBy(
  ALL_LINES.filter((line) => !isListed(line) && !GUIDE_LINES.has(line)),
  (line): Step | undefined =>
    STEPS.find(({ lines }) => line.startsWith(PROGRAM) && lines.test(line.slice(PROGRAM.length))),
);

it('runs every line that shows no output, or lists it with a reason', () => {
  expect(HELP_LINES.length).toBeGreaterThan(200);
  expect(LINES_BY_STEP.get(undefined) ?? [], 'lines without a step in example-scenes.ts').toEqual(
    [],
  );
});

it('runs every page that shows the output of its commands', () => {
  // test/executable/servers.test.ts and test/docs/restart-scripts.test.ts run the scripts of the
  // last two.
  const followed = [
    ...GUIDE_PAGES,
    ...OPERATOR_PAGES,
    'docs/operate/executable.md',
    'docs/operate/containers.md',
  ];
  const others = MANUAL_PAGES.filter((page) => !followed.includes(page));
  expect(others.filter((page) => parseExamples(readPage(page)).length > 0)).toEqual([]);
});

it('has no step or exception without a line, and no exception for several commands of this program', () => {
  expect(STEPS.filter((step) => !LINES_BY_STEP.has(step))).toEqual([]);
  for (const [pattern] of NOT_RUN) {
    const lines = ALL_LINES.filter((line) => pattern.test(line));
    expect(lines, String(pattern)).not.toEqual([]);
    if (lines.some((line) => line.startsWith(PROGRAM))) expect(lines).toHaveLength(1);
  }
});

const home = freshHome();

/** Stops at the first command that fails. The shell keeps the variables and the background jobs. */
async function prepare(shell: Shell, code: string | undefined): Promise<void> {
  if (code === undefined) return;
  const { exitCode, printed } = await shell.run(
    `prepare() { trap 'trap - ERR; return 1' ERR\n${code}\ntrap - ERR; }; prepare`,
  );
  if (exitCode !== 0) expect.fail(`This preparation failed:\n${code}\n${printed}`);
}

for (const { name, needsEtcd, isCostly, steps } of SCENES) {
  const isWanted = RUNS_ALL_EXAMPLES || (RUNS_FULL_SEARCHES && isCostly !== true);
  it.runIf(isWanted)(
    `runs the examples for ${name}`,
    { ...(needsEtcd && needs('etcd', 'etcdctl')), timeout: 900_000 },
    async () => {
      const shell = openShell(await prepareFolder(home.path));
      const ports = (await findFreePorts(9)).map((port, at) => `PORT${at + 1}=${port}`);
      await prepare(
        shell,
        `export REPOSITORY='${ROOT}' ${ports.join(' ')}; trap 'kill $(jobs -p) 2>/dev/null; wait' EXIT`,
      );

      for (const step of steps) {
        await prepare(shell, step.before);
        for (const line of LINES_BY_STEP.get(step)?.filter(canRun) ?? []) {
          await prepare(shell, step.beforeEach);
          expect.soft(await tryLine(shell, line)).toBeNull();
        }
      }
    },
  );
}
