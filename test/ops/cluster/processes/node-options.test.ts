import { expect, it } from 'vitest';
import { withoutProjectLoaders } from '../../../../src/ops/cluster/processes/node-options.ts';

it.each([
  ['--import tsx', ''],
  ['--dns-result-order=ipv4first  -r ts-node/register --no-warnings', '--dns-result-order=ipv4first --no-warnings'],
  ['--loader=@swc/esm --experimental-loader ./a.mjs --require "./my hooks/b.cjs"', ''],
  ['--require "/my hooks/b.cjs" --import=file:///a.mjs', '--require "/my hooks/b.cjs" --import=file:///a.mjs'],
  ['--title "a -r b" --report-on-signal', '--title "a -r b" --report-on-signal'],
])('turns %j into %j', (given, kept) => {
  expect(withoutProjectLoaders(given)).toBe(kept);
});
