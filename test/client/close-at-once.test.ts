import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import type { ClusterClient } from '../../src/client/cluster-client.ts';
import { VirtualClients } from '../support/virtual-clients.ts';

type Stream = AsyncIterable<unknown> & AsyncDisposable;

const countWatches = async (kv: ClusterClient) => (await kv.status(asNodeId('n1'))).watches?.used;

describe.each<[string, (kv: ClusterClient) => Stream]>([
  ['a watch', (kv) => kv.watch({ key: 'quiet' })],
  ['an observer of an election', (kv) => kv.election('job').observe()],
])('%s that waits for a change', (_, open) => {
  it.each<[string, (stream: Stream) => unknown]>([
    ['return', (stream) => stream[Symbol.asyncIterator]().return?.()],
    [
      'throw',
      (stream) =>
        expect(stream[Symbol.asyncIterator]().throw?.(new Error('gone'))).rejects.toThrow('gone'),
    ],
    ['await using', (stream) => stream[Symbol.asyncDispose]()],
  ])('is closed at once by %s', (_, close) =>
    VirtualClients.run(async (kv, world) => {
      const stream = open(kv);
      const reading = Array.fromAsync(stream);
      await world.sleep(1_000);
      expect(await countWatches(kv)).toBe(1);

      const closing = close(stream);
      await world.sleep(100);
      expect(await countWatches(kv)).toBe(0);
      await Promise.all([closing, reading]);
    }),
  );
});
