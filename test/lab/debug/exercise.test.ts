import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { EXERCISES, readScenarioScript } from '../../../src/lab/commands/scenario-files.ts';
import { exerciseOf, loadScenario, resumeExercise } from '../../../src/lab/debug/load-scenario.ts';
import { DebugSession } from '../../../src/lab/debug/session.ts';
import { runScenarioScript } from '../../../src/lab/scenario/run.ts';
import { parseScenarioScript, type ScenarioScript } from '../../../src/lab/scenario/script.ts';
import { VirtualEnvironment } from '../../../src/lab/scenario/virtual-environment.ts';

const scriptOf = (name: string): ScenarioScript => readScenarioScript(name, null).script;
const failureOf = async (script: ScenarioScript): Promise<unknown> =>
  (await runScenarioScript(script, (shape) => VirtualEnvironment.open(shape))).failure;

const VERBS = {
  e: 'nominate',
  r: 'replicate',
  k: 'kill-or-restart',
  t: 'timeout',
  w: 'propose',
} as const;

/**
 * `play('w1 r2 n u')`: write on n1, replicate to n2, run to the next change, undo. It returns the
 * last summary.
 */
async function open(script: ScenarioScript) {
  const session = new DebugSession(await loadScenario(script));
  onTestFinished(() => session.close());
  const play = async (moves: string): Promise<string | null> => {
    for (const [verb, node] of moves.split(' ')) {
      if (node === undefined) {
        await session.request({ type: verb === 'n' ? 'next-change' : 'undo' });
      } else {
        await session.request({
          type: VERBS[verb as keyof typeof VERBS],
          node: asNodeId(`n${node}`),
        });
      }
    }
    return session.status().summary;
  };

  return { session, play, goal: () => session.status().goal };
}

const free = (nodes: number) =>
  open(parseScenarioScript('free.txt', `cluster ${nodes} without sessions`));

describe('an exercise', () => {
  it.each(EXERCISES)('%s has a solution that plays as a scenario', async (name) => {
    expect(await failureOf(scriptOf(name))).toBeNull();
  });

  it.each([
    ['try-split-vote', ['k1', 't2 t3 n n', 'e2']],
    ['try-log-repair', ['e1 e2', 'r5', 'r1', 'r3 r4 r5']],
    ['try-figure-8', ['w1 r2', 'k1 e5 w5', 'k5 k1 e1 r3', 'k1 k5 e5 r2 r3']],
  ])('%s notices each goal, and its saved run plays', async (name, solutions) => {
    const { session, play, goal } = await open(scriptOf(name));
    for (const [reached, solution] of solutions.entries()) {
      for (const move of solution.split(' ')) {
        expect(goal(), `before ${move}`).toMatchObject({ reached, problem: null });
        await play(move);
      }
      expect(goal()?.conclusion).toMatch(/\.$/);
    }

    expect(goal()).toMatchObject({ reached: solutions.length, count: solutions.length });
    expect(
      await failureOf(parseScenarioScript('saved.txt', session.timeline.toScenario())),
    ).toBeNull();

    await play('u');
    expect(goal()?.reached).toBe(solutions.length - 1);
  });

  it.each([
    ['try-split-vote', 'k1 e2', 'times out alone'],
    ['try-figure-8', 'w1 r3', 'a node other than n2'],
    ['try-figure-8', 'r3', 'will not vote for n5'],
    ['try-figure-8', 'w1 r2 k1 e5 w5 k5 k1 e1 r2', 'will not vote for n5'],
    ['try-figure-8', 'w1 w1', 'One write is enough'],
    ['try-figure-8', 'w1 r2 k1 e2', 'Another node was elected'],
    ['try-figure-8', 'w1 r2 k1 e5 r2', 'too early'],
    ['try-figure-8', 'w1 r2 k1 e5 w5 k5 k1 e1 r3 r2', 'case (e)'],
  ])('%s is out of reach after %s, until that is undone', async (name, moves, problem) => {
    const { play, goal } = await open(scriptOf(name));
    await play(moves);
    expect(goal()?.problem).toContain(problem);
    await play('u');
    expect(goal()?.problem).toBeNull();
  });

  it('returns to before the mistake, however many moves followed it', async () => {
    const { play, goal, session } = await open(scriptOf('try-figure-8'));
    await play('w1 r3 r2 k1 u');
    expect([goal()?.problem, session.status().step]).toEqual([null, 1]);
  });

  it('continues where its run was saved', async () => {
    const { play, session } = await open(scriptOf('try-figure-8'));
    await play('w1 r2 k1 e5 w5');
    const saved = parseScenarioScript('saved.txt', session.timeline.toScenario());
    const { exercise, run } = await resumeExercise(scriptOf(exerciseOf(saved) ?? ''), saved);
    expect([exercise?.status.reached, run.step, run.env.hash()]).toEqual([
      2,
      5,
      session.timeline.run.env.hash(),
    ]);
  });

  it('names a mistake in a condition before the student begins', async () => {
    const script = parseScenarioScript('mine.txt', 'cluster 3\ngoal Win.\nexpect n7 is leader');
    await expect(loadScenario(script)).rejects.toThrow('mine.txt:3: ');
  });
});

