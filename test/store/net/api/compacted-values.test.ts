import { expect, it } from 'vitest';
import { asRevision } from '../../../../src/base/brand.ts';
import { inCluster } from '../../../support/in-cluster.ts';

it.each([false, true])(
  'returns no value that was deleted and compacted (restarted: %s)',
  (restarts) =>
    inCluster(async ({ cluster, kv, pause }) => {
      await kv.put('k', 'secret');
      const { revision } = await kv.delete('k');
      await kv.call('kv.compact', { revision });
      for (const node of restarts ? cluster.nodes.values() : []) {
        node.replica?.requestSnapshot();
        await pause(500);
        node.crash();
        node.start();
      }

      const { versions } = await kv.call('kv.history', { key: 'k' });
      expect(versions.map(({ type }) => type)).toEqual(['delete']);
      expect(
        (await kv.call('kv.history', { key: 'k', before: asRevision(revision) })).versions,
      ).toEqual([]);

      await using watch = kv.watch({ key: 'k', fromRevision: revision, previous: true });
      const { value } = await watch[Symbol.asyncIterator]().next();
      expect(value).toMatchObject({ type: 'delete', revision });
      expect(JSON.stringify(value)).not.toContain('secret');
    }),
);
