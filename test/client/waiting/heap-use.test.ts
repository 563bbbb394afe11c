import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { describe, expect, it } from 'vitest';

const MODULE = new URL('../../../src/client/waiting/heap-use.ts', import.meta.url).href;

/** Runs `body` on a heap of 128 MiB. Each `allocate` replaces 100 kB of the 40 MB that it keeps. */
async function runOnSmallHeap(body: string) {
  const program = `
    import { setImmediate as nextTurn } from 'node:timers/promises';
    import { parentPort } from 'node:worker_threads';
    import { measureHeap, measureLiveHeap } from '${MODULE}';

    let kept = [];
    const allocate = (at) => (kept[at % 400] = new Array(12_500).fill(at));
    const highest = { used: 0, live: 0 };
    for (let at = 0; at < 8_000; at += 1) {
      allocate(at);
      highest.used = Math.max(highest.used, measureHeap());
      highest.live = Math.max(highest.live, measureLiveHeap());
      await nextTurn();
    }
    ${body}`;
  const thread = new Worker(new URL(`data:text/javascript,${encodeURIComponent(program)}`), {
    execArgv: [],
    env: {},
    resourceLimits: { maxOldGenerationSizeMb: 128, maxYoungGenerationSizeMb: 3 },
  });
  return (await once(thread, 'message'))[0];
}

describe('the live share of the heap', () => {
  it('is what a program keeps, without its garbage', async () => {
    const { live, used } = await runOnSmallHeap('parentPort.postMessage(highest);');

    expect(live).toBeGreaterThan(0.3);
    expect(live).toBeLessThan(used - 0.05);
  });

  it('falls within a turn of the event loop, once the program keeps less', async () => {
    const lowest = await runOnSmallHeap(`
      kept = [];
      let lowest = 1;
      for (let at = 0; at < 8_000; at += 1) {
        allocate(at % 50);
        lowest = Math.min(lowest, measureLiveHeap());
      }
      parentPort.postMessage(lowest);`);

    expect(lowest).toBeLessThan(0.3);
  });
});
