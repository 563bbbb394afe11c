import type { Bug } from '../bug.ts';

/** Faults in the handlers of etcd's API, which the simulator runs. */
export const ETCD_API_BUGS: readonly Bug[] = [
  {
    name: 'etcd-lock-skips-the-queue',
    title:
      'A waiter takes the lock when the key before its own is deleted, although an older one is left',
    source: "ZooKeeper's recipe for locks",
    edits: [
      {
        file: 'store/net/etcd-api/lock-service.ts',
        find: 'isDeleted,\n        );',
        replace: 'isDeleted,\n        );\n        return header;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /a lock has one holder/,
      etcdApi: true,
      nodes: 3,
      options: { faults: 1, quotaBytes: null },
    },
  },
  {
    name: 'etcd-progress-before-events',
    title: 'A request for progress is answered before a watch has caught up',
    source: "etcd's guarantees for watches: bookmarkable",
    edits: [
      {
        file: 'store/net/etcd-api/watch-stream.ts',
        find: 'for (const watch of this.#watches.values()) if (!hasReached(watch, revision)) return;',
        replace: '',
      },
    ],
    caught: { by: 'simulation', breaks: /no progress beyond its events/, etcdApi: true, nodes: 3 },
  },
  {
    name: 'etcd-write-repeated',
    title: 'A node repeats a write of unknown outcome, which has no session',
    source: 'dissertation §6.3',
    edits: [
      {
        file: 'store/net/etcd-api/leader-route.ts',
        find: "error.kind === 'OVERLOADED';",
        replace: "(error.kind === 'OVERLOADED' || error.kind === 'UNKNOWN_OUTCOME');",
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /takes effect at most once|definitely refused never happens/,
      etcdApi: true,
      nodes: 3,
      options: {
        quotaBytes: null,
        syncMs: [20, 60],
        latencyMs: [5, 25],
        faults: 12,
        faultKinds: ['transfer'],
        storm: 'short-reigns',
      },
    },
  },
];
