import { expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { drawFrames } from '../../../../src/lab/lesson/frames-drawing.ts';
import { RPC_LESSON } from '../../../../src/lab/lesson/lessons/rpc.ts';
import { INITIAL_LESSON_PROGRESS } from '../../../../src/lab/lesson/progress.ts';
import type { LessonPage } from '../../../../src/lab/lesson/shown.ts';
import { bilingual } from '../../../../src/lab/lesson/text.ts';
import { VirtualEnvironment } from '../../../../src/lab/scenario/virtual-environment.ts';
import { choosing, learn } from '../../../support/learner.ts';
import { expectRpcOutcomes, predictRpc, readFrames } from '../../../support/rpc-lesson.ts';

const open = (): Promise<VirtualEnvironment> =>
  VirtualEnvironment.open({ nodes: 3, snapshotEntries: null, hasClientFaults: true });

const outcomesOf = (pages: readonly LessonPage[]): readonly LessonPage[] =>
  pages.filter(({ kind }) => kind === 'outcome');

it('shows the text of a call, of a refusal, and of a retry that is applied once', async () => {
  const env = await open();
  const { pages } = await learn(RPC_LESSON, env, { react: predictRpc });
  await expectRpcOutcomes(pages, env);
});

it('shows the real names of the nodes on a cluster whose members have changed', async () => {
  const env = await open();
  const force = false;
  const voter = { node: null, address: null, out: null, staysLearner: false, force };
  await env.run(env.driver.act({ type: 'add-member', ...voter }));
  await env.run(env.driver.act({ type: 'remove-member', node: asNodeId('n1'), force }));
  const { pages } = await learn(RPC_LESSON, env, { react: predictRpc });
  await expectRpcOutcomes(pages, env);
});

it('repeats the first attempt if it is resumed before the retry', async () => {
  const progress = { ...INITIAL_LESSON_PROGRESS, part: 2, step: 3 };
  const { pages } = await learn(RPC_LESSON, await open(), { react: choosing(1), progress });
  const [outcome] = outcomesOf(pages);
  expect(outcome).toMatchObject({ verdict: 'right', predicted: 'blue' });
  expect(readFrames(outcome)).toHaveLength(4);
});

it('draws every character of a frame, in rows that fit 80 columns', () => {
  const text = JSON.stringify({ words: 'a few words, '.repeat(9), run: 'x'.repeat(150) });
  const { rows } = drawFrames([{ direction: 'received', text }], bilingual('', ''));
  expect(rows.map(([, part]) => part?.text).join('')).toBe(text);
  expect(rows.filter((row) => row.map((part) => part.text).join('').length > 78)).toEqual([]);
});
