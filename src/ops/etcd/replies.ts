/**
 * Schemas for the replies of etcd's gateway. The gateway omits fields that are zero, false or empty, so all fields have defaults.
 */
import { z } from 'zod';

/** Schema of a 64-bit number, which etcd's gateway sends as text. */
const int64 = z
  .union([z.string().regex(/^-?\d{1,20}$/), z.number()])
  .optional()
  .transform((value) => Number(value ?? 0));
/** Schema of the id of an etcd cluster, member or lease. It is kept as text, since a JavaScript number cannot hold 64 bits. */
const identity = z
  .union([z.string().regex(/^-?\d{1,20}$/), z.number()])
  .optional()
  .transform((value) => String(value ?? 0));
const text = z.string().default('');
const flag = z.boolean().default(false);

const header = z
  .object({ cluster_id: identity, member_id: identity, revision: int64, raft_term: int64 })
  .default({ cluster_id: '0', member_id: '0', revision: 0, raft_term: 0 });

const keyValue = z.object({
  key: text,
  value: text,
  create_revision: int64,
  mod_revision: int64,
  version: int64,
  lease: identity,
});
export type EtcdKeyValue = z.infer<typeof keyValue>;

const rangeReply = z.object({ header, kvs: z.array(keyValue).default([]), more: flag, count: int64 });
export type EtcdRangeReply = z.infer<typeof rangeReply>;

const watchReply = z.object({
  header,
  watch_id: identity,
  created: flag,
  canceled: flag,
  compact_revision: int64,
  cancel_reason: text,
  events: z.array(z.object({ type: z.string().default('PUT'), kv: keyValue, prev_kv: keyValue.optional() })).default([]),
});
export type EtcdWatchReply = z.infer<typeof watchReply>;

const member = z.object({
  ID: identity,
  name: text,
  peerURLs: z.array(z.string()).default([]),
  clientURLs: z.array(z.string()).default([]),
  isLearner: flag,
});
export type EtcdMemberListEntry = z.infer<typeof member>;

const statusReply = z.object({
  header,
  version: text,
  dbSize: int64,
  dbSizeInUse: int64,
  dbSizeQuota: int64,
  leader: identity,
  raftIndex: int64,
  raftTerm: int64,
  raftAppliedIndex: int64,
  isLearner: flag,
  errors: z.array(z.string()).default([]),
});
export type EtcdStatusReply = z.infer<typeof statusReply>;

const progress = z.object({ match: z.number(), next: z.number(), state: z.string() });

/** Schema of the entry `raft.status` on etcd's page /debug/vars. Its ids are hexadecimal. */
const raftView = z.object({
  id: z.string(),
  term: z.number(),
  vote: z.string(),
  commit: z.number(),
  lead: z.string(),
  raftState: z.string(),
  applied: z.number(),
  progress: z.record(z.string(), progress).default({}),
  leadtransferee: z.string().default('0'),
});
export type EtcdDebugRaftStatus = z.infer<typeof raftView>;

const SCHEMAS = {
  header: z.object({ header }),
  range: rangeReply,
  delete: z.object({ header, deleted: int64 }),
  transaction: z.object({
    header,
    succeeded: flag,
    responses: z.array(z.object({ response_range: rangeReply.optional() })).default([]),
  }),
  watch: watchReply,
  members: z.object({ header, members: z.array(member).default([]) }),
  addedMember: z.object({ member }),
  status: statusReply,
  variables: z.object({ 'raft.status': raftView }),
  alarms: z.object({ alarms: z.array(z.object({ memberID: identity, alarm: text })).default([]) }),
  login: z.object({ token: z.string() }),
  leases: z.object({ leases: z.array(z.object({ ID: identity })).default([]) }),
  lease: z.object({ TTL: int64, grantedTTL: int64, keys: z.array(z.string()).default([]) }),
  failure: z.object({ error: z.string().optional(), message: z.string().optional(), code: z.number().optional() }),
} as const;

export type EtcdReplyName = keyof typeof SCHEMAS;
export type EtcdReply<Name extends EtcdReplyName> = z.infer<(typeof SCHEMAS)[Name]>;

/** Validates a reply of etcd's gateway. Throws a ZodError if it does not match the schema. */
export function parseEtcdReply<Name extends EtcdReplyName>(name: Name, reply: unknown): EtcdReply<Name> {
  return SCHEMAS[name].parse(reply) as EtcdReply<Name>;
}
