import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { HeapGrowth } from '../../src/client/heap-growth.ts';

const CLIENT = new URL('../../src/client/', import.meta.url).href;

describe('the growth of the heap', () => {
  function follow() {
    const heap = { used: 0.5 };
    const growth = new HeapGrowth({
      measureUsed: () => heap.used,
      measureLive: () => 0,
      shareOf: (bytes) => bytes / 100,
    });
    growth.noteWaitingCall(10);
    return { heap, growth };
  }

  it('leaves out what the calls count as', () => {
    expect(follow().growth.measurePerCall(0.8, 30, 2)).toBeCloseTo(0.05);
  });

  it('does not rise when calls end between two collections', () => {
    const { growth } = follow();

    expect([growth.measurePerCall(0.8, 40, 2), growth.measurePerCall(0.8, 20, 1)]).toEqual([
      expect.closeTo(0),
      expect.closeTo(0),
    ]);
  });

  it('is not hidden by garbage that was there at first', () => {
    const { heap, growth } = follow();
    heap.used = 0.3;
    for (let call = 0; call < 100; call += 1) growth.noteWaitingCall(10);

    expect(growth.measurePerCall(0.6, 10, 1)).toBeCloseTo(0.3);
  });
});

describe('the guard of a real heap', () => {
  /** Keeps 79 % of the heap in documents for 4,500 waiting calls, and tries one more read. */
  const PROGRAM = `
    import { PerformanceObserver } from 'node:perf_hooks';
    import { Allowance } from '${CLIENT}allowance.ts';
    import { measureHeap } from '${CLIENT}heap-use.ts';
    import { REAL_RUNTIME } from '${CLIENT}runtime.ts';

    const lanes = ['read', 'update'].map((kind) => new Allowance(REAL_RUNTIME, kind));
    for (let call = 0; call < 4_500; call += 1) {
      lanes[call % 2].admits(16_000);
      lanes[call % 2].take(16_000);
    }
    const documents = [];
    const collect = () => new Promise((resolve) => {
      new PerformanceObserver(resolve).observe({ type: 'gc' });
      gc();
      setImmediate(() => {});
    });
    do {
      for (let at = 0; at < 100; at += 1) documents.push(new Array(8_000).fill(0.5));
      await collect();
    } while (measureHeap() < 0.78);
    console.log(lanes[0].admits(16_000) ? 'accepted' : 'refused', documents.length > 0);`;

  it.each([
    ['', 'refused'],
    ['off', 'accepted'],
  ])('with RAFTKV_HEAP_GUARD=%s has a further read %s', async (value, outcome) => {
    const flags = ['--expose-gc', '--max-old-space-size=256', '--input-type=module'];
    const { stdout } = await promisify(execFile)(process.execPath, [...flags, '-e', PROGRAM], {
      env: { ...process.env, NODE_OPTIONS: '', RAFTKV_HEAP_GUARD: value },
    });

    expect(stdout).toContain(outcome);
  });
});
