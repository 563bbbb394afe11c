/** Parses the Raft state on the page `/debug/vars` of an etcd member. Its ids are hexadecimal. */
import { z } from 'zod';

const raftStatusSchema = z.object({
  id: z.string(),
  term: z.number(),
  vote: z.string(),
  commit: z.number(),
  lead: z.string(),
  raftState: z.string(),
  applied: z.number(),
  progress: z
    .record(z.string(), z.object({ match: z.number(), next: z.number(), state: z.string() }))
    .default({}),
  leadtransferee: z.string().default('0'),
});
export type EtcdRaftStatus = z.infer<typeof raftStatusSchema>;

/** Null if the page has no such state. */
export function parseRaftPage(page: string): EtcdRaftStatus | null {
  try {
    return raftStatusSchema.parse(JSON.parse(page)['raft.status']);
  } catch {
    return null;
  }
}
