/** The part of the loader `add-facts.ts` that finds the cause of an election in its sentence. */

import { asNodeId, type NodeId } from '../../base/brand.ts';
import { defined } from '../../base/defined.ts';
import {
  type ElectionReason,
  PLAIN_SENTENCES,
  type PlainKind,
  type StatedReason,
} from '../../base/text/election-reason.ts';
import type { RaftEvent } from '../../protocol/raft/status.ts';

export const addRaftEventFacts = (event: RaftEvent): RaftEvent =>
  'reason' in event ? addReasonFacts(event) : event;

export function addReasonFacts<Stated extends StatedReason>(stated: Stated): Stated {
  if (stated.cause !== undefined) return stated;
  return { ...stated, ...defined({ cause: parseElectionReason(stated.reason) }) };
}

const toNodes = (names: string): readonly NodeId[] => names.split(', ').map(asNodeId);

const REASONS: readonly (readonly [RegExp, (first: string, second: string) => ElectionReason])[] = [
  [
    /^the connection to (\S+) closed$/,
    (leader) => ({ kind: 'connection-closed', leader: asNodeId(leader) }),
  ],
  [/^(\S+) seems to be gone$/, (leader) => ({ kind: 'leader-gone', leader: asNodeId(leader) })],
  [/^(\S+) hands over$/, (leader) => ({ kind: 'transfer', leader: asNodeId(leader) })],
  [/^(\S+) leads$/, (leader) => ({ kind: 'rival-won', leader: asNodeId(leader) })],
  [
    /^(\S+) leads term (\d+)$/,
    (leader, term) => ({ kind: 'leader-heard', leader: asNodeId(leader), term: Number(term) }),
  ],
  [
    /^no word from (\S+) for (\d+) ms$/,
    (leader, ms) => ({ kind: 'leader-silent', leader: asNodeId(leader), silenceMs: Number(ms) }),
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
    (peer, term) => ({ kind: 'newer-term', peer: asNodeId(peer), term: Number(term) }),
  ],
  [
    /^(\S+) campaigns in term (\d+)$/,
    (peer, term) => ({ kind: 'newer-candidate', peer: asNodeId(peer), term: Number(term) }),
  ],
  [/^encouraged by (.+)$/, (voters) => ({ kind: 'pre-vote-won', voters: toNodes(voters) })],
  [/^elected by (.+)$/, (voters) => ({ kind: 'elected', voters: toNodes(voters) })],
  [/^refused by (.+)$/, (voters) => ({ kind: 'refused', voters: toNodes(voters) })],
  [/^(\S+) is no member any more$/, (node) => ({ kind: 'removed', node: asNodeId(node) })],
  [
    /^(\S+) waits until it is added to the cluster$/,
    (node) => ({ kind: 'awaits-addition', node: asNodeId(node) }),
  ],
  [/^(\S+) waits for a leader$/, (node) => ({ kind: 'awaits-leader', node: asNodeId(node) })],
  [
    /^(\S+) is not a member of the cluster$/,
    (node) => ({ kind: 'not-a-member', node: asNodeId(node) }),
  ],
  [
    /^(\S+) has an empty disk and is asking the other nodes again$/,
    (node) => ({ kind: 'asks-again', node: asNodeId(node) }),
  ],
  [
    /^(\S+) has an empty disk and waits for (.+) to answer$/,
    (node, peers) => ({ kind: 'awaits-answers', node: asNodeId(node), peers: toNodes(peers) }),
  ],
  [
    /^(\S+) has an empty disk and waits until a leader has repaired the log of (.+)$/,
    (node, peers) => ({ kind: 'awaits-repair', node: asNodeId(node), peers: toNodes(peers) }),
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
  [/^(\S+) does not answer$/, (leader) => ({ kind: 'former-down', leader: asNodeId(leader) })],
  [/(\S+) cannot be queried$/, (leader) => ({ kind: 'former-unknown', leader: asNodeId(leader) })],
  [
    /(\S+) seems to be cut off$/,
    (leader) => ({ kind: 'former-cut-off', leader: asNodeId(leader) }),
  ],
  [/(\S+) still runs, so /, (leader) => ({ kind: 'former-running', leader: asNodeId(leader) })],
  [
    /^(\S+) led, and its disk takes (\d+) ms/,
    (leader, ms) => ({ kind: 'former-slow', leader: asNodeId(leader), syncMs: Number(ms) }),
  ],
];

const PLAIN_KINDS: ReadonlyMap<string, PlainKind> = new Map(
  Object.entries(PLAIN_SENTENCES).map(([kind, sentence]) => [sentence, kind as PlainKind]),
);

function parseElectionReason(sentence: string): ElectionReason | undefined {
  const kind = PLAIN_KINDS.get(sentence);
  if (kind !== undefined) return { kind };
  for (const [pattern, create] of REASONS) {
    const match = pattern.exec(sentence);
    if (match !== null) return create(match[1] ?? '', match[2] ?? '');
  }
  return undefined;
}
