import { expect, it } from 'vitest';
import { asRevision } from '../../../src/base/brand.ts';
import type { ReadOptions } from '../../../src/client/kv-client.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { withMethods } from '../../support/fake-kv.ts';
import { contextOf, fakeCluster } from '../fake-cluster.ts';

it.each([
  ['get k', undefined],
  ['get k --read-from any', 'any'],
  ['get k --read-from leader', 'leader'],
  ['range a b', undefined],
  ['range a b --read-from any', 'any'],
])('%s asks whom it names', async (line, readFrom) => {
  const asked: (ReadOptions | undefined)[] = [];
  const cluster = fakeCluster();
  await cluster.kv.put('k', 'v');
  const kv = {
    get: async (_key: string, options?: ReadOptions) => {
      asked.push(options);
      return cluster.kv.get('k');
    },
    range: async (_query: object, options?: ReadOptions) => {
      asked.push(options);
      return { kvs: [], count: 0, more: false, revision: asRevision(1) };
    },
  };

  await runShellLine(line, contextOf({ ...cluster, kv: withMethods(cluster.kv, kv) }));
  expect(asked.map((options) => options?.readFrom)).toEqual([readFrom]);
});
