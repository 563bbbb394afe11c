import { describe, expect, it } from 'vitest';
import { deriveCapacity } from '../../../../src/store/node/process/capacity.ts';

const GIB = 2 ** 30;
const server = { files: 65_536, memoryBytes: 8 * GIB, heapBytes: 4 * GIB };

describe('the capacity of a node', () => {
  it('is over 10,000 connections and 100,000 watches with 8 GiB', () => {
    const { connections, watches } = deriveCapacity({}, server);
    expect(connections.limit).toBeGreaterThan(10_000);
    expect(watches.limit).toBeGreaterThan(100_000);
  });

  it.each([256, 1_024, 4_096, 20_000])(
    'leaves 128 of %i descriptors to the disk and the peers, whatever is set',
    (files) => {
      const { connections, pendingPlaces } = deriveCapacity(
        { maxConnections: 50_000 },
        { ...server, files },
      );
      expect(connections).toEqual({ limit: files - 128 - 32 - pendingPlaces, source: 'files' });
    },
  );

  it('shrinks with the memory and the heap, down to a floor', () => {
    const limits = (less: Partial<typeof server>) => {
      const { connections, watches } = deriveCapacity({}, { ...server, ...less });
      return [connections.limit, watches.limit];
    };
    expect(limits({ memoryBytes: GIB })).toEqual([4_096, 32_768]);
    expect(limits({ heapBytes: GIB / 4 })).toEqual([4_096, 10_922]);
    expect(limits({ memoryBytes: GIB / 64 })).toEqual([512, 4_096]);
  });

  it('follows node.json instead of the memory', () => {
    expect(deriveCapacity({ maxConnections: 60_000, maxWatches: 7 }, server)).toMatchObject({
      connections: { limit: 60_000, source: 'setting' },
      watches: { limit: 7, source: 'setting' },
    });
  });
});
