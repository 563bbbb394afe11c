import { expect, it } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { NOT_RUNNING, summarizeNodeFailures } from '../../../src/client/routing/survey.ts';

it('names nodes in the same problem together, and does not speak of what a question could have applied', () => {
  const at = (id: string | null, problem: unknown) => ({
    endpoint: { url: 'ws://127.0.0.1:1/', id },
    problem,
  });

  const silent = new RpcError('UNKNOWN_OUTCOME');
  expect(
    summarizeNodeFailures([
      at('n1', silent),
      at('n2', null),
      at(null, new Error('refused.')),
      at('n4', silent),
    ]),
  ).toEqual(['n1, n4: no answer in time', 'ws://127.0.0.1:1/: refused']);
});

it('names each stopped node once', () => {
  const stopped = (id: string) => ({
    endpoint: { url: 'ws://127.0.0.1:1/', id },
    problem: new RpcError('NO_QUORUM', { detail: `${id} has no process`, reason: NOT_RUNNING }),
  });
  expect(summarizeNodeFailures(['n3', 'n4', 'n5'].map(stopped))).toEqual([
    'n3, n4, n5: not running',
  ]);
});
