/**
 * The Raft core gives the reason of an election or a role change as a sentence. Those sentences are fixed values of the protocol:
 * nodes of all releases report them, and recordings and `--json` keep them. Only this file reads them. Other code uses their types.
 */
import type { NodeId } from '../brand.ts';

/** The reasons that name neither a node nor a number. */
const PLAIN_REASONS = {
  'asked to': 'requested',
  'alone in the cluster': 'only-voter',
  'no leader in sight': 'no-leader',
  'too few answered the pre-vote': 'pre-vote-timeout',
  'nobody won the election': 'vote-timeout',
  'the log misses entries': 'entries-missing',
  'the disk is stuck': 'disk-stalled',
  'its disk has no room for the entries that it needs to lead': 'disk-full',
  'the disks of a majority are full': 'majority-full',
  'a lease may rest on its vote': 'bound-by-lease',
  'members that count other voters may elect another leader': 'rival-members',
  'another node counts this one as a member of a larger cluster': 'rival-members',
  'it has stopped serving': 'halted',
  'its state differs from the majority': 'diverged',
} as const;

type PlainKind = (typeof PLAIN_REASONS)[keyof typeof PLAIN_REASONS];

export type ElectionReason =
  | { readonly kind: PlainKind | 'removed' | 'empty-disk' }
  | { readonly kind: 'connection-closed' | 'leader-gone' | 'transfer' | 'rival-won' | 'leader-heard'; readonly leader: NodeId }
  | { readonly kind: 'leader-silent'; readonly leader: NodeId; readonly silenceMs: number }
  | { readonly kind: 'majority-silent' | 'disk-silent'; readonly silenceMs: number }
  | { readonly kind: 'newer-term' | 'newer-candidate'; readonly peer: NodeId; readonly term: number }
  | { readonly kind: 'pre-vote-won' | 'elected' | 'refused'; readonly voters: readonly NodeId[] }
  /** A sentence of a later release, or about etcd. */
  | { readonly kind: 'unknown' };

const toNode = (name: string): NodeId => name as NodeId;
const toNodes = (names: string): readonly NodeId[] => names.split(', ').map(toNode);

const PATTERNS: readonly (readonly [RegExp, (first: string, second: string) => ElectionReason])[] = [
  [/^the connection to (\S+) closed$/, (leader) => ({ kind: 'connection-closed', leader: toNode(leader) })],
  [/^(\S+) seems to be gone$/, (leader) => ({ kind: 'leader-gone', leader: toNode(leader) })],
  [/^(\S+) hands over$/, (leader) => ({ kind: 'transfer', leader: toNode(leader) })],
  [/^(\S+) leads$/, (leader) => ({ kind: 'rival-won', leader: toNode(leader) })],
  [/^(\S+) leads term \d+$/, (leader) => ({ kind: 'leader-heard', leader: toNode(leader) })],
  [
    /^no word from (\S+) for (\d+) ms$/,
    (leader, ms) => ({ kind: 'leader-silent', leader: toNode(leader), silenceMs: Number(ms) }),
  ],
  [/^no majority heard for ([\d.]+) ms$/, (ms) => ({ kind: 'majority-silent', silenceMs: Number(ms) })],
  [/^the disk has not answered for ([\d.]+) ms$/, (ms) => ({ kind: 'disk-silent', silenceMs: Number(ms) })],
  [/^(\S+) is in term (\d+)$/, (peer, term) => ({ kind: 'newer-term', peer: toNode(peer), term: Number(term) })],
  [/^(\S+) campaigns in term (\d+)$/, (peer, term) => ({ kind: 'newer-candidate', peer: toNode(peer), term: Number(term) })],
  [/^encouraged by (.+)$/, (voters) => ({ kind: 'pre-vote-won', voters: toNodes(voters) })],
  [/^elected by (.+)$/, (voters) => ({ kind: 'elected', voters: toNodes(voters) })],
  [/^refused by (.+)$/, (voters) => ({ kind: 'refused', voters: toNodes(voters) })],
  [/^\S+ is no member any more$/, () => ({ kind: 'removed' })],
  [/^\S+ (?:has an empty disk|waits until it is added|waits for a leader|is not a member)/, () => ({ kind: 'empty-disk' })],
  [/^\d+ of \d+ disks are empty/, () => ({ kind: 'empty-disk' })],
];

