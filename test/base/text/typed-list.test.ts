import { expect, it } from 'vitest';
import { isClusterUrl, parseUrlList } from '../../../src/commands/terminal/etcd-target.ts';
import { parseTortureFaultKinds } from '../../../src/lab/torture/kinds.ts';

it.each([',', ' ', ', '])('reads lists that are separated by %j', (separator) => {
  const urls = ['host1:2379', 'host2:2379'];
  expect(parseUrlList([urls.join(separator)])).toEqual(urls);
  expect(isClusterUrl(urls.join(separator))).toBe(true);
  expect(parseTortureFaultKinds(`isolate${separator}partition`)).toEqual({
    kinds: expect.arrayContaining(['isolate-leader']),
  });
});
