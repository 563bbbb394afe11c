import { expect, it } from 'vitest';
import { until } from './process/in-home.ts';

it('keeps waiting while the answer is null, undefined or false', async () => {
  const answers = [null, undefined, false, 0];
  expect(await until(() => answers.shift(), 0)).toBe(0);
});