describe('the large steps', () => {
  it('begin with one entry in each log, and keep the log of a dead node', async () => {
    const { session, play } = await free(3);
    expect(
      session.timeline.run.env.driver.status().nodes.map(({ status }) => status?.tail.terms),
    ).toEqual([[1], [1], [1]]);
    await play('w1 k1');
    expect([...session.status().logs.values()]).toMatchObject([
      [{ index: 2, text: 'put x "1"' }],
      [],
      [],
    ]);
  });

  it('explain refusals, commits and deletions', async () => {
    const { play } = await free(5);
    expect(await play('e2')).toMatch(
      /^n2 lost the pre-vote\. n1, n3, n4 and n5 refused: the leader was alive/,
    );

    expect(await play('w1 r2')).toBe(
      'n2 appended x=1. Index 2 is on 2 of 5 nodes: not committed yet.',
    );

    expect(await play('k1 e5')).toBe(
      'n5 won term 2. n3 and n4 voted for it. n2 refused: the log of n5 is not up to date (§5.4.1).',
    );

    expect(await play('r3 r2')).toBe(
      'n2 deleted x=1 and appended 1 entry. Index 2 is on 3 of 5 nodes, so n5 commits up to index 2.',
    );

    expect(await play('k5 k2 k3 e4')).toBe(
      'n4 lost the pre-vote. n1, n2, n3 and n5 did not answer.',
    );

    await expect(play('e1')).rejects.toThrow('n1 is down. Restart it first.');
    await expect(play('r4')).rejects.toThrow('there is none');
  });

  it('replicate from a restarted leader, whose commit index is behind', async () => {
    const { play, session } = await free(5);
    expect(await play('k1 k1 e1 r2')).toBe(
      'n2 appended 1 entry. Index 2 is on 2 of 5 nodes: not committed yet.',
    );
    expect(session.timeline.run.events.map(({ text }) => text).join()).not.toContain('steps down');
  });

  it('stop when a follower deletes entries', async () => {
    const { play } = await free(3);
    await play('w1 k1 e2 r3 k1');
    const told = [await play('n'), await play('n'), await play('n'), await play('n')];
    expect(told).toContain(
      "n1 deletes its entries from index 2 on, because they conflict with the leader's log.",
    );
  });

  it('lose the messages on a link that is cut, also those already on their way', async () => {
    const { session, play } = await free(3);
    await play('w1 n');
    expect(session.status().flights).not.toEqual([]);
    await session.act('isolate n1');
    expect(session.status().flights).toEqual([]);
    expect(await play('e2')).toContain('cut it off and let time run');
  });

  it('pass a delayed link, and report a cut one', async () => {
    const { session, play } = await free(3);
    await session.act('link n1 n2 --delay 300ms');
    await session.act('cut n1 n3');
    expect(await play('w1 r3')).toContain('no acknowledgement from n3');
    expect(await play('r2')).toContain('n1 commits up to index 2');
  });

  it('leave the other messages to ordinary time, which stops at each change', async () => {
    const { session, play } = await free(3);
    await play('w1');
    expect(
      session.status().flights.filter(({ isPostponed }) => isPostponed).length,
    ).toBeGreaterThanOrEqual(2);
    expect(await play('n')).toMatch(/^n1 commits up to index 2/);
    expect(await play('n')).toMatch(/^n[23] learns/);
    expect(await play('n n')).toMatch(/^No role, term or commit index has changed/);
    expect(await play('k1 t2 t3 n n')).toMatch(
      /^Split vote in term 2: n2 has 1 vote and n3 has 1 vote, but 2 are needed/,
    );
  });
});

const SAVED = join(import.meta.dirname, 'saved-by-0.3.0');

it.each(readdirSync(SAVED))('opens %s, which release 0.3.0 saved', async (name) => {
  const script = scriptOf(join(SAVED, name));
  const { moves, unplayedSteps } = await loadScenario(script);
  expect(moves.length).toBeGreaterThan(60);

  const { failure } = await runScenarioScript(script, (shape) => VirtualEnvironment.open(shape));
  expect(failure?.message.split('\n')[0]).toBe(unplayedSteps[0]);
});
