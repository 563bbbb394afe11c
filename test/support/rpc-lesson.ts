/** What the lesson on RPC must show, in virtual time and on real nodes. */
import { expect } from 'vitest';
import type { LessonPage, LessonUserInput } from '../../src/lab/lesson/shown.ts';
import type { ScenarioEnvironment } from '../../src/lab/scenario/environment.ts';
import { choosing } from './learner.ts';

const RIGHT_ANSWERS = ['text', 'redirects', 'unknown', 'blue'];

export const predictRpc = (page: LessonPage): LessonUserInput | null =>
  choosing(page.choices.findIndex(({ id }) => RIGHT_ANSWERS.includes(id)))(page);

/** Parses the frames in the drawing of an English page. A missing reply is null. */
export function readFrames(page: LessonPage | undefined): readonly unknown[] {
  const rows = page?.figure?.rows ?? [];
  const texts = rows.map(([label, part]) => (label?.text.trim() ? `\n${part?.text}` : part?.text));
  const [, ...frames] = texts.join('').split('\n');
  return frames.map((text) => (text === '(nothing)' ? null : JSON.parse(text)));
}

export async function expectRpcOutcomes(
  pages: readonly LessonPage[],
  env: ScenarioEnvironment,
): Promise<void> {
  const outcomes = pages.filter(({ kind }) => kind === 'outcome');
  expect(outcomes.map(({ verdict }) => verdict)).toEqual(['right', 'right', 'right', 'right']);

  const { faults, leader } = env.driver.status();
  const { versions } = await env.run(env.driver.kv.history('lesson:color'));
  const [, applied, first] = versions;
  expect(versions).toMatchObject(['blue', 'green', 'red'].map((value) => ({ kv: { value } })));
  expect(faults).toEqual([]);

  const [local, follower, lost, retried] = outcomes.map(readFrames);
  const put = { jsonrpc: '2.0', method: 'kv.put', params: { key: 'lesson:color', value: 'red' } };
  const numbered = { ...put, params: { ...put.params, value: 'green', sequence: 1 } };
  expect(local).toMatchObject([put, { result: { revision: first?.revision } }]);
  expect(follower).toMatchObject([put, { error: { data: { kind: 'NOT_LEADER', leader } } }]);
  expect(lost).toMatchObject([numbered, null]);
  expect(retried).toMatchObject([
    numbered,
    null,
    numbered,
    { result: { revision: applied?.revision } },
  ]);
}
