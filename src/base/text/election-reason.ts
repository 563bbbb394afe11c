/**
 * The reasons for an election or a role change. The Raft core names them by type, and reports them
 * as sentences.
 *
 * The sentences are fixed values of the protocol: nodes of all releases report them, and recordings
 * and `--json` keep them. `stringifyElectionReason` writes them, and `parseElectionReason` reads
 * those that arrive from nodes and recordings. `formatElectionReason` has the words for the screen,
 * which may change.
 */
import type { NodeId } from '../brand.ts';

/** The sentences of the reasons that name neither a node nor a number. */
const PLAIN_SENTENCES = {
  requested: 'asked to',
  'only-voter': 'alone in the cluster',
  'no-leader': 'no leader in sight',
  'pre-vote-timeout': 'too few answered the pre-vote',
  'vote-timeout': 'nobody won the election',
  'entries-missing': 'the log misses entries',
  'disk-stalled': 'the disk is stuck',
  'disk-full': 'its disk has no room for the entries that it needs to lead',
  'majority-full': 'the disks of a majority are full',
  'bound-by-lease': 'a lease may rest on its vote',
  'rival-members': 'members that count other voters may elect another leader',
  'larger-cluster': 'another node counts this one as a member of a larger cluster',
  halted: 'it has stopped serving',
  diverged: 'its state differs from the majority',
} as const;

type PlainKind = keyof typeof PLAIN_SENTENCES;

/** Why a node with an empty disk does not take part in the cluster yet. */
export type EmptyDiskReason =
  | {
      readonly kind: 'awaits-addition' | 'awaits-leader' | 'not-a-member' | 'asks-again';
      readonly node: NodeId;
    }
  | {
      readonly kind: 'awaits-answers' | 'awaits-repair';
      readonly node: NodeId;
      readonly peers: readonly NodeId[];
    }
  | {
      readonly kind: 'majority-empty';
      readonly empty: readonly NodeId[];
      readonly memberCount: number;
    };

/** A reason that the Raft core can give. */
export type CoreReason =
  | { readonly kind: PlainKind }
  | {
      readonly kind: 'connection-closed' | 'leader-gone' | 'transfer' | 'rival-won';
      readonly leader: NodeId;
    }
  | { readonly kind: 'leader-heard'; readonly leader: NodeId; readonly term: number }
  | { readonly kind: 'leader-silent'; readonly leader: NodeId; readonly silenceMs: number }
  | { readonly kind: 'majority-silent' | 'disk-silent'; readonly silenceMs: number }
  | {
      readonly kind: 'newer-term' | 'newer-candidate';
      readonly peer: NodeId;
      readonly term: number;
    }
  | { readonly kind: 'pre-vote-won' | 'elected' | 'refused'; readonly voters: readonly NodeId[] }
  | { readonly kind: 'removed'; readonly node: NodeId }
  | EmptyDiskReason;

/** A sentence is `unknown` if it comes from another release, or is about etcd. */
export type ElectionReason = CoreReason | { readonly kind: 'unknown' };

export function stringifyElectionReason(reason: CoreReason): string {
  switch (reason.kind) {
    case 'connection-closed':
      return `the connection to ${reason.leader} closed`;
    case 'leader-gone':
      return `${reason.leader} seems to be gone`;
    case 'transfer':
      return `${reason.leader} hands over`;
    case 'rival-won':
      return `${reason.leader} leads`;
    case 'leader-heard':
      return `${reason.leader} leads term ${reason.term}`;
    case 'leader-silent':
      return `no word from ${reason.leader} for ${reason.silenceMs} ms`;
    case 'majority-silent':
      return `no majority heard for ${reason.silenceMs} ms`;
    case 'disk-silent':
      return `the disk has not answered for ${reason.silenceMs} ms`;
    case 'newer-term':
      return `${reason.peer} is in term ${reason.term}`;
    case 'newer-candidate':
      return `${reason.peer} campaigns in term ${reason.term}`;
    case 'pre-vote-won':
      return `encouraged by ${reason.voters.join(', ')}`;
    case 'elected':
      return `elected by ${reason.voters.join(', ')}`;
    case 'refused':
      return `refused by ${reason.voters.join(', ')}`;
    case 'removed':
      return `${reason.node} is no member any more`;

    case 'awaits-addition':
      return `${reason.node} waits until it is added to the cluster`;
    case 'awaits-leader':
      return `${reason.node} waits for a leader`;
    case 'not-a-member':
      return `${reason.node} is not a member of the cluster`;
    case 'asks-again':
      return `${reason.node} has an empty disk and is asking the other nodes again`;
    case 'awaits-answers':
      return `${reason.node} has an empty disk and waits for ${reason.peers.join(', ')} to answer`;
    case 'awaits-repair':
      return `${reason.node} has an empty disk and waits until a leader has repaired the log of ${reason.peers.join(', ')}`;
    case 'majority-empty':
      return (
        `${reason.empty.length} of ${reason.memberCount} disks are empty (${reason.empty.join(', ')}): ` +
        'they may have held the only copies of acknowledged writes. ' +
        'Continue from the remaining data with raftkv-tui recover, or restore a backup; doctor shows the steps'
      );

    default:
      return PLAIN_SENTENCES[reason.kind];
  }
}

const toNode = (name: string): NodeId => name as NodeId;
const toNodes = (names: string): readonly NodeId[] => names.split(', ').map(toNode);

