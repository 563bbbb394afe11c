import { expect, it } from 'vitest';
import { withoutBriefLeaders } from '../../../src/lab/scenario/context.ts';
import { fakeRows } from '../../support/fake-picture.ts';

it('leaves out only the entry of a leader that was never seen and wrote nothing else', () => {
  const kinds = ['noop', 'noop', 'noop', 'command', 'noop'] as const;
  const rows = fakeRows([2, 3, 4, 4, 5]).map((row, i) => ({ ...row, kind: kinds[i] ?? 'noop' }));
  expect(withoutBriefLeaders(rows, new Set([2])).map(({ term }) => term)).toEqual([2, 4, 4, 5]);
});
