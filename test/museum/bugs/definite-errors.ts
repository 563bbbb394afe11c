import type { Bug } from '../bug.ts';

const source = 'Maelstrom: a definite error means that the operation never happens';
const BY_NODE = /^an attempt that a node has refused is never applied/;
const BY_CLIENT = /^a call with a definite error changes nothing/;

/**
 * Callers that share batches, and wait until their writes succeed. Their results then show nothing
 * of a false refusal.
 */
const PATIENT_BATCHES = {
  clients: 4,
  clientsPerSession: 4,
  burstMs: 50,
  thinkMs: [0, 20],
  attemptMs: 10_000,
  meekness: 0,
  storm: null,
  ailment: null,
  lostDisks: 'none',
} as const;

/**
 * Errors that claim that nothing was changed. The client's next attempt usually succeeds, and hides
 * those of a node.
 */
export const DEFINITE_ERROR_BUGS: readonly Bug[] = [
  {
    name: 'batch-hides-an-unknown-outcome',
    title: 'A write of a batch gets a definite error where its outcome is unknown',
    source,
    edits: [
      {
        file: 'store/net/api/batch-api.ts',
        find: 'buildRpcErrorResponse(null, error.kind,',
        replace:
          "buildRpcErrorResponse(null, error.kind === 'UNKNOWN_OUTCOME' ? 'NO_QUORUM' : error.kind,",
      },
    ],
    caught: {
      by: 'simulation',
      breaks: BY_NODE,
      seconds: 5,
      nodes: 3,
      options: { ...PATIENT_BATCHES, faultKinds: ['one-way', 'stop'], faults: 8 },
    },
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
    caught: {
      by: 'simulation',
      breaks: BY_NODE,
      seconds: 3,
      options: { ...PATIENT_BATCHES, strayShare: 0.05, faults: 0 },
    },
  },
  {
    name: 'late-member-change-is-refused',
    title:
      'A change of the members gets a definite error at its deadline, although it is in the log',
    source,
    edits: [
      {
        file: 'store/replica/membership.ts',
        find: "now >= deadline ? refusal('UNKNOWN_OUTCOME')",
        replace: "now >= deadline ? refusal('NO_QUORUM')",
      },
    ],
    caught: { by: 'simulation', breaks: BY_NODE, changeMembers: true, options: { clients: 1 } },
  },
  {
    name: 'lost-forwarded-write-is-refused',
    title: 'A follower refuses a write that it has forwarded, because the response is lost',
    source,
    edits: [
      {
        file: 'store/net/api/leader-call.ts',
        find: "(effect === 'read' && kind === 'UNKNOWN_OUTCOME')",
        replace: "kind === 'UNKNOWN_OUTCOME'",
      },
    ],
    caught: {
      by: 'test',
      file: 'lab/sim/etcd-refusals.test.ts',
      name: 'a forwarded LeaseGrant > has an unknown outcome if its response is lost',
    },
  },
  {
    name: 'unanswered-grant-is-refused',
    title: 'The client reports a definite error for the grant of a lease that got no response',
    source,
    edits: [
      {
        file: 'client/routing/attempts.ts',
        find: 'if (this.#call.changes && this.#maybeApplied) {',
        replace:
          "if (this.#call.changes && this.#maybeApplied && this.#call.method !== 'lease.grant') {",
      },
    ],
    caught: {
      by: 'simulation',
      breaks: BY_CLIENT,
      transactions: true,
      seconds: 5,
      options: { attemptMs: 100, strayShare: 0.1, ailment: null },
    },
  },
  {
    name: 'retried-release-is-refused',
    title:
      'The retry() of a release reports a definite error, although the first attempt was applied',
    source: 'release 0.7.0',
    edits: [
      {
        file: 'client/kept-leases.ts',
        find: 'retryAfterCloseError() : asUnknown(error);',
        replace: 'retryAfterCloseError() : error;',
      },
    ],
    // A seed would need an outage of two default deadlines that begins between the release and its
    // response.
    caught: {
      by: 'test',
      file: 'client/call-errors.test.ts',
      name: 'reports no definite error from the retry() of an applied release',
    },
  },
  {
    name: 'unanswered-update-is-refused',
    title: 'update() reports a definite error when its transaction got no response',
    source,
    edits: [
      {
        file: 'client/recipes/updater.ts',
        find: 'setRetry(error, this.#continuation(error.retry, value, startAgain));',
        replace: "throw new RpcError('NO_QUORUM');",
      },
    ],
    // With these disks, a read meets the shortest deadline and a write does not.
    caught: {
      by: 'simulation',
      breaks: BY_CLIENT,
      programs: 'none',
      nodes: 3,
      seconds: 60,
      options: {
        clients: 1,
        thinkMs: [500, 1_000],
        syncMs: [80, 100],
        faults: 0,
        storm: null,
        ailment: null,
      },
    },
  },
  {
    name: 'retry-trusts-an-earlier-term',
    title:
      'A retry waits for a proposal of an earlier term, which another leader may have replaced',
    source: 'Raft \u00a75.3: a leader overwrites conflicting entries',
    edits: [
      {
        file: 'store/replica/pending-replies.ts',
        find: 'return waiting?.leaderTerm === term ? waiting : undefined;',
        replace: 'return waiting;',
      },
    ],
    caught: {
      by: 'test',
      file: 'store/replica/pending-replies.test.ts',
      name: 'replies owed to proposals > trusts a proposal',
    },
  },
  {
    name: 'snapshot-refuses-waiting-writes',
    title:
      'A waiting write is refused when a snapshot covers its entry, although the snapshot may hold it',
    source: 'A definite error means that the write was not applied',
    edits: [
      {
        file: 'store/replica/pending-replies.ts',
        find: "if (at <= index) this.#settle(at, { ok: false, error: 'UNKNOWN_OUTCOME' });",
        replace: "if (at <= index) this.#settle(at, { ok: false, error: 'NOT_LEADER' });",
      },
    ],
    caught: {
      by: 'test',
      file: 'store/replica/pending-replies.test.ts',
      name: 'replies owed to proposals > calls it unknown when a snapshot',
    },
  },
];
