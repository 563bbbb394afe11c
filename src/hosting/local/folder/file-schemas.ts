/**
 * Schemas of the files in a cluster's folder. They are separate so that creating a cluster does not
 * load the schema library.
 */

import { z } from 'zod';
import { ClusterError } from '../../../base/cluster-error.ts';
import { createUrlSchema } from '../../../base/field-schemas.ts';
import { findJsonSyntaxProblem } from '../../../base/json-problem.ts';
import { LIMITS } from '../../../base/limits.ts';
import { lazyValue } from '../../../base/once.ts';
import {
  MAX_ACTIVE_FAULTS,
  MAX_FAULT_COMMAND_LENGTH,
  MAX_LINK_FAULT_UNDO_STEPS,
} from '../../../cluster/faults/active-fault.ts';
import { CLUSTER_FAULT_KINDS } from '../../../cluster/faults/cluster-faults.ts';
import { MAX_LINK_FAULT_RULES, MAX_NODE_FAULT_RULES } from '../../../protocol/fault/plan-limits.ts';
import {
  clientFaultSchema,
  clockFaultSchema,
  diskFaultSchema,
  linkFaultSchema,
} from '../../../protocol/fault/plan-schema.ts';
import { isClusterName } from './home.ts';

/**
 * A node's name, `n1` to `n9999`. Names are never reused, so the number can exceed the number of
 * nodes.
 */
const nodeName = z.string().regex(/^n[1-9]\d{0,3}$/);

export const EtcdApiSettings = z.strictObject({
  port: z.int().min(1).max(65_535).optional(),
  noLogin: z.boolean().optional(),
});

/** `cluster.json`: the members of a local cluster, their addresses and the options of the nodes. */
export const ClusterConfig = z.strictObject({
  name: z.string().refine(isClusterName),
  clusterId: z.string().regex(/^[0-9a-f]{32}$/),
  /**
   * The cluster id in the data files. Default: `clusterId`. It differs in a copy that was given its
   * own id.
   */
  dataId: z
    .string()
    .regex(/^[0-9a-f]{32}$/)
    .optional(),
  /** When the cluster was created, in wall-clock milliseconds since 1970. */
  createdAt: z.int().min(0),
  /** The database program that the cluster's nodes run. Absent: the store of raftkv-tui. */
  engine: z.literal('etcd').optional(),
  nodes: z
    .array(
      z.strictObject({
        id: nodeName,
        url: createUrlSchema('ws', 'http', 'https'),
        port: z.int().min(1).max(65_535),
        peerPort: z.int().min(1).max(65_535).optional(),
        /**
         * True if the member was added to a running cluster: its node joins that cluster instead of
         * forming a new one.
         */
        joins: z.boolean().optional(),
      }),
    )
    .min(1)
    .max(LIMITS.maxNodes),
  options: z.strictObject({
    /**
     * First of the consecutive node ports that the user requested; null: free ports were chosen.
     */
    basePort: z.int().min(1).max(65_535).nullable(),
    heartbeatMs: z.int().min(LIMITS.minHeartbeatMs).max(LIMITS.maxHeartbeatMs).optional(),
    electionMs: z.int().min(LIMITS.minElectionMs).max(LIMITS.maxElectionMs).optional(),
    leaseReads: z.boolean().optional(),
    snapshotEntries: z.int().min(1).optional(),
    historyChanges: z.int().min(0).optional(),
    quotaBytes: z.int().min(1).optional(),
    operationLog: z.boolean().optional(),
    /**
     * Absent unless the nodes serve etcd's API. `ports` has the port of each node once the cluster
     * has started.
     */
    etcdApi: EtcdApiSettings.extend({
      ports: z.record(nodeName, z.int().min(1).max(65_535)).optional(),
    }).optional(),
  }),
});
export type ClusterConfig = z.infer<typeof ClusterConfig>;

/** Schema of `pid.json`, which identifies the process that was last started for a node. */
export const NodeProcessRecord = z.strictObject({
  pid: z.int().min(2),
  /** The start time of the process, as the operating system reports it. */
  started: z.string().min(1).max(128),
  /** Device and inode of its working directory, on systems without /proc. */
  folder: z.string().max(64).optional(),
});
export type NodeProcessRecord = z.infer<typeof NodeProcessRecord>;

export const activeFaultLedgerSchema = lazyValue(() =>
  z.strictObject({
    nextId: z.int().min(1),
    /** Nodes whose logs were corrupted by a fault. */
    rotten: z.array(nodeName).max(LIMITS.maxNodes),
    faults: z
      .array(
        z.strictObject({
          id: z.int().min(1),
          kind: z.enum(CLUSTER_FAULT_KINDS),
          command: z.string().max(MAX_FAULT_COMMAND_LENGTH),
          nodes: z.array(nodeName).max(64),
          links: z.array(linkFaultSchema()).max(MAX_LINK_FAULT_RULES),
          disks: z.array(diskFaultSchema()).max(MAX_NODE_FAULT_RULES),
          clocks: z.array(clockFaultSchema()).max(MAX_NODE_FAULT_RULES),
          clients: z.array(clientFaultSchema()).max(2).optional(),
          since: z.int().min(0),
          until: z.int().min(0).nullable(),
          owner: z.string().max(128),
          replaced: z
            .array(
              z.strictObject({
                command: z.string().max(MAX_FAULT_COMMAND_LENGTH),
                links: z.array(linkFaultSchema()),
                until: z.int().min(0).nullable(),
              }),
            )
            .max(MAX_LINK_FAULT_UNDO_STEPS)
            .optional(),
        }),
      )
      .max(MAX_ACTIVE_FAULTS),
  }),
);

/**
 * For files that the program can do without. Returns null if the text is empty, torn or invalid.
 */
export function parseJsonFileTextOrNull<T>(schema: z.ZodType<T>, text: string): T | null {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}

/** Throws a ClusterError with the file's path, the first problem, and `advice`. */
export function parseJsonFileOrThrow<T>(
  schema: z.ZodType<T>,
  text: string,
  path: string,
  advice: string,
): T {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    const found = findJsonSyntaxProblem(text);
    throw new ClusterError(
      `${path} is ${text === '' ? 'empty' : `not JSON: line ${found?.line}: ${found?.problem}`}. ${advice}`,
    );
  }

  const checked = schema.safeParse(value);
  if (checked.success) return checked.data;

  const issue = checked.error.issues[0];
  throw new ClusterError(
    `${path} is damaged at '${issue?.path.join('.') ?? ''}': ${issue?.message ?? 'unknown'}. ${advice}`,
  );
}
