import { expect, it } from 'vitest';
import { jsonOf } from './backups.ts';
import { embeddedCluster } from './embedded-cluster.ts';

it('lists every prefix for a program, with the largest first', async () => {
  const cluster = await embeddedCluster();
  const client = await cluster.client();
  const folders = Array.from({ length: 600 }, (_, i) => `app/p${String(i).padStart(3, '0')}/`);
  const keys = ['app/', 'other', ...folders.flatMap((folder) => [`${folder}a`, `${folder}b`])];
  await Promise.all(
    keys.map((key) => client.put(key, key === 'app/p599/a' ? 'x'.repeat(999) : 'v')),
  );

  const report = await jsonOf(cluster.home, 'usage', 'app/');

  const rows = report['rows'] as { prefix: string; keys: number }[];
  expect(report['keys']).toBe(1_201);
  expect(rows[0]).toMatchObject({ prefix: 'app/p599/', keys: 2 });
  expect(rows.map(({ prefix }) => prefix).toSorted()).toEqual(['app/', ...folders]);
});
