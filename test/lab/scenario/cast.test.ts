import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { readScenarioScript } from '../../../src/lab/commands/scenario-files.ts';
import { findLesson } from '../../../src/lab/lesson/lessons.ts';
import { assertVoterCount } from '../../../src/lab/scenario/cast.ts';
import type { ScenarioEnvironment } from '../../../src/lab/scenario/environment.ts';
import { runScenarioScript } from '../../../src/lab/scenario/run.ts';
import { VirtualEnvironment } from '../../../src/lab/scenario/virtual-environment.ts';
import { fakeClusterStatus, fakeIds, withNode } from '../../support/fake-picture.ts';
import { choosing, learn } from '../../support/learner.ts';

/** `voters` voters from n2 on, and a learner with the highest number. */
async function withoutN1(voters: number): Promise<ScenarioEnvironment> {
  const env = await VirtualEnvironment.open({ nodes: voters + 1, snapshotEntries: null }, 1);
  const { driver } = env;
  await env.until(async () => driver.status().leader !== null, 10_000);
  await env.pass(1_000);
  await env.run(driver.act({ type: 'remove-member', node: asNodeId('n1'), force: false }));
  await env.pass(2_000);
  await env.run(
    driver.act({
      type: 'add-member',
      node: null,
      address: null,
      out: null,
      staysLearner: true,
      force: false,
    }),
  );

  await env.pass(1_000);
  await env.poll();
  return env;
}

describe('a cluster without n1 and with a learner', () => {
  it.each(['minority-write', 'figure-8', 'leader-removed', 'members-replaced'])(
    'plays the scenario %s',
    async (name) => {
      const { script } = readScenarioScript(name, null);
      const shown: string[] = [];
      const audience = {
        onSentence: ({ text }: { readonly text: string }) => void shown.push(text),
      };
      const { failure } = await runScenarioScript(script, ({ nodes }) => withoutN1(nodes), {
        audience,
      });
      expect(failure).toBeNull();
      expect(shown.join(' ')).toContain('led by n2');
      expect(shown.join(' ')).not.toMatch(/\bn1\b/);
    },
  );

  it.each(['minority-write', 'joint-consensus'])(
    'gives the lesson %s with the real names, and keeps the learner',
    async (name) => {
      const lesson = findLesson(name);
      const env = await withoutN1(lesson.nodes);
      const members = (): readonly string[] => env.driver.status().nodes.map(({ id }) => id);
      const before = members();
      const { pages } = await learn(lesson, env, { react: choosing(0) });
      expect(pages.at(-1)?.kind).toBe('end');
      expect(JSON.stringify(pages)).not.toMatch(/\bn1\b/);
      expect(members()).toEqual(before);
      await env.close();
    },
  );
});

it('refuses to begin in a joint configuration', () => {
  const status = withNode(
    fakeClusterStatus(3),
    'n1',
    {},
    { configuration: { voters: fakeIds(3), outgoing: fakeIds(2), learners: [] } },
  );
  expect(() => assertVoterCount(status, 3, 'the lesson', '')).toThrow(
    'a member change is in progress',
  );
});
