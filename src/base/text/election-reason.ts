import type { NodeId } from '../brand.ts';

/**
 * The screen's words for the reasons of elections and role changes. The keys are fixed values of the protocol: nodes of all
 * releases report them, and recordings and `--json` keep them. `*` is a node, a list of nodes or a number.
 */
export const ELECTION_REASONS: Readonly<Record<string, string>> = {
  'asked to': 'prompted by start or elect',
  'no leader in sight': 'no heartbeat from a leader',
  '* seems to be gone': 'connection to leader $1 lost',
  'no word from * for * ms': 'no heartbeat from $1 for $2 ms',
  'encouraged by *': 'pre-votes: $1',
  'too few answered the pre-vote': 'not enough pre-votes',
  'nobody won the election': 'no candidate won',
  '* hands over': '$1 transfers leadership',
  '* is in term *': 'it learned of term $2 from $1',
  '* campaigns in term *': '$1 asks for votes in term $2',
  'the log misses entries': 'its log is missing entries',
  'the disk is stuck': 'its disk does not respond',
  'a lease may rest on its vote': 'a lease may rely on its vote',
  'no majority heard for * ms': 'no majority connected for $1 ms',
};

/** The causes that this program infers for an election of etcd. They may have ended by the time that they are explained. */
const ETCD_CAUSES: Readonly<Record<string, string>> = {
  '* does not answer': '$1 did not answer',
  '* cannot be queried': '$1 could not be queried',
  '* seems to be cut off': '$1 seemed to be cut off',
  '* led, and its disk takes *': '$1 led, and its disk took $2',
  '* still runs, so *': '$1 was still running, so $2',
};

const WORDINGS = Object.entries({ ...ELECTION_REASONS, ...ETCD_CAUSES });

/** Returns the words for a reason that `node` reported. */
export function formatElectionReason(reason: string, node: string | null): string {
  // A leader that has stepped down still counts itself as the last leader.
  if (reason === `${node} seems to be gone`) return 'it stepped down as leader';
  for (const [reported, shown] of WORDINGS) {
    const pattern = new RegExp(`^${reported.replaceAll('*', '(.+)')}$`);
    if (pattern.test(reason)) return reason.replace(pattern, shown);
  }
  return reason;
}

/** Which leader `node` has lost according to a reason that it reported, and for how long that leader was silent. */
export function parseLeaderLoss(reason: string, node: NodeId): { readonly leader: NodeId; readonly silenceMs: number } | null {
  const named = /^(?:the connection to (\S+) closed$|(\S+) (?:seems to be gone|hands over)$|no word from (\S+) )/.exec(reason);
  const leader = reason.startsWith('no majority heard') ? node : (named?.[1] ?? named?.[2] ?? named?.[3]);
  return leader === undefined ? null : { leader: leader as NodeId, silenceMs: Number(/ for (\d+) ms$/.exec(reason)?.[1] ?? 0) };
}

/** `parseLeaderLoss` for any event of a cluster. */
export function findLeaderLoss(event: {
  readonly node: NodeId | null;
  readonly raft?: object;
}): ReturnType<typeof parseLeaderLoss> {
  const { node, raft } = event;
  return node !== null && raft !== undefined && 'reason' in raft ? parseLeaderLoss(String(raft.reason), node) : null;
}
