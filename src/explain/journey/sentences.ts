/** Puts a journey into five sentences, or says why there is none. */

import type { NodeId } from '../../base/brand.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { joinWithConjunction } from '../../base/text/wording.ts';
import type { Journey, NoJourney } from './journey.ts';

/** Each fits into the status line of a terminal with 80 columns. */
export const NO_JOURNEY_TEXTS: Readonly<Record<NoJourney, string>> = {
  'no-write': 'There is no journey yet. Type a write first, such as put x 1.',
  pending: "The console is waiting for the write's answer and the leader's trace.",
  'no-trace': 'No journey: the members of this cluster do not report their Raft messages.',
  recording: 'No journey: a recording does not keep the journeys of writes.',
  debugger: 'No journey: in the debugger, you follow a write step by step in Messages.',
  'no-admin-token': "No journey: reading the leader's trace needs the admin token.",
  disconnected: "No journey: the console lost its connection to the leader's trace.",
  refused: 'No journey: the last write was refused.',
  'unknown-outcome':
    'No journey: the last write was not acknowledged. Log shows entries that wait.',
  'no-entry': 'No journey: the last command added no entry to the log.',
  'several-entries': 'No journey: the last command sent several writes, and a journey follows one.',
  'entry-not-found': "No journey: the console could not identify the write in the leader's log.",
  'no-leader': 'No journey: the console knew of no leader when the write began.',
  'leader-changed': 'No journey: the leader changed around the time of the write. Try another one.',
  'members-changed': 'No journey: the members changed during the write. Try another one.',
  gap: 'No journey: the leader was too busy to trace all messages of the write.',
  'start-not-traced':
    'No journey: the trace does not show the start of the write. Try another one.',
  'commit-not-traced': 'No journey: the trace ended before the write was committed.',
};

export function describeJourney(journey: Journey): readonly string[] {
  const { index, leader, legs } = journey;
  if (legs.length === 0) return describeOnlyNode(journey);
  return [
    `${leader} appends entry ${index}, and sends it out while it writes its own copy.`,
    'Each follower stores the entry on its disk, and only then answers.',
    describeCommit(journey),
    describeResponse(journey),
    describeNotices(journey),
  ];
}

function describeOnlyNode(journey: Journey): readonly string[] {
  const { index, leader } = journey;
  return [
    `${leader} appends entry ${index}, and writes it to its disk.`,
    'There are no followers, so the trace has no messages and no times.',
    describeCommit(journey),
    describeResponse(journey),
    `${leader} has no other node to tell of the commit.`,
  ];
}

function describeCommit(journey: Journey): string {
  const { cause, node } = journey.commit;
  const beginnings = {
    answer: `${node}'s answer makes`,
    'own-disk': `${node}'s own disk makes`,
    'answer-or-disk': `${node}'s answer and ${journey.leader}'s own disk make`,
  };
  return `${beginnings[cause]} ${describeMajority(journey)}: the entry commits.`;
}

function describeMajority({ members: { voters, outgoing }, commit }: Journey): string {
  const count = (group: readonly NodeId[], noun = ''): string => {
    const copies = group.filter((node) => commit.copies.includes(node));
    return `${copies.length} of ${group.length}${noun} (${copies.join(', ')})`;
  };
  if (outgoing.length === 0) return `a majority, ${count(voters)}`;
  return `both majorities, ${count(outgoing, ' old voters')} and ${count(voters, ' new voters')}`;
}

function describeResponse({ leader, legs, commit }: Journey): string {
  const others = legs
    .filter(({ node, isVoter }) => isVoter && !commit.copies.includes(node))
    .map(({ node }) => node);
  const unneeded = commit.isBeforeOwnDisk ? [...others, 'its own disk'] : others;
  if (unneeded.length === 0) return `${leader} answers the client.`;
  return `${leader} answers the client, and need not wait for ${joinWithConjunction(unneeded, 'or')}.`;
}

/**
 * The leader's trace shows that a message was sent, and not that it arrived. Silent followers are
 * therefore left out.
 */
function describeNotices({ leader, legs }: Journey): string {
  const notified = legs.filter(
    ({ answeredMs, notifiedMs }) => answeredMs !== null && notifiedMs !== null,
  );
  if (notified.length === 0) {
    return `${leader} tells the followers of the commit with its next messages.`;
  }
  const time = formatPreciseTime(Math.max(...notified.map(({ notifiedMs }) => notifiedMs ?? 0)));
  const isAll = notified.length === legs.length && legs.length > 2;
  const nodes = isAll ? 'all followers' : joinWithConjunction(notified.map(({ node }) => node));
  return `By ${time}, ${leader} has sent news of the commit to ${nodes}.`;
}
