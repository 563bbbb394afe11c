import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { describe, expect, it } from 'vitest';

const CLIENT = new URL('../../../src/client/', import.meta.url).href;

describe('the guard of a real heap', () => {
  /** Keeps 200 MB of documents for 4,500 waiting calls, and tries one more read. */
  const PROGRAM = `
    import { setImmediate as nextTurn } from 'node:timers/promises';
    import { parentPort } from 'node:worker_threads';
    import { Allowance } from '${CLIENT}waiting/allowance.ts';
    import { measureLiveHeap } from '${CLIENT}waiting/heap-use.ts';
    import { REAL_RUNTIME } from '${CLIENT}runtime.ts';

    const warnings = [];
    process.on('warning', ({ code }) => warnings.push(code));

    const lanes = ['read', 'update'].map((kind) => new Allowance(REAL_RUNTIME, kind));
    for (let call = 0; call < 4_500; call += 1) {
      lanes[call % 2].admits(24_000);
      lanes[call % 2].take(24_000);
    }

    const documents = [];
    for (let at = 0; at < 50_000 && measureLiveHeap() <= 0.75; at += 1) {
      documents[at % 3_150] = new Array(8_000).fill(0.5);
      await nextTurn();
    }
    const isAdmitted = lanes[0].admits(24_000);
    await nextTurn();
    parentPort.postMessage({ isAdmitted, warnings, kept: documents.length });`;

  const WARNED = { isAdmitted: true, warnings: ['RAFTKV_HEAP_NEARLY_FULL'] };

  it.each([
    ['admits a further read with a warning', {}, WARNED],
    ['does the same if RAFTKV_HEAP_GUARD is empty', { RAFTKV_HEAP_GUARD: '' }, WARNED],
    [
      'refuses it with RAFTKV_HEAP_GUARD=on',
      { RAFTKV_HEAP_GUARD: 'on' },
      { isAdmitted: false, warnings: [] },
    ],
  ])('%s', async (_, env, outcome) => {
    const thread = new Worker(new URL(`data:text/javascript,${encodeURIComponent(PROGRAM)}`), {
      execArgv: ['--no-warnings'],
      env,
      resourceLimits: { maxOldGenerationSizeMb: 256, maxYoungGenerationSizeMb: 3 },
    });

    expect((await once(thread, 'message'))[0]).toMatchObject(outcome);
  });
});
