/** The `why` command: explains in sentences what the cluster is doing and what led to it. */

import type { ClusterDriver, ClusterEvent } from '../../cluster/driver.ts';
import { defineCommand } from '../command.ts';
import { answerWhyQuestion } from './why-question.ts';

const REFRESH_MS = 1_000;

export const WHY_COMMAND = defineCommand({
  name: 'why',
  group: 'clusters',
  summary: 'Explain why a node leads, what a node or an entry waits for, or why a request was refused.',
  params: [
    {
      name: 'about',
      kind: 'node',
      summary: 'leader, refused, a node, the index of an entry, or a question for a lesson (default: the most serious problem)',
      required: false,
      isPhrase: true,
      also: new Map([['refused', 'the latest request that was refused here']]),
    },
  ],
  examples: ['why', 'why leader', 'why n3', 'why 1286', 'why refused', 'why old leader'],
  effect: 'reads',
  watches: true,
  run: async (context, args) => {
    const { driver, marked, cursor, lastFailure = null } = context;
    await driver.refresh(REFRESH_MS);
    const explanation = {
      status: driver.status(),
      events: pastOf(driver),
      wall: context.wall ?? Date.now(),
      failure: lastFailure,
    };
    const lines = answerWhyQuestion(explanation, args.values.get('about') ?? null, { marked, cursor });
    return { lines, json: { why: lines }, exit: 0, prose: true };
  },
});

/** Returns the cluster events recorded so far, for `why` to explain. `onEvent` passes them to a new listener at once. */
function pastOf(driver: ClusterDriver): readonly ClusterEvent[] {
  const events: ClusterEvent[] = [];
  driver.onEvent((event) => events.push(event))();
  return events;
}
