/** Lessons on real nodes: as text from the command line, and in the console. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { listClusters, stopCluster } from '../../src/hosting/local/launch/lifecycle.ts';
import { RPC_LESSON } from '../../src/lab/lesson/lessons/rpc.ts';
import { LESSONS } from '../../src/lab/lesson/lessons.ts';
import { startScenarioCluster } from '../../src/lab/scenario/live-cluster.ts';
import { choosing, learn } from '../support/learner.ts';
import { PtyScreen } from '../support/pty-screen.ts';
import { expectRpcOutcomes, predictRpc } from '../support/rpc-lesson.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { type CommandRun, runCommand } from './run-command.ts';

let home = '';
let screen: PtyScreen | null = null;
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'raftkv-learn-'));
});
afterEach(async () => {
  await screen?.close();
  screen = null;
  // A console that was ended leaves its nodes to its guard, which needs their folder.
  for (const { name, problem } of await listClusters(home)) {
    if (problem === null) await stopCluster({ home, name });
  }
  rmSync(home, { recursive: true, force: true });
});

function runLearn(line: string): Promise<CommandRun> {
  const env = { RAFTKV_HOME: home, XDG_CONFIG_HOME: home, XDG_STATE_HOME: home, LC_ALL: 'C.UTF-8' };
  return runCommand(['learn', ...line.split(' ')], env);
}

describe('a lesson on real nodes', () => {
  it.runIf(RUNS_FULL_SEARCHES).each(['split-vote', 'minority-write'])(
    '%s runs to its end, and judges every prediction',
    async (name) => {
      const lesson = LESSONS.find((each) => each.name === name);
      if (lesson === undefined) throw new Error(`there is no lesson ${name}`);

      const world = await startScenarioCluster(
        { nodes: lesson.nodes, snapshotEntries: null },
        new AbortController().signal,
      );

      try {
        const { pages } = await learn(lesson, world, { react: choosing(1), repeats: 2 });
        const outcomes = pages.filter(({ kind }) => kind === 'outcome');
        expect(outcomes.length).toBeGreaterThan(1);
        expect(outcomes.map(({ verdict }) => verdict)).not.toContain('none');
        expect(pages.at(-1)?.kind).toBe('end');
      } finally {
        await world.close();
      }
    },
  );

  it.runIf(RUNS_FULL_SEARCHES)('rpc shows the frames that real nodes have exchanged', async () => {
    const shape = { nodes: RPC_LESSON.nodes, snapshotEntries: null };
    const world = await startScenarioCluster(shape, new AbortController().signal);
    try {
      const { pages } = await learn(RPC_LESSON, world, { react: predictRpc });
      await expectRpcOutcomes(pages, world);
    } finally {
      await world.close();
    }
  });

  it('prints one JSON document with --answers, and is then listed as done', async () => {
    const { exit, out, err } = await runLearn('stale-read --json --answers c,a,300 --lang zh');
    expect(exit, err).toBe(0);
    const told = JSON.parse(out);
    expect(told).toMatchObject({ lesson: 'stale-read', language: 'zh', done: true });
    const outcomes = told.pages.filter(({ kind }: { kind: string }) => kind === 'outcome');
    expect(outcomes).toHaveLength(3);
    expect(outcomes[0]).toMatchObject({ verdict: 'right', predicted: '没有答案：n1 无法回答' });
    expect(outcomes[1]).toMatchObject({ verdict: 'right', predicted: 'old' });
    const { lessons } = JSON.parse((await runLearn('ls --json')).out);
    expect(lessons.find(({ name }: { name: string }) => name === 'stale-read')).toMatchObject({
      done: true,
      goesOnAt: null,
    });
  });

  it('names the next step where there is no terminal', async () => {
    expect(await runLearn('cap')).toMatchObject({
      exit: 2,
      err: expect.stringContaining('learn cap --plain'),
    });
  });

  it.runIf(RUNS_FULL_SEARCHES)(
    "appears below the console's view, and saves its progress on exit",
    async () => {
      screen = new PtyScreen(['learn', 'first-election'], home, 80, 24);
      await screen.until(
        (text) => text.includes('LESSON First election') && text.includes('five real processes'),
      );

      await screen.press('\r', (text) => text.includes('A follower that hears no heartbeat'));
      await screen.press(
        '\x7f',
        (text) => text.includes('EARLIER PAGE') && text.includes('five real processes'),
      );

      await screen.press('\r', (text) => text.includes('A follower that hears no heartbeat'));
      await screen.press('\r', (text) => text.includes('Which one will become'));
      await screen.press(
        '5',
        (text) => text.includes('EVENTS') && text.includes('Which one will become'),
      );

      await screen.press('c', (text) => text.includes('Press Enter to do it'));
      await screen.press('\r', (text) =>
        text.includes('As you predicted: Whichever times out first'),
      );

      screen.keys('\x03');
      screen.keys('\x03');
      expect(await screen.exited).toBe(0);
      const kept = JSON.parse(readFileSync(join(home, 'raftkv-tui', 'lessons.json'), 'utf8'));
      expect(kept['first-election']).toMatchObject({
        part: 0,
        step: 5,
        predictions: { who: 'chance' },
        verdicts: { who: 'right' },
      });
    },
  );
});
