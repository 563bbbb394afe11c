/**
 * Describes Raft events as text. Remembers candidates and leaders, to describe how an election
 * ended.
 */

import type { NodeId, Term } from '../../base/brand.ts';
import {
  formatElectionReason,
  namesNewLeader,
  type StatedReason,
} from '../../base/text/election-reason.ts';
import type { VoteRefusalReason } from '../../protocol/raft/messages.ts';
import type { RaftEvent } from '../../protocol/raft/status.ts';
import type { ClusterEvent } from '../driver.ts';

export type ClusterEventDescription = Pick<ClusterEvent, 'kind' | 'severity' | 'text'>;

interface Candidacy {
  readonly term: Term;
  readonly since: number;
  readonly votes: Set<NodeId>;
}

const REFUSALS: Readonly<Record<VoteRefusalReason, string>> = {
  'older-term': 'it knows a newer term',
  'leader-is-alive': 'leader is alive',
  'lease-may-hold': 'a lease may still hold',
  'already-voted': 'it had already voted',
  repairing: 'it is repairing its log',
  'log-behind': 'its log is newer',
  'storage-stalled': 'its disk is stalled',
};

export class EventFormatter {
  readonly #candidacies = new Map<NodeId, Candidacy>();
  readonly #leaders = new Map<NodeId, Term>();
  readonly #learners = new Set<NodeId>();

  /**
   * Null if another event describes the same better. `voters` is the number of voters, if known.
   */
  describe(
    node: NodeId,
    time: number,
    event: RaftEvent,
    voters: number | null,
    isRemoved = false,
  ): ClusterEventDescription | null {
    switch (event.type) {
      case 'role':
        // A node calls itself a learner whenever it has no vote.
        if (isRemoved && event.role === 'learner') {
          return info('role', 'is no longer a member, and can be stopped');
        }
        return this.#describeRole(node, time, event, voters);
      case 'election':
        return this.#describeElection(node, time, event);
      case 'vote-received':
        return this.#describeVote(node, event);
      case 'vote-cast':
        // A cast vote is not described: the candidate reports the same vote when the reply arrives.
        return null;
      case 'truncated':
        return info('log', truncation(event), 'warn');
      case 'snapshot':
        return info('log', SNAPSHOTS[event.state](event.index, event.peer));
      case 'transfer':
        return info(
          'election',
          TRANSFERS[event.state](event.to),
          event.state === 'aborted' ? 'warn' : 'info',
        );
      case 'repair':
        return REPAIR[event.state];
      default:
        // An event of an unknown type, from a node with a later release, is not described.
        return null;
    }
  }

  /**
   * Forgets the role of `node`, whose process has ended, so that the events of its next process are
   * described correctly.
   */
  forget(node: NodeId): void {
    this.#candidacies.delete(node);
    this.#leaders.delete(node);
    this.#learners.delete(node);
  }

