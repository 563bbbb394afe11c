import { expect, it } from 'vitest';
import {
  listImportedModules,
  withoutProjectLoaders,
} from '../../../src/hosting/system/node-options.ts';

it.each([
  ['--import tsx', ''],
  [
    '--dns-result-order=ipv4first  -r ts-node/register --no-warnings',
    '--dns-result-order=ipv4first --no-warnings',
  ],
  ['--loader=@swc/esm --experimental-loader ./a.mjs --require "./my hooks/b.cjs"', ''],
  [
    '--require "/my hooks/b.cjs" --import=file:///a.mjs',
    '--require "/my hooks/b.cjs" --import=file:///a.mjs',
  ],
  ['--title "a -r b" --report-on-signal', '--title "a -r b" --report-on-signal'],
])('turns %j into %j', (given, kept) => {
  expect(withoutProjectLoaders(given)).toBe(kept);
});

it('lists the modules that --import names by an absolute path or a URL', () => {
  const options = String.raw`--import tsx -r /a.cjs --import "/my \"b\".mjs" --title "--import /c.mjs" --import=file:///d.mjs`;
  expect(listImportedModules(options)).toEqual(['/my "b".mjs', 'file:///d.mjs']);
});
