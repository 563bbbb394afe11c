import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { describe, expect, it } from 'vitest';
import type { ClusterClient } from '../../../src/client/cluster-client.ts';
import { RESERVED_BYTES } from '../../../src/client/waiting/allowance.ts';
import { BYTES_PER_CALL, quarterOfHeap } from '../../../src/client/waiting/call-memory.ts';
import { increment, kindOf, memoryFor, times } from '../../support/many-calls.ts';
import { connect, settle, slow } from '../../support/one-node-client.ts';

const MIB = 2 ** 20;
const DOCUMENT = 'v'.repeat(MIB);
/** More small calls than one kind has reserved. */
const MANY = RESERVED_BYTES / BYTES_PER_CALL + 400;

const countOk = (kinds: readonly string[]): number => kinds.filter((kind) => kind === 'ok').length;

/** Makes the calls as a server does, with an `await` after each. */
async function oneByOne(
  count: number,
  call: (id: number) => Promise<unknown>,
): Promise<Promise<string>[]> {
  const calls: Promise<string>[] = [];
  for (let id = 0; id < count; id += 1) {
    calls.push(kindOf(call(id)));
    await Promise.resolve();
  }
  return calls;
}

const connectWith = (memory: ReturnType<typeof memoryFor>): ClusterClient =>
  connect(slow(1), memory, slow(1)).kv;

describe('the memory for calls', () => {
  it.each([
    [128, 32],
    [268, 44],
    [4_192, 1_024],
  ])('of a heap limit of %d MiB is %d MiB', (heap, limit) => {
    expect(quarterOfHeap(heap * MIB)).toBe(limit * MIB);
  });

  it("is a quarter of the old generation, beside Node's default young one", async () => {
    const module = new URL('../../../src/client/waiting/call-memory.ts', import.meta.url);
    const program = `
      import { parentPort } from 'node:worker_threads';
      import { PROCESS_CALL_MEMORY } from '${module}';
      parentPort.postMessage(PROCESS_CALL_MEMORY.limitBytes());`;
    const thread = new Worker(new URL(`data:text/javascript,${encodeURIComponent(program)}`), {
      execArgv: [],
      env: {},
      resourceLimits: { maxOldGenerationSizeMb: 1_024 },
    });

    // A machine with less than 4 GiB has a smaller young generation.
    const [bytes] = await once(thread, 'message');
    expect(bytes).toBeLessThanOrEqual(256 * MIB);
    expect(bytes).toBeGreaterThan(232 * MIB);
  });
});

describe('a program whose memory for calls is used up', () => {
  it.each([
    ['puts', (kv: ClusterClient, id: number) => kv.put(`k${id}`, '')],
    ['gets', (kv: ClusterClient, id: number) => kv.get(`k${id}`)],
    ['updates', (kv: ClusterClient) => kv.update('k', () => undefined)],
  ])('has further %s refused, until the others have ended', async (_, call) => {
    const memory = memoryFor(0);
    const kv = connectWith(memory);
    const kinds = await settle(await oneByOne(MANY, (id) => call(kv, id)));

    expect(kinds.indexOf('OVERLOADED')).toBeGreaterThan(4_500);
    expect(new Set(kinds)).toEqual(new Set(['ok', 'OVERLOADED']));
    expect(memory.runtime.callMemory.usedBytes).toBe(0);
    expect(await settle([kindOf(call(kv, 0))])).toEqual(['ok']);
  });

  it('has a few large writes refused definitely, and learns what to do', async () => {
    const { kv, store } = connect(slow(1), memoryFor(0));
    const accepted = await oneByOne(18, () => kv.put('k', DOCUMENT));

    await expect(kv.put('k', DOCUMENT)).rejects.toMatchObject({
      kind: 'OVERLOADED',
      outcome: 'definite',
      message: expect.stringContaining('Await some calls'),
    });
    expect(countOk(await settle(accepted))).toBe(18);
    expect(store.applied).toHaveLength(18);
  });

  it('completes its small calls, locks and other clients beside an upload', async () => {
    const memory = memoryFor(0);
    const kv = connectWith(memory);
    const other = connectWith(memory);
    const upload = await oneByOne(20, () => kv.put('file', DOCUMENT));
    const others = [
      kv.put('small', ''),
      kv.get('small'),
      kv.update('count', increment),
      kv.tryLock('job'),
      other.put('file', DOCUMENT),
    ].map(kindOf);

    expect(await settle(upload)).toContain('OVERLOADED');
    expect(countOk(await settle(others))).toBe(5);
  });

  it('has a loop accepted whole, and the next one refused', async () => {
    const kv = connectWith(memoryFor(0));
    const loop = (): Promise<string>[] => times(24, () => kindOf(kv.put('file', DOCUMENT)));
    const first = loop();
    await Promise.resolve();
    const second = loop();

    expect([countOk(await settle(first)), countOk(await settle(second))]).toEqual([24, 0]);
  });
});

it('refuses no call while the process has memory for it', async () => {
  const kv = connectWith(memoryFor(2 * MANY));

  expect(countOk(await settle(await oneByOne(MANY, (id) => kv.get(`k${id}`))))).toBe(MANY);
});
