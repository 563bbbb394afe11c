import type { Bug } from '../bug.ts';

const NO_PROGRESS = /a call succeeds if it has a path to a majority/;

/** Faults of the published client, which the simulator runs. */
export const CLIENT_BUGS: readonly Bug[] = [
  {
    name: 'retry-of-another-write',
    title: 'retryUnknown() repeats the newest write, whichever its caller means',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'client/write/exactly-once-writer.ts',
        find: 'takesNewest = false,',
        replace: 'takesNewest = true,',
      },
    ],
    caught: { by: 'simulation', breaks: /retryUnknown\(\) resolves the write/, programs: 'none' },
  },
  {
    name: 'read-without-a-relay',
    title: 'A read is not forwarded by the follower through which the client reaches the leader',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'client/cluster-client.ts',
        find: "if (to === 'leader') return { to };",
        replace: "if (to === 'leader') return { to, forward: false };",
      },
    ],
    caught: { by: 'simulation', breaks: NO_PROGRESS, programs: 'cut from the leader' },
  },
  {
    name: 'survey-too-short-for-the-link',
    title: 'The search for the leader gives each node 500 ms, however slow the link is',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'client/routing/role-probes.ts',
        find: 'PROBE_TIMEOUT_MS = LIMITS.requestDeadlineMs;',
        replace: 'PROBE_TIMEOUT_MS = 500;',
      },
    ],
    caught: { by: 'simulation', breaks: NO_PROGRESS, programs: 'slow links and a new leader' },
  },
  {
    name: 'lock-gives-up-early',
    title: 'lock() fails in an outage after the default deadline, although its own is longer',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'client/lock/locks.ts',
        find: 'await persist(stop.signal, grant);',
        replace: 'await grant();',
      },
    ],
    caught: { by: 'simulation', breaks: /a call waits out an outage/, programs: 'outage' },
  },
  {
    name: 'lease-lost-at-its-grant',
    title: 'A slow grant yields a lease whose time has already run out',
    source: 'release 0.4.0',
    edits: [
      {
        file: 'client/kept-leases.ts',
        find: 'MAX_GRANT_SHARE = 1 / 2;',
        replace: 'MAX_GRANT_SHARE = Infinity;',
      },
    ],
    caught: { by: 'simulation', breaks: /not lost when it is granted/, programs: 'outage' },
  },
  {
    name: 'cancellation-forbidden',
    title: 'A node refuses the delete with which the client of a limited token cancels a write',
    source: 'release 0.6.0',
    edits: [
      {
        file: 'store/net/access/limited-calls.ts',
        find: 'isCancellation(method, params) &&',
        replace: 'false &&',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /beyond its window|makes progress|a token may do/,
      variesClients: true,
    },
  },
  {
    name: 'abort-hides-silence',
    title: 'A client stays with a hung leader if its calls end by a signal',
    source: 'release 0.6.0',
    edits: [
      {
        file: 'client/routing/caller.ts',
        find: '? this.#silences.isSilent(endpoint)\n',
        replace: '? false\n',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /one faulty part makes progress/,
      variesClients: true,
      options: { ailment: { kind: 'paused', ofLeader: true, isHandedLead: false } },
    },
  },
  {
    name: 'pipelined-write-overtakes',
    title: 'The leader appends a write although it lacks an earlier one that the write must follow',
    source: 'Kafka: reordering with several requests in flight',
    edits: [
      {
        file: 'store/replica/call-queue.ts',
        find: 'else if (after.every(isInLog)) return true;',
        replace: 'else if (after.length > 0 || after.every(isInLog)) return true;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /in the order of its calls/,
      bursts: true,
      options: { faults: 4 },
      suits: ({ quotaBytes }) => quotaBytes !== null,
    },
  },
  {
    name: 'put-overtakes-a-range-delete',
    title: 'A put does not wait for an earlier delete of a range that contains its key',
    source: "the order of a client's writes",
    edits: [
      {
        file: 'client/write/write-order.ts',
        find: 'points.some(isInWay) || spans.some(isInWay)',
        replace: 'spans.some(isInWay)',
      },
    ],
    caught: { by: 'simulation', breaks: /in the order of its calls/, bursts: true },
  },
  {
    name: 'failed-write-breaks-the-order',
    title: 'When a write fails, the later ones forget the earlier writes that it was waiting for',
    source: "the order of a client's writes",
    edits: [
      {
        file: 'client/write/write-order.ts',
        find: '        dependent.blockers.add(blocker);\n        blocker.dependents.add(dependent);\n',
        replace: '',
      },
    ],
    caught: { by: 'simulation', breaks: /in the order of its calls/, bursts: true },
  },
];
