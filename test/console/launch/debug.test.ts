/**
 * The debugger by keys alone, at 80x24. Each run is saved, and its file replays to the same hash.
 */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { ConsoleOptions } from '../../../src/console/terminal/options.ts';
import { readScenarioScript } from '../../../src/lab/commands/scenario-files.ts';
import { DebugDriver } from '../../../src/lab/debug/debug-driver.ts';
import { loadScenario } from '../../../src/lab/debug/load-scenario.ts';
import { DebugSession } from '../../../src/lab/debug/session.ts';
import { Timeline } from '../../../src/lab/debug/timeline.ts';
import { runScenarioScript } from '../../../src/lab/scenario/run.ts';
import { formatRunHash } from '../../../src/lab/scenario/run-hash.ts';
import { parseScenarioScript } from '../../../src/lab/scenario/script.ts';
import { VirtualEnvironment } from '../../../src/lab/scenario/virtual-environment.ts';
import { ConsoleBench, has, StandingClock } from '../../support/console-bench.ts';
import { expectScreen } from '../../support/golden.ts';
import { RUNS_FULL_SEARCHES } from '../../support/search-size.ts';

const stepOf = (text: string): string => /step [\d,/]+/.exec(text)?.[0] ?? '';

async function open(
  cluster: string | Timeline,
  columns = 80,
  rows = 24,
  options: Partial<ConsoleOptions> = {},
) {
  const session = new DebugSession(
    typeof cluster === 'string' ? await Timeline.open(`cluster ${cluster}`) : cluster,
  );

  const clockwork = Object.assign(new StandingClock(), {
    wall: () => session.timeline.run.env.now,
  });

  const bench = new ConsoleBench(new DebugDriver(session), columns, rows, {
    timers: clockwork,
    ...options,
  });

  const folder = mkdtempSync(join(tmpdir(), 'raftkv-debug-'));
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') console.error(bench.output.text);
    // Ctrl-C also stops each request that still waits.
    const again = setInterval(() => bench.input.write('\x03'), 10);
    await bench.ended;
    clearInterval(again);
    await session.close();
    rmSync(folder, { recursive: true });
  });

  await bench.output.until(has('step 0', 'PAUSED'));
  const count = session.status().logs.size;
  const type = (keys: string, ...parts: readonly string[]): Promise<string> =>
    bench.type(keys, has(...parts));

  /** Keys that make a move. */
  const move = (keys: string): Promise<string> => {
    const before = stepOf(bench.output.text);
    return bench.type(keys, (text) => stepOf(text) !== before);
  };

  const filter = (words: string): Promise<string> =>
    bench.type(
      `/\x15${words}\r`,
      (text) =>
        !text.includes('filter messages:') &&
        (words === '' ? !/─ filter /.test(text) : text.includes(`filter ${words.slice(0, 20)}`)),
    );

  return {
    bench,
    type,
    move,
    filter,
    until: (condition: string) =>
      bench.type(`U${condition}\r`, (text) =>
        new RegExp(`(After .*|Already true): ${condition}\\.`).test(text),
      ),
    on: (node: number, keys: string) =>
      move(
        'l'.repeat(
          (node - Number(/▸n(\d) [a-zA-Z]/.exec(bench.output.text)?.[1] ?? 1) + count) % count,
        ) + keys,
      ),
    /** Steps to the first such message in flight, and presses a key on it. */
    flight: async (words: string, key: string) => {
      await filter(words);
      while (!bench.output.text.includes(' in flight')) await move('.');
      await move(key);
    },
    replay: async () => {
      const file = join(folder, 'run.txt');
      await bench.type(`:save-run ${file}\r`, has('Saved '));
      const script = parseScenarioScript(file, readFileSync(file, 'utf8'));
      const { failure, outputs } = await runScenarioScript(script, (shape) =>
        VirtualEnvironment.open(shape),
      );
      expect(failure).toBeNull();
      expect(outputs.at(-1)).toEqual([formatRunHash(session.timeline.run.env.hash())]);
    },
  };
}