const PLAIN_KINDS: ReadonlyMap<string, PlainKind> = new Map(Object.entries(PLAIN_REASONS));

export function parseElectionReason(sentence: string): ElectionReason {
  const kind = PLAIN_KINDS.get(sentence);
  if (kind !== undefined) return { kind };
  for (const [pattern, create] of PATTERNS) {
    const match = pattern.exec(sentence);
    if (match !== null) return create(match[1] ?? '', match[2] ?? '');
  }
  return { kind: 'unknown' };
}

export const namesNewLeader = (kind: ElectionReason['kind']): boolean => kind === 'rival-won' || kind === 'leader-heard';

const PLAIN_WORDINGS: Readonly<Partial<Record<ElectionReason['kind'], string>>> = {
  requested: 'prompted by start or elect',
  'no-leader': 'no heartbeat from a leader',
  'pre-vote-timeout': 'not enough pre-votes',
  'vote-timeout': 'no candidate won',
  'entries-missing': 'its log is missing entries',
  'disk-stalled': 'its disk does not respond',
  'bound-by-lease': 'a lease may rely on its vote',
};

/** Returns the screen's words for a reason that `node` reported. A sentence that has no other wording is shown as it is. */
export function formatElectionReason(sentence: string, node: string | null): string {
  const reason = parseElectionReason(sentence);
  switch (reason.kind) {
    case 'leader-gone':
      // A leader that has stepped down still counts itself as the last leader.
      return reason.leader === node ? 'it stepped down as leader' : `connection to leader ${reason.leader} lost`;
    case 'leader-silent':
      return `no heartbeat from ${reason.leader} for ${reason.silenceMs} ms`;
    case 'majority-silent':
      return `no majority connected for ${reason.silenceMs} ms`;
    case 'transfer':
      return `${reason.leader} transfers leadership`;
    case 'pre-vote-won':
      return `pre-votes: ${reason.voters.join(', ')}`;
    case 'newer-term':
      return `it learned of term ${reason.term} from ${reason.peer}`;
    case 'newer-candidate':
      return `${reason.peer} asks for votes in term ${reason.term}`;
    case 'unknown':
      return toPastTense(sentence);
    default:
      return PLAIN_WORDINGS[reason.kind] ?? sentence;
  }
}

/** The causes that this program infers for an election of etcd. They may have ended by the time that they are explained. */
const ETCD_CAUSES: readonly (readonly [RegExp, string])[] = [
  [/^(.+) does not answer$/, '$1 did not answer'],
  [/^(.+) cannot be queried$/, '$1 could not be queried'],
  [/^(.+) seems to be cut off$/, '$1 seemed to be cut off'],
  [/^(.+) led, and its disk takes (.+)$/, '$1 led, and its disk took $2'],
  [/^(.+) still runs, so (.+)$/, '$1 was still running, so $2'],
];

function toPastTense(sentence: string): string {
  const cause = ETCD_CAUSES.find(([pattern]) => pattern.test(sentence));
  return cause === undefined ? sentence : sentence.replace(...cause);
}

export interface LeaderLoss {
  readonly leader: NodeId;
  /** How long the node waited before it noticed the loss. */
  readonly silenceMs: number;
}

/** Which leader a node has lost according to one of its events; null if the event reports no such loss. */
export function findLeaderLoss({ node, raft }: { readonly node: NodeId | null; readonly raft?: object }): LeaderLoss | null {
  if (node === null || raft === undefined || !('reason' in raft)) return null;
  const reason = parseElectionReason(String(raft.reason));
  switch (reason.kind) {
    case 'connection-closed':
    case 'leader-gone':
    case 'transfer':
      return { leader: reason.leader, silenceMs: 0 };
    case 'leader-silent':
      return { leader: reason.leader, silenceMs: reason.silenceMs };
    case 'majority-silent':
      return { leader: node, silenceMs: reason.silenceMs };
    default:
      return null;
  }
}
