import { z } from 'zod';
import { asNodeId } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type { MembershipConfiguration } from '../raft/stored-state.ts';
import { LOG_LEVELS } from './quiet-log.ts';

/**
 * The node's configuration file, which `raftkv-tui node --config FILE` reads. All paths in it are absolute or relative to that
 * file.
 */
export const NodeConfig = z.strictObject({
  id: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9_-]{0,31}$/),
  /** Random id of the cluster, the same on all members. A node refuses connections from nodes with another cluster id. */
  clusterId: z.string().regex(/^[0-9a-f]{32}$/),
  /**
   * The cluster id in the files of `dataDir`, if it differs from `clusterId` because the data was copied from another
   * cluster. Must be the same on all members.
   */
  dataClusterId: z
    .string()
    .regex(/^[0-9a-f]{32}$/)
    .optional(),
  clusterName: z.string().min(1).max(64),
  listen: z.strictObject({ host: z.string(), port: z.int().min(1).max(65_535) }),
  /** Files for TLS. Required unless the node listens on a loopback address. */
  tls: z.strictObject({ certFile: z.string(), keyFile: z.string(), caFile: z.string() }).optional(),
  /** Names and URLs of all cluster members, including this node. */
  members: z
    .array(z.strictObject({ id: z.string(), url: z.url({ protocol: /^wss?$/ }) }))
    .min(1)
    .max(LIMITS.maxNodes),
  /**
   * Whether the node was added to a running cluster. If so, it starts as a learner, and `members` lists the members at that time.
   */
  joins: z.boolean().optional(),
  /**
   * Further host names under which clients reach this node, such as that of a load balancer; without ports. Requests whose Host
   * header has an unknown name are refused.
   */
  hostNames: z.array(z.string().min(1).max(253)).max(32).optional(),
  /** Lowest level that the node logs; lines below it are omitted. Default: info. */
  logLevel: z.enum(LOG_LEVELS).optional(),
  /** Whether the node serves its metrics (`/metrics`) without an access token. */
  openMetrics: z.boolean().optional(),
  dataDir: z.string(),
  /**
   * Files with the bearer tokens of each role. Their owner alone should have access (mode 0600); if all users can read one, the
   * node does not start.
   */
  tokens: z.strictObject({ client: z.string(), admin: z.string(), peer: z.string() }),
  /** Whether admin requests may inject faults into this node. Only local clusters enable it. Default: off. */
  faults: z
    .strictObject({
      enabled: z.boolean(),
      planFile: z.string().nullable(),
      /**
       * File in which the node records each of its disk operations, so that a power loss can be simulated; outside of `dataDir`.
       */
      operationLog: z.string().optional(),
    })
    .optional(),
  /** Number of log entries after which the node takes a snapshot. The default is in base/limits.ts. */
  snapshotEntries: z.int().min(1).optional(),
  /**
   * Number of key changes that the node keeps in its history, for reads of older revisions and for watches. The default is in
   * base/limits.ts.
   */
  historyChanges: z.int().min(0).max(LIMITS.maxHistoryChanges).optional(),
  /**
   * Maximum memory of all stored keys and values in bytes; beyond, writes are refused. Must be the same on all members. Default:
   * no quota.
   */
  quotaBytes: z.int().min(1).optional(),
  heartbeatMs: z.int().min(LIMITS.minHeartbeatMs).max(LIMITS.maxHeartbeatMs).optional(),
  electionMs: z.int().min(LIMITS.minElectionMs).max(LIMITS.maxElectionMs).optional(),
  /**
   * Whether a leader may serve reads by lease, without asking a majority. Voters then withhold their votes while the lease may
   * last. Must be the same on all members.
   */
  leaseReads: z.boolean().optional(),
});
export type NodeConfig = z.infer<typeof NodeConfig>;

/** Returns the cluster membership with which a new node starts. It applies until the node's log contains another one. */
export function initialMembershipConfiguration({
  id,
  joins = false,
  members,
}: Pick<NodeConfig, 'id' | 'joins' | 'members'>): MembershipConfiguration {
  const ids = members.map((member) => asNodeId(member.id));
  return {
    voters: joins ? ids.filter((member) => member !== id) : ids,
    outgoing: [],
    learners: joins ? [asNodeId(id)] : [],
    addresses: Object.fromEntries(members.map((member) => [member.id, member.url])),
  };
}
