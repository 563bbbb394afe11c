import { expect, it } from 'vitest';
import { DATA_DIR } from '../../../src/lab/sim/machine/disk.ts';
import { inCluster } from '../../support/in-cluster.ts';

it('keeps a binary bound exact while the first binary key is not applied yet', () =>
  inCluster(async ({ kv }) => {
    const [, { deleted }] = await Promise.all([
      kv.transaction({ success: [{ put: '\udcc3', value: '' }] }),
      kv.deleteRange({ prefix: '¿' }),
    ]);
    expect(deleted).toBe(0);
  }));

it('marks the format of every folder before it stores a key', () =>
  inCluster(async ({ cluster }) => {
    const marks = [...cluster.nodes.values()].map(({ disk }) =>
      disk.files.exists(`${DATA_DIR}/format.json`),
    );
    expect(marks).toEqual([true, true, true]);
  }));