const PATTERNS: readonly (readonly [RegExp, (first: string, second: string) => ElectionReason])[] =
  [
    [
      /^the connection to (\S+) closed$/,
      (leader) => ({ kind: 'connection-closed', leader: toNode(leader) }),
    ],
    [/^(\S+) seems to be gone$/, (leader) => ({ kind: 'leader-gone', leader: toNode(leader) })],
    [/^(\S+) hands over$/, (leader) => ({ kind: 'transfer', leader: toNode(leader) })],
    [/^(\S+) leads$/, (leader) => ({ kind: 'rival-won', leader: toNode(leader) })],
    [
      /^(\S+) leads term (\d+)$/,
      (leader, term) => ({ kind: 'leader-heard', leader: toNode(leader), term: Number(term) }),
    ],
    [
      /^no word from (\S+) for (\d+) ms$/,
      (leader, ms) => ({ kind: 'leader-silent', leader: toNode(leader), silenceMs: Number(ms) }),
    ],
    [
      /^no majority heard for ([\d.]+) ms$/,
      (ms) => ({ kind: 'majority-silent', silenceMs: Number(ms) }),
    ],
    [
      /^the disk has not answered for ([\d.]+) ms$/,
      (ms) => ({ kind: 'disk-silent', silenceMs: Number(ms) }),
    ],
    [
      /^(\S+) is in term (\d+)$/,
      (peer, term) => ({ kind: 'newer-term', peer: toNode(peer), term: Number(term) }),
    ],
    [
      /^(\S+) campaigns in term (\d+)$/,
      (peer, term) => ({ kind: 'newer-candidate', peer: toNode(peer), term: Number(term) }),
    ],
    [/^encouraged by (.+)$/, (voters) => ({ kind: 'pre-vote-won', voters: toNodes(voters) })],
    [/^elected by (.+)$/, (voters) => ({ kind: 'elected', voters: toNodes(voters) })],
    [/^refused by (.+)$/, (voters) => ({ kind: 'refused', voters: toNodes(voters) })],
    [/^(\S+) is no member any more$/, (node) => ({ kind: 'removed', node: toNode(node) })],
    [
      /^(\S+) waits until it is added to the cluster$/,
      (node) => ({ kind: 'awaits-addition', node: toNode(node) }),
    ],
    [/^(\S+) waits for a leader$/, (node) => ({ kind: 'awaits-leader', node: toNode(node) })],
    [
      /^(\S+) is not a member of the cluster$/,
      (node) => ({ kind: 'not-a-member', node: toNode(node) }),
    ],
    [
      /^(\S+) has an empty disk and is asking the other nodes again$/,
      (node) => ({ kind: 'asks-again', node: toNode(node) }),
    ],
    [
      /^(\S+) has an empty disk and waits for (.+) to answer$/,
      (node, peers) => ({ kind: 'awaits-answers', node: toNode(node), peers: toNodes(peers) }),
    ],
    [
      /^(\S+) has an empty disk and waits until a leader has repaired the log of (.+)$/,
      (node, peers) => ({ kind: 'awaits-repair', node: toNode(node), peers: toNodes(peers) }),
    ],
    [
      // The advice at the end of this sentence differs between releases.
      /^\d+ of (\d+) disks are empty \(([^)]+)\)/,
      (count, empty) => ({
        kind: 'majority-empty',
        empty: toNodes(empty),
        memberCount: Number(count),
      }),
    ],
  ];

const PLAIN_KINDS: ReadonlyMap<string, PlainKind> = new Map(
  Object.entries(PLAIN_SENTENCES).map(([kind, sentence]) => [sentence, kind as PlainKind]),
);

export function parseElectionReason(sentence: string): ElectionReason {
  const kind = PLAIN_KINDS.get(sentence);
  if (kind !== undefined) return { kind };
  for (const [pattern, create] of PATTERNS) {
    const match = pattern.exec(sentence);
    if (match !== null) return create(match[1] ?? '', match[2] ?? '');
  }
  return { kind: 'unknown' };
}

export const namesNewLeader = (kind: ElectionReason['kind']): boolean =>
  kind === 'rival-won' || kind === 'leader-heard';

const PLAIN_WORDINGS: Readonly<Partial<Record<ElectionReason['kind'], string>>> = {
  requested: 'prompted by start or elect',
  'no-leader': 'no heartbeat from a leader',
  'pre-vote-timeout': 'not enough pre-votes',
  'vote-timeout': 'no candidate won',
  'entries-missing': 'its log is missing entries',
  'disk-stalled': 'its disk does not respond',
  'bound-by-lease': 'a lease may rely on its vote',
};

/**
 * Returns the screen's words for a reason that `node` reported. A sentence that has no other
 * wording is shown as it is.
 */
export function formatElectionReason(sentence: string, node: string | null): string {
  const reason = parseElectionReason(sentence);
  switch (reason.kind) {
    case 'leader-gone':
      // A leader that has stepped down still counts itself as the last leader.
      return reason.leader === node
        ? 'it stepped down as leader'
        : `connection to leader ${reason.leader} lost`;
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

/**
 * The causes that this program infers for an election of etcd. They may have ended by the time that
 * they are explained.
 */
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

/**
 * Which leader a node has lost according to one of its events; null if the event reports no such
 * loss.
 */
export function findLeaderLoss({
  node,
  raft,
}: {
  readonly node: NodeId | null;
  readonly raft?: object;
}): LeaderLoss | null {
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
