/**
 * The reasons for an election or a role change. An event has its reason twice: as facts in `cause`,
 * and as a sentence in `reason`.
 *
 * The sentences are fixed values of the protocol: consoles of the last release read them, and
 * `--json` keeps them. `formatElectionReason` has the words for the screen, which may change.
 */
import type { NodeId } from '../brand.ts';

/** The sentences of the reasons that name neither a node nor a number. */
export const PLAIN_SENTENCES = {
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

export type PlainKind = keyof typeof PLAIN_SENTENCES;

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

/** A reason that this program infers for an election of etcd, from the state of its former leader. */
type InferredReason =
  | {
      readonly kind: 'former-down' | 'former-unknown' | 'former-cut-off' | 'former-running';
      readonly leader: NodeId;
    }
  | { readonly kind: 'former-slow'; readonly leader: NodeId; readonly syncMs: number };

export type ElectionReason = CoreReason | InferredReason;

export interface StatedReason {
  readonly reason: string;
  /** Absent if the reason has no kind that this program knows. */
  readonly cause?: ElectionReason | undefined;
}

export const stateReason = (cause: ElectionReason): StatedReason => ({
  reason: stringifyElectionReason(cause),
  cause,
});

export function stringifyElectionReason(reason: ElectionReason): string {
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

    case 'former-down':
      return `${reason.leader} does not answer`;
    case 'former-unknown':
      return `the previous leader ${reason.leader} cannot be queried`;
    case 'former-cut-off':
      return `the previous leader ${reason.leader} seems to be cut off`;
    case 'former-running':
      return `the previous leader ${reason.leader} still runs, so its messages were lost or late, or it transferred leadership`;
    case 'former-slow':
      return `${reason.leader} led, and its disk takes ${reason.syncMs} ms for a sync`;

    default:
      return PLAIN_SENTENCES[reason.kind];
  }
}

export const namesNewLeader = (kind: ElectionReason['kind'] | undefined): boolean =>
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
export function formatElectionReason(stated: StatedReason, node: string | null): string {
  const { reason: sentence, cause: reason } = stated;
  if (reason === undefined) return sentence;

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

    // An inferred cause may have ended by the time that it is explained.
    case 'former-down':
      return `${reason.leader} did not answer`;
    case 'former-unknown':
      return `the previous leader ${reason.leader} could not be queried`;
    case 'former-cut-off':
      return `the previous leader ${reason.leader} seemed to be cut off`;
    case 'former-running':
      return `the previous leader ${reason.leader} was still running, so its messages were lost or late, or it transferred leadership`;
    case 'former-slow':
      return `${reason.leader} led, and its disk took ${reason.syncMs} ms for a sync`;

    default:
      return PLAIN_WORDINGS[reason.kind] ?? sentence;
  }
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
  readonly raft?: { readonly type: string; readonly cause?: ElectionReason | undefined };
}): LeaderLoss | null {
  const reason = raft?.cause;
  if (node === null || reason === undefined) return null;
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
