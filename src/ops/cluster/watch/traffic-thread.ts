/** Worker thread that checks recorded operations, so that a search does not block the console. */
import { parentPort } from 'node:worker_threads';
import { checkWindowedLinearizability } from '../../../check/windows.ts';
import type { LinearizabilityCheckRequest, LinearizabilityCheckResponse } from './traffic-judge.ts';

/**
 * Maximum number of configurations that the linearizability search tries for each window of operations, in well under a second.
 * Then it gives up.
 */
const BUDGET = 500_000;

parentPort?.on('message', ({ id, operations }: LinearizabilityCheckRequest) => {
  const answer: LinearizabilityCheckResponse = { id, verdict: checkWindowedLinearizability(operations, BUDGET) };
  parentPort?.postMessage(answer);
});
