import type { Bug } from '../bug.ts';

const source = 'Maelstrom: a definite error means that the operation never happens';
const BY_NODE = /^an attempt that a node has refused is never applied/;
const BY_CLIENT = /^a call with a definite error changes nothing/;

/** Errors that claim that nothing was changed. The client's next attempt usually succeeds, and hides those of a node. */
export const DEFINITE_ERROR_BUGS: readonly Bug[] = [
  {
    name: 'forwarded-write-is-refused',
    title: 'A follower reports a definite failure for a write that it has sent to a leader which was then replaced',
    source,
    edits: [
      {
        file: 'store/net/api/forwarder.ts',
        find: "new RpcError('UNKNOWN_OUTCOME', { detail: `The leader",
        replace: "new RpcError('OVERLOADED', { detail: `The leader",
      },
    ],
    caught: { by: 'simulation', breaks: BY_NODE, bursts: true },
  },
  {
    name: 'batch-hides-an-unknown-outcome',
    title: 'A write of a batch gets a definite error where its outcome is unknown',
    source,
    edits: [
      {
        file: 'store/net/api/batch-api.ts',
        find: 'buildRpcErrorResponse(null, error.kind,',
        replace: "buildRpcErrorResponse(null, error.kind === 'UNKNOWN_OUTCOME' ? 'NO_QUORUM' : error.kind,",
      },
    ],
    caught: { by: 'simulation', breaks: BY_NODE, bursts: true },
  },
  {
    name: 'lost-batch-is-refused',
    title: 'The writes of a batch count as refused when their connection breaks',
    source,
    edits: [
      {
        file: 'client/write/write-batcher.ts',
        find: 'of writes) reject(error);',
        replace: "of writes) reject(new RpcError('NO_QUORUM'));",
      },
    ],
    caught: { by: 'simulation', breaks: BY_NODE, bursts: true },
  },
  {
    name: 'unanswered-grant-is-refused',
    title: 'The client reports a definite error for the grant of a lease that got no response',
    source,
    edits: [
      {
        file: 'client/caller.ts',
        find: 'if (this.#call.changes && this.#maybeApplied) {',
        replace: "if (this.#call.changes && this.#maybeApplied && this.#call.method !== 'lease.grant') {",
      },
    ],
    caught: { by: 'simulation', breaks: BY_CLIENT, transactions: true },
  },
  {
    name: 'retried-release-is-refused',
    title: 'The retry() of a release reports a definite error, although the first attempt was applied',
    source: 'release 0.7.0',
    edits: [
      {
        file: 'client/kept-leases.ts',
        find: 'retryAfterCloseError() : asUnknown(error);',
        replace: 'retryAfterCloseError() : error;',
      },
    ],
    caught: { by: 'simulation', breaks: BY_CLIENT, programs: 'none', options: { seconds: 40 } },
  },
];
