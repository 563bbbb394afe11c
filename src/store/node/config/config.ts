import { z } from 'zod';
import { asNodeId } from '../../../base/brand.ts';
import { createUrlSchema } from '../../../base/field-schemas.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { MembershipConfiguration } from '../../../protocol/raft/log-entry.ts';
import type { ClusterSettings } from '../../../protocol/status/status.ts';
import { clusterSettingsSchema } from '../../../protocol/status/status-schema.ts';
import { LOG_LEVELS } from '../log/quiet-log.ts';

const ClusterId = z.string().regex(/^[0-9a-f]{32}$/);
const SAME = 'Must be the same on all members.';

/** node.json. `npm run docs` writes the descriptions to docs/reference/node-json.md. */
export const NodeConfig = z.strictObject({
  id: z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9_-]{0,31}$/)
    .describe('The name of this node. It must be among `members`.'),
  clusterId: ClusterId.describe(
    `The random id of the cluster. A node refuses peers with another id. ${SAME}`,
  ),
  dataClusterId: ClusterId.optional().describe(
    `The cluster id in the files of \`dataDir\`, if they were copied from another cluster. ${SAME}`,
  ),
  clusterName: z.string().min(1).max(64).describe('The name that the console and `status` show.'),
  listen: z
    .strictObject({
      host: z.string().describe('The address to bind, such as `127.0.0.1` or `0.0.0.0`.'),
      port: z.int().min(1).max(65_535).describe('The port for peers, clients and health checks.'),
    })
    .describe('Where the node listens.'),
  tls: z
    .strictObject({
      certFile: z.string().describe("The node's certificate (PEM)."),
      keyFile: z.string().describe('Its private key (PEM).'),
      caFile: z
        .string()
        .describe('The authority that signs the certificates of all members (PEM).'),
    })
    .optional()
    .describe('Required unless the node listens on `127.0.0.1`, `::1` or `localhost`.'),
  etcdApi: z
    .strictObject({
      port: z.int().min(1).max(65_535).describe('The port, at the address `listen.host`.'),
      url: createUrlSchema('http', 'https')
        .optional()
        .describe(
          "Where clients reach it, for the list of members. Default: the host of this member's `url`, with `port`.",
        ),
      tls: z
        .strictObject({
          certFile: z.string().describe("The port's certificate (PEM)."),
          keyFile: z.string().describe('Its private key (PEM).'),
          caFile: z
            .string()
            .describe('The authority that signs the certificates of clients (PEM).'),
        })
        .optional()
        .describe('Default: the files of `tls`.'),
      noLogin: z
        .boolean()
        .optional()
        .describe(
          'Whether every program on this machine has full access without a login. Only on loopback. Default: false.',
        ),
    })
    .optional()
    .describe("Serves [etcd's API](../etcd/serve.md) on a second port. Default: off."),
  members: z
    .array(
      z.strictObject({
        id: z.string().describe('The name of a member.'),
        url: createUrlSchema('ws', 'wss').describe(
          'Where peers and clients reach it: `wss://HOST:PORT`, or `ws://` without TLS.',
        ),
      }),
    )
    .min(1)
    .max(LIMITS.maxNodes)
    .describe(
      'The members with which the node first starts, including itself. Change them with `member`.',
    ),
  joins: z
    .boolean()
    .optional()
    .describe(
      'Whether the node was added to a running cluster. It then starts as a learner. Default: false.',
    ),
  hostNames: z
    .array(z.string().min(1).max(253))
    .max(32)
    .optional()
    .describe(
      'Other host names of this node, without ports, such as that of a load balancer. The node refuses unknown names in the Host header.',
    ),
  logLevel: z
    .enum(LOG_LEVELS)
    .optional()
    .describe('The lowest level that the node logs. Default: `"info"`.'),
  openMetrics: z
    .boolean()
    .optional()
    .describe('Whether `/metrics` works without a token. Default: false.'),
  dataDir: z.string().describe('The folder of the log and the snapshots.'),
  tokens: z
    .strictObject({
      client: z.string().describe('Tokens that may read and write keys.'),
      admin: z.string().describe('Tokens that may also administer the cluster.'),
      peer: z.string().describe('Tokens of the members.'),
    })
    .describe(
      'A file for each role, with mode 0600. The node does not start if all users can read one, unless it is on a read-only mount.',
    ),
  faults: z
    .strictObject({
      enabled: z.boolean().describe('Whether an admin may inject faults into this node.'),
      planFile: z
        .string()
        .nullable()
        .describe('The file with the active faults, which the node reads when it starts.'),
      operationLog: z
        .string()
        .optional()
        .describe(
          'A file outside `dataDir` in which the node records its disk operations, for `fault power-loss`.',
        ),
    })
    .optional()
    .describe('Fault injection. Only local clusters enable it. Default: off.'),
  snapshotEntries: z
    .int()
    .min(1)
    .optional()
    .describe(
      `Log entries between two snapshots. Default: ${LIMITS.snapshotEntries}, more for a large store, and fewer if they change many keys, memory is short or heavy writing pauses.`,
    ),
  historyChanges: z
    .int()
    .min(0)
    .max(LIMITS.maxHistoryChanges)
    .optional()
    .describe(
      `Key changes that the node keeps for reads of old revisions and for watches, [up to a size](limits.md#history). Default: ${LIMITS.historyChanges}, or ${LIMITS.etcdHistoryChanges} with \`etcdApi\`.`,
    ),
  quotaBytes: z
    .int()
    .min(1)
    .optional()
    .describe(
      `The size of all keys and values beyond which writes are refused. ${SAME} Default: no quota.`,
    ),
  maxConnections: z
    .int()
    .min(1)
    .optional()
    .describe(
      'The maximum number of client connections, on both ports together. Default: [what open files and memory allow](limits.md#connections-and-watches).',
    ),
  maxWatches: z
    .int()
    .min(1)
    .optional()
    .describe(
      'The maximum number of watches, on both ports together. Default: what the memory allows.',
    ),
  heartbeatMs: z
    .int()
    .min(LIMITS.minHeartbeatMs)
    .max(LIMITS.maxHeartbeatMs)
    .optional()
    .describe(`The interval between a leader's heartbeats. Default: ${LIMITS.heartbeatMs}.`),
  electionMs: z
    .int()
    .min(LIMITS.minElectionMs)
    .max(LIMITS.maxElectionMs)
    .optional()
    .describe(
      `The shortest election timeout; each one is random, up to twice this. Default: ${LIMITS.electionMs}.`,
    ),
  leaseReads: z
    .boolean()
    .optional()
    .describe(
      `Whether a leader may serve reads by lease. Voters then withhold their votes while a lease may last. ${SAME} Default: false.`,
    ),
});
export type NodeConfig = z.infer<typeof NodeConfig>;

export const clusterSettingsOf = (config: NodeConfig): ClusterSettings =>
  clusterSettingsSchema().parse(config, { jitless: true });

/**
 * Returns the cluster membership with which a new node starts. It applies until the node's log
 * contains another one.
 */
export function initialMembership({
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
