import { expect, it } from 'vitest';
import { withoutProjectLoaders } from '../../../../src/ops/cluster/processes/node-options.ts';

it.each([
  ['--import tsx', ''],
  ['--max-old-space-size=4096  -r ts-node/register --no-warnings', '--max-old-space-size=4096 --no-warnings'],
  ['--loader=@swc/esm --experimental-loader ./a.mjs --require "./my hooks/b.cjs"', ''],
  ['--require "/my hooks/b.cjs" --import=file:///a.mjs', '--require "/my hooks/b.cjs" --import=file:///a.mjs'],
  ['--title "a -r b" --report-on-signal', '--title "a -r b" --report-on-signal'],
])('turns %j into %j', (given, kept) => {
  expect(withoutProjectLoaders(given)).toBe(kept);
});
