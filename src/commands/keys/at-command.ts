/**
 * The description of `at`. The registry loads it at start-up, so the code that runs it is in
 * send-to-node.ts.
 */

import { UsageError } from '../../base/usage-error.ts';
import { defineCommand } from '../command.ts';
import { flag } from '../flag.ts';

/**
 * For help and completion. The shell takes `at NODE` off the line, and passes the rest to
 * `prepareCommandAt`.
 */
export const AT_COMMAND = defineCommand({
  name: 'at',
  group: 'shell',
  surfaces: ['shell'],
  summary: 'Send a key command to one node, such as one in a minority, which does not forward it.',
  params: [
    { name: 'node', kind: 'node', summary: 'the node', required: true },
    {
      name: 'command',
      kind: 'text',
      summary: 'a key command, such as put, get or del',
      required: true,
      rest: true,
    },
  ],
  flags: {
    isolate: flag.switch(
      'isolate the node first, so that a leader gets the command before it steps down',
    ),
    consistency: flag.choice('the consistency of a read', ['linearizable', 'lease', 'stale']),
  },
  examples: ['at n1 put x 1', 'at n3 get x --consistency stale', 'at leader --isolate put x lost'],
  effect: 'changes',
  run: () =>
    Promise.reject(
      new UsageError('at needs a node and a command', { next: 'write at n1 get KEY' }),
    ),
});
