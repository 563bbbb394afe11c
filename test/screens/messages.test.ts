/** The Messages view on real nodes, and the debugger as a program. */
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readClusterConfig } from '../../src/hosting/local/folder/directory.ts';
import { freshHome } from '../process/in-home.ts';
import { has } from '../support/console-bench.ts';
import { answer, PtyScreen } from '../support/pty-screen.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';

const home = freshHome();

function open(args: readonly string[], columns = 80, rows = 24): PtyScreen {
  const screen = new PtyScreen(args, home.path, columns, rows);
  onTestFinished(() => screen.close());
  return screen;
}

it.runIf(RUNS_FULL_SEARCHES)(
  'shows the whole election after kill leader: to a later console, in a recording, and not without the admin token',
  async () => {
    const owner = open(['start', '3']);
    await owner.until(has('3/3 up', 'leads'));
    await owner.press(':kill leader\r', (text) => /2\/3 up {2}● n\d leads/.test(text));

    const isWhole = (text: string): boolean =>
      /pre-candidate.* PreVote T[^\n]*granted.*PreVote result[^\n]*majority.* RequestVote T[^\n]*granted.* RequestVote result[^\n]*majority.* leader T.* AppendEntries T[^\n]*appended.*AppendEntries result/s.test(
        text.slice(Math.max(0, text.indexOf(': the connection'))),
      ) && text.includes(': the connection');
    const later = open(['attach'], 119, 150);
    await later.until(has('2/3 up'));
    await later.press('m/!heartbeat\r', isWhole);
    const file = join(home.path, 'election.ndjson');
    await later.press(`:record save ${file}\r`, has('saved'));
    const replay = open(['replay', file], 119, 150);
    await replay.until(has('REPLAY'));
    await replay.press('m/!heartbeat\r', isWhole);

    const dir = join(home.path, 'default');
    const urls = (await readClusterConfig(dir))?.nodes.map(({ url }) => url) ?? [];
    const client = open(['attach', ...urls, '--token-file', join(dir, 'client.token')]);
    await client.until(has('leads'));
    await client.press('m', has('No trace from', 'it needs the admin token'));

    await owner.press('q', has('y/N'));
    expect(await answer(owner, 'y', owner.exited)).toBe(0);
  },
);

it('runs a scenario in the debugger, pauses it, and quits', async () => {
  const screen = open(['debug', 'figure-8']);
  await screen.until(has('step 0/', 'PAUSED'));
  await screen.press('p', has('RUNS 0.1x', 'Figure 8 of the Raft paper'));
  await screen.press('p', has('PAUSED'));
  await screen.press('Un5 is leader\r', has('n5 leads', 'n5 appends x=2', 'Then it dies too.'));
  await screen.press('q', () => true);
  expect(await screen.exited).toBe(0);
});
