/** A thread of `simulate --jobs`: receives seeds and sends their results. */
import { parentPort, workerData } from 'node:worker_threads';
import { assert } from '../../base/assert.ts';
import type { SimOptionOverrides } from '../sim/options.ts';
import { simulateSingleSeed } from './simulation-workers.ts';

const overrides: SimOptionOverrides = workerData;
const port = parentPort;
assert(port !== null, 'this file is the entry of a thread');
port.on('message', async (seed: number) =>
  port.postMessage(await simulateSingleSeed(seed, overrides)),
);
