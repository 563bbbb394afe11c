/**
 * What a step of an election states, as data. Its sentence is written from the claim alone, so a
 * test can compare all that the user reads with the true state of a simulated cluster.
 */

import type { NodeId } from '../base/brand.ts';
import type { StatedReason } from '../base/text/election-reason.ts';
import type { ProcessReturn, ProcessStop } from '../cluster/driver.ts';
import type { VoteRefusalReason } from '../protocol/raft/messages.ts';
import type { Leadership } from './elections.ts';

/** The votes or pre-votes that have reached a candidate. More may have been cast. */
export interface Tally {
  readonly candidate: NodeId;
  readonly term: number;
  /** The candidate itself is not listed. */
  readonly supporters: readonly NodeId[];
}

/** A candidate also has its own vote. */
export const countVotes = ({ supporters }: Tally): number => supporters.length + 1;

/** A voter's answer to a candidate. */
interface Answer {
  readonly voter: NodeId;
  readonly candidate: NodeId;
  readonly term: number;
}

export type PreVoteCause =
  | { readonly kind: 'new-cluster' | 'requested' | 'no-leader' | 'random-delay' }
  | { readonly kind: 'silence'; readonly leader: NodeId; readonly silenceMs: number };

export type DefeatCause =
  | {
      readonly kind: 'refused';
      readonly voters: readonly NodeId[];
      /** Each voter has refused by one of these. Empty unless all of their reasons are known. */
      readonly rules: readonly VoteRefusalReason[];
    }
  | { readonly kind: 'rival-won'; readonly winner: NodeId }
  | { readonly kind: 'timeout' }
  | { readonly kind: 'other'; readonly reason: StatedReason };

interface ClaimFields {
  fault: { command: string; former: Leadership | null };
  /** The commands are those that injected the faults. */
  heal: { commands: readonly string[] };
  transfer: { leader: NodeId; successor: NodeId };
  'leader-stop': { leader: NodeId; how: ProcessStop };
  stop: { node: NodeId; how: ProcessStop };
  return: { node: NodeId; how: ProcessReturn };
  'connection-closed': { nodes: readonly NodeId[] };
  'step-down': { leader: NodeId; reason: StatedReason };
  'pre-vote-request': { candidate: NodeId; cause: PreVoteCause };
  'pre-vote': Answer;
  'failed-pre-vote': Tally;
  /** The supporters are those of the pre-vote. */
  candidacy: Tally;
  /** The tally includes this vote. A vote can still arrive after its voter has stopped. */
  vote: Answer & Tally & { hasVoterStopped: boolean };
  /** `votedFor` is null if the vote of the refusing node is unknown. */
  refusal: Answer & { isPreVote: boolean; rule: VoteRefusalReason | null; votedFor: NodeId | null };
  /** `isSplit` is set only if it is certain that no candidate can have a majority. */
  'failed-term': {
    term: number;
    tallies: readonly Tally[];
    isSplit: boolean;
    nextCandidate: NodeId;
  };
  /** The terms between the first and the last one that failed. */
  'more-failed-terms': { firstTerm: number; lastTerm: number };
  'no-majority': { candidates: readonly NodeId[] };
  /** The attempts end, because their nodes follow the former leader again. */
  rejoin: Leadership & { followers: readonly NodeId[] };
  /** A node gives up its pre-vote, because another node has started that term. */
  withdrawal: { candidate: NodeId; term: number };
  defeat: Tally & { cause: DefeatCause };
  victory: Tally;
  followers: Leadership & { followers: readonly NodeId[]; hasRival: boolean };
  /** A majority has stored the first entry of this term. */
  commit: Leadership;
}

export type ClaimKind = keyof ClaimFields;

/** `Claim` is the union of all claims, and `Claim<'vote'>` is one of them. */
export type Claim<Kind extends ClaimKind = ClaimKind> = {
  [Each in Kind]: Readonly<{ kind: Each } & ClaimFields[Each]>;
}[Kind];