  #describeRole(
    node: NodeId,
    time: number,
    event: RaftEvent & { readonly type: 'role' },
    voters: number | null,
  ): ClusterEventDescription | null {
    const { role, term, leader } = event;
    const ledTerm = this.#leaders.get(node);
    const stepsDown = `steps down ${ledTerm === term ? 'in' : 'as leader of'} term ${ledTerm}${because(event, node)}`;
    const led = this.#leaders.delete(node);
    const learned = this.#learners.delete(node);
    switch (role) {
      case 'leader':
        this.#leaders.set(node, term);
        return info('role', this.#describeWin(node, time, term, voters));
      case 'follower': {
        const kind = event.cause?.kind;
        // The event that names the new leader follows, and says it all.
        if (leader === null && !led && kind === 'rival-won') return null;
        if (leader === null && led) return info('role', stepsDown, 'warn');
        if (leader === null && (kind === 'newer-term' || kind === 'newer-candidate')) {
          return info('role', `enters term ${term}${because(event, node)}`);
        }
        const what =
          leader === null
            ? `has no leader yet in term ${term}`
            : `follows ${leader} in term ${term}`;
        const text =
          leader !== null && namesNewLeader(kind) ? what : `${what}${because(event, node)}`;
        return led ? info('role', `steps down and ${text}`, 'warn') : info('role', text);
      }
      case 'learner':
        this.#learners.add(node);
        if (!learned) return info('role', `is a learner, without a vote, in term ${term}`);
        return leader === null
          ? null
          : info('role', `follows ${leader} in term ${term}, as a learner`);
      case 'pre-candidate':
      case 'candidate':
        return led ? info('role', stepsDown, 'warn') : null;
      default:
        return info(
          'role',
          `is now ${role satisfies never} in term ${term}${because(event, node)}`,
        );
    }
  }

  #describeElection(
    node: NodeId,
    time: number,
    event: RaftEvent & { readonly type: 'election' },
  ): ClusterEventDescription {
    const { term, preVote } = event;
    if (preVote) {
      return info('election', `asks for pre-votes for term ${term}${because(event, node)}`);
    }
    this.#candidacies.set(node, { term, since: time, votes: new Set([node]) });
    return info('election', `starts an election for term ${term}${because(event, node)}`);
  }

  #describeVote(
    node: NodeId,
    event: RaftEvent & { readonly type: 'vote-received' },
  ): ClusterEventDescription {
    const { from, term, preVote, granted, refusal } = event;
    if (granted && !preVote) this.#candidacies.get(node)?.votes.add(from);
    const what = preVote ? `pre-vote for term ${term}` : `vote for term ${term}`;
    if (granted) return info('vote', `${what}: granted by ${from}`);
    return info(
      'vote',
      `${what}: refused by ${from}${refusal === null ? '' : ` (${REFUSALS[refusal]})`}`,
    );
  }

  #describeWin(node: NodeId, time: number, term: Term, voters: number | null): string {
    const candidacy = this.#candidacies.get(node);
    this.#candidacies.delete(node);
    if (candidacy === undefined || candidacy.term !== term) return `leads in term ${term}`;
    // The number of voters comes from the latest status, which during a member change may be older
    // or newer than the election.
    const of =
      voters === null || voters < candidacy.votes.size || voters >= 2 * candidacy.votes.size
        ? ''
        : ` of ${voters}`;
    const votes = `${candidacy.votes.size}${of} ${of === '' && candidacy.votes.size === 1 ? 'vote' : 'votes'}`;
    return `won term ${term} with ${votes} in ${Math.max(0, Math.round(time - candidacy.since))} ms`;
  }
}

const TRANSFERS = {
  started: (to: NodeId) => `starts to transfer leadership to ${to}`,
  sent: (to: NodeId) => `tells ${to} to start an election now`,
  aborted: (to: NodeId) => `could not transfer leadership to ${to}`,
} as const;

const REPAIR = {
  begun: info(
    'log',
    'has damaged log entries: no vote until a leader has restored them; damage starts a new term, which forces an election',
    'warn',
  ),
  done: info('log', 'has restored its log, and votes again'),
} as const;

const SNAPSHOTS = {
  taken: (index: number) => `took a snapshot up to entry ${index}`,
  sending: (index: number, peer: NodeId | null) =>
    `sends ${peer ?? 'a follower'} its snapshot up to entry ${index}`,
  installed: (index: number, peer: NodeId | null) =>
    `installed ${peer ?? 'a leader'}'s snapshot up to entry ${index}`,
} as const;

function truncation({ from, to, leader }: RaftEvent & { readonly type: 'truncated' }): string {
  return from === to
    ? `deletes entry ${from}: it conflicts with the log of leader ${leader}`
    : `deletes entries ${from} to ${to}: they conflict with the log of leader ${leader}`;
}

function because(stated: StatedReason, node: NodeId): string {
  return stated.reason === '' ? '' : ` (${formatElectionReason(stated, node)})`;
}

function info(
  kind: ClusterEventDescription['kind'],
  text: string,
  severity: ClusterEventDescription['severity'] = 'info',
): ClusterEventDescription {
  return { kind, text, severity };
}
