import { LIMITS } from '../../../base/limits.ts';
import type { ClientSessionLimits } from '../../../store/kv/session-table.ts';

/**
 * The limits of an aged cluster (aged-load.ts). They are smaller than on a real node, since
 * simulated nodes write and send snapshots all the time.
 */
export const AGED_SESSION_LIMITS: ClientSessionLimits = {
  sessions: 32,
  sessionReplies: LIMITS.sessionReplies,
  sessionReplyUnits: 2_000,
};