describe('the debugger', () => {
  it('shows the title of a scenario', async () => {
    const script = parseScenarioScript(
      'lost.txt',
      '# A leader is lost.\ncluster 3 led by n1\nsay It begins.\nkill n1\n',
    );
    const { bench, move } = await open(await loadScenario(script));
    expect(bench.output.text).toContain('A leader is lost.');
    expect(await move('n')).toMatch(/n1 LEADER.*It begins/s);
  });

  it('splits a vote', async () => {
    const { on, flight, filter, move, until, type, replay } = await open('3');
    await on(2, 'fk');
    await on(1, 't');
    await on(3, 't');
    for (const words of [
      'n1>n3 pre-vote',
      'n3>n1 pre-vote',
      'n3>n1 pre-vote-reply',
      'n1>n3 pre-vote-reply',
    ]) {
      await flight(words, 'D');
    }

    for (const words of ['n3>n1 vote', 'n1>n3 vote']) await flight(`${words} !reply`, 'D');
    expectScreen(await filter('!n2 election'), 'debug-split-vote-80x24');
    await filter('refused');
    await type(
      '\r\r',
      'RequestVote from n',
      'in term 2 it has voted for n',
      'candidateId',
      'lastLogIndex',
    );

    await type('\x1b', 'WHAT HAPPENED', 'Esc nodes');
    await move('>');
    expect(await until('a leader')).toMatch(/● n[13] leads term 3/);
    await replay();
  });

  it("repairs a follower's conflicting log", async () => {
    const { on, move, until, filter, type, replay } = await open('3 led by n1');
    await on(1, 'fi');
    await move(':at n1 put x lost\r');
    await until('a leader in n2,n3');
    await move(':put x kept\r');
    await until('x = kept on n2,n3');
    await move('H');
    await until('x = kept on all');
    expectScreen(await filter('n1 append'), 'debug-repair-80x24');
    expect(await filter('replaced')).toContain('n1 deletes its conflicting entries');
    await type('4', 'kept');
    await replay();
  });

  it.runIf(RUNS_FULL_SEARCHES)(
    'plays figure 8: an entry on a majority is not committed, and is lost',
    async () => {
      const { on, move, flight, until, filter, replay } = await open('5 led by n1');
      // (a) n1 brings its entry to n2 alone.
      await move(':at n1 put x a\r');
      for (const to of ['n3', 'n4', 'n5']) await flight(`n1>${to} append`, 'x');
      await until('n2 has 1 entry');

      // (b) n5 is elected, and its own entry reaches no other node.
      await move(':cut n1 n2\r');
      // n2 has the longest log, and would win as soon as its own timer fires.
      for (const to of ['n3', 'n4']) await move(`:cut n2 ${to}\r`);
      await on(1, 'fk');
      await until('n3,n4,n5 are leaderless');
      await on(5, 't');
      await until('n5 is leader');
      for (const to of ['n2', 'n3', 'n4']) await flight(`n5>${to} append`, 'x');
      for (const to of ['n2', 'n3', 'n4']) await flight(`n5>${to} heartbeat`, 'x');
      await on(2, 't');
      for (const fault of [2, 3]) await move(`:heal ${fault}\r`);
      await on(5, 'fk');

      // (c) n1 returns, learns the term, is elected, and brings its old entry to a majority.
      await move(':heal 1\r');
      await on(1, 'R');
      await until('n1 is leaderless');
      await on(1, 't');
      for (let i = 0; i < 3; i += 1) await flight('>n1 pre-vote-reply', 'D');
      await on(1, 't');
      await until('n1 is leader');
      for (const to of ['n2', 'n4']) await flight(`n1>${to} append`, 'x');
      await move(':cut n1 n4\r');
      await until('n3 has 2 entries');
      await flight('n2>n1 append-reply', 'D');
      await flight('n1>n2 append', 'x');
      expect(await filter('no commit !commits')).toContain('n1 commits nothing');

      // (d) n5 returns, is elected, and replaces that entry.
      await on(1, 'fk');
      await on(5, 'R');
      // n3 has the newest log, and would win as soon as its own timer fires.
      for (const to of ['n2', 'n4']) await move(`:cut n3 ${to}\r`);
      await until('n5 is leaderless');
      await on(5, 't');
      for (let i = 0; i < 3; i += 1) await flight('>n5 pre-vote-reply', 'D');
      await on(5, 't');
      await until('n2,n3,n4,n5 agree');
      await until('x is absent on n2,n3,n4,n5');
      expectScreen(await filter('replaced'), 'debug-figure-8-80x24');
      await replay();
    },
  );

  it('steps back, and takes another way', async () => {
    const { on, move, type, until, flight, filter } = await open('3 led by n1');
    await move(':put x 1\r');
    await until('x = 1 on all');
    await type('4', 'KEYS 1 of 1');
    await type(':back 1000\r', 'step 0/');
    await type('', 'KEYS 0');
    await type('m', 'WHAT HAPPENED');
    expect(stepOf(await on(1, 't'))).toBe('step 1');
    await until('a leader');
    await flight('heartbeat', 'o');
    await type('', 'held');
    await filter('held');
    await move('c');
    await move('D');
  });

  it('shows the term, the vote and the log of a dead node, also in the Log view', async () => {
    const { move, type } = await open('3 without sessions');
    await move('w');
    expect(await move('K')).toMatch(/n1 down +T1 voted n1 +T1 +\[T1 x=1\]/);
    expect(await type('2', 'LOG')).not.toMatch(/n1[^\n]*\?/);
  });

  it('takes the large steps as commands, in the words of a scenario', async () => {
    const { move, type } = await open('3 without sessions');
    await move(':propose y=5 to n1\r');
    await move(':replicate to n2\r');
    await type('', 'n2 appended y=5');
    await move(':kill n1\r');
    await move(':nominate n3\r');
    await type('', 'n2 refused');
    await type(':propose\r', 'Only a leader accepts a write');
  });

  it('explains the logs instead of reporting problems during an exercise', async () => {
    const { move } = await open(
      await loadScenario(readScenarioScript('try-split-vote', null).script),
    );
    const text = await move('K');
    expect(text).toContain('as far as the node knows');
    expect(text).not.toContain('problem');
  });

  it('drops the end of a long reason instead of cutting it', async () => {
    const { move, on } = await open(
      await loadScenario(readScenarioScript('try-split-vote', null).script),
    );
    await move('K');
    expect(await on(2, 't')).toMatch(/n2 pre-candidate T1: no heartbeat from n1 *│/);
  });

  it('cuts no line of figure 8, and does not mark case (e) as a mistake in the solved exercise', async () => {
    const { move, on } = await open(
      await loadScenario(readScenarioScript('try-figure-8', null).script),
    );
    for (const [key = '', node] of 'w1 r2 K1 e5 w5 K5 K1 e1 r3 K1 K5 e5 r2 r3'.split(' ')) {
      expect(await on(Number(node), key)).not.toContain('…');
    }
    for (let back = 0; back < 5; back += 1) await move('z');
    expect(await on(2, 'r')).toMatch(/DIFFERENT OUTCOME.*\n│ This is case \(e\)/);
  });

  it('names a partition, and what became of a message', async () => {
    const { move, type } = await open('3 without sessions');
    await move('w');
    await type('\r', 'Esc nodes');
    expect(await move('x')).toContain('The append from n1 to n2 is lost.');
    const text = await move(':partition n1 / n2,n3\r');
    expect(text).toMatch(/─ partition (n1 \/ n2 n3|n2 n3 \/ n1) /);
    expect(text).not.toContain('in flight');
  });

  it('folds the messages that are not in the paper', async () => {
    const { move, type, filter } = await open('3 without sessions', 120, 40);
    await move('K');
    await move('K');
    expect(await move('e')).not.toContain('hello');
    await filter('hello');
    await type('b', 'hello T');
  });

  it('finds votes and roles by the word election, and no appends', async () => {
    const { move, filter } = await open('3 without sessions');
    await move('Kje');
    await filter('won');
    await move(']');
    const text = await filter('election');
    expect(text).toContain('RequestVote result');
    expect(text).not.toMatch(/append/i);
  });

  it('asks before it drops an unsaved run', async () => {
    const { bench, move, type, replay } = await open('3 without sessions');
    await move('w');
    await type('q', 'your run is not saved');
    await type('\x03', 'q quit');
    await replay();
    // The answer opens a page if the path of the temporary folder is long, as on a Mac.
    if (!bench.output.text.includes('q quit')) await type('\x1b', 'q quit');
    bench.input.write('q');
    await bench.ended;
  });

  it('knows of virtual time in its first frame, and stops at the answer to a request', async () => {
    const { bench, move } = await open('3');
    expect(bench.output.written).not.toMatch(/NO CONTACT|LIVE|No messages yet/);
    expect(await move(':at n1 put x 1\r')).toContain('> at n1 put x 1');
    expect(await move('>')).toContain('< at n1 put x 1: (error)');
  });

  it('draws the cards at 120x40, in plain characters', async () => {
    const { move, bench } = await open('5 without sessions', 120, 40, {
      ascii: true,
      noColor: true,
    });
    await move(':cut n2 n5 --both\r');
    const text = await move('llt');
    expectScreen(text, 'debug-cards-ascii-120x40');
    expect(text).toMatch(/^[\n -~]*$/);
    expect(bench.output.styled).not.toMatch(/⟦[^:]*\d/);
  });
});
