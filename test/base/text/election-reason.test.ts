import { expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import {
  type CoreReason,
  formatElectionReason,
  stringifyElectionReason,
} from '../../../src/base/text/election-reason.ts';
import { addReasonFacts } from '../../../src/cluster/status/add-reason-facts.ts';
import { electionCauseSchema } from '../../../src/protocol/status/event-schema.ts';

const node = asNodeId('n1');
const peer = asNodeId('db-3_east');
const nodes = [asNodeId('n2'), peer];

/**
 * The type demands one row for each kind. Releases have fixed these sentences, so none of them may
 * change.
 */
const RELEASED: {
  readonly [Kind in CoreReason['kind']]: readonly [CoreReason & { kind: Kind }, string];
} = {
  requested: [{ kind: 'requested' }, 'asked to'],
  'only-voter': [{ kind: 'only-voter' }, 'alone in the cluster'],
  'no-leader': [{ kind: 'no-leader' }, 'no leader in sight'],
  'pre-vote-timeout': [{ kind: 'pre-vote-timeout' }, 'too few answered the pre-vote'],
  'vote-timeout': [{ kind: 'vote-timeout' }, 'nobody won the election'],
  'entries-missing': [{ kind: 'entries-missing' }, 'the log misses entries'],
  'disk-stalled': [{ kind: 'disk-stalled' }, 'the disk is stuck'],
  'disk-full': [
    { kind: 'disk-full' },
    'its disk has no room for the entries that it needs to lead',
  ],
  'majority-full': [{ kind: 'majority-full' }, 'the disks of a majority are full'],
  'bound-by-lease': [{ kind: 'bound-by-lease' }, 'a lease may rest on its vote'],
  'rival-members': [
    { kind: 'rival-members' },
    'members that count other voters may elect another leader',
  ],
  'larger-cluster': [
    { kind: 'larger-cluster' },
    'another node counts this one as a member of a larger cluster',
  ],
  halted: [{ kind: 'halted' }, 'it has stopped serving'],
  diverged: [{ kind: 'diverged' }, 'its state differs from the majority'],
  'connection-closed': [{ kind: 'connection-closed', leader: node }, 'the connection to n1 closed'],
  'leader-gone': [{ kind: 'leader-gone', leader: node }, 'n1 seems to be gone'],
  transfer: [{ kind: 'transfer', leader: node }, 'n1 hands over'],
  'rival-won': [{ kind: 'rival-won', leader: node }, 'n1 leads'],
  'leader-heard': [{ kind: 'leader-heard', leader: node, term: 12 }, 'n1 leads term 12'],
  'leader-silent': [
    { kind: 'leader-silent', leader: node, silenceMs: 700 },
    'no word from n1 for 700 ms',
  ],
  'majority-silent': [
    { kind: 'majority-silent', silenceMs: 62.5 },
    'no majority heard for 62.5 ms',
  ],
  'disk-silent': [
    { kind: 'disk-silent', silenceMs: 1_000 },
    'the disk has not answered for 1000 ms',
  ],
  'newer-term': [{ kind: 'newer-term', peer, term: 12 }, 'db-3_east is in term 12'],
  'newer-candidate': [
    { kind: 'newer-candidate', peer, term: 12 },
    'db-3_east campaigns in term 12',
  ],
  'pre-vote-won': [{ kind: 'pre-vote-won', voters: nodes }, 'encouraged by n2, db-3_east'],
  elected: [{ kind: 'elected', voters: [node] }, 'elected by n1'],
  refused: [{ kind: 'refused', voters: nodes }, 'refused by n2, db-3_east'],
  removed: [{ kind: 'removed', node }, 'n1 is no member any more'],
  'awaits-addition': [
    { kind: 'awaits-addition', node },
    'n1 waits until it is added to the cluster',
  ],
  'awaits-leader': [{ kind: 'awaits-leader', node }, 'n1 waits for a leader'],
  'not-a-member': [{ kind: 'not-a-member', node }, 'n1 is not a member of the cluster'],
  'asks-again': [
    { kind: 'asks-again', node },
    'n1 has an empty disk and is asking the other nodes again',
  ],
  'awaits-answers': [
    { kind: 'awaits-answers', node, peers: nodes },
    'n1 has an empty disk and waits for n2, db-3_east to answer',
  ],
  'awaits-repair': [
    { kind: 'awaits-repair', node, peers: nodes },
    'n1 has an empty disk and waits until a leader has repaired the log of n2, db-3_east',
  ],
  'majority-empty': [
    { kind: 'majority-empty', empty: nodes, memberCount: 3 },
    '2 of 3 disks are empty (n2, db-3_east): they may have held the only copies of acknowledged writes. ' +
      'Continue from the remaining data with raftkv-tui recover, or restore a backup; doctor shows the steps',
  ],
};

it.each(Object.values<readonly [CoreReason, string]>(RELEASED))(
  'writes %j as released, and parses it back',
  (reason, sentence) => {
    expect(stringifyElectionReason(reason)).toBe(sentence);
    expect(addReasonFacts({ reason: sentence })).toEqual({ reason: sentence, cause: reason });
    expect(electionCauseSchema().parse(reason)).toEqual(reason);
  },
);

it.each(['constructor', '', 'n1 leads the way'])('finds no cause in "%s"', (sentence) => {
  expect(addReasonFacts({ reason: sentence })).toStrictEqual({ reason: sentence });
});

it('ignores a kind of a later release', () => {
  expect(electionCauseSchema().parse({ kind: 'later' })).toBeUndefined();
});

it('takes the cause of an event, whatever its sentence says', () => {
  const stated = addReasonFacts({ reason: 'n2 leads', cause: { kind: 'transfer', leader: node } });
  expect(formatElectionReason(stated, 'n4')).toBe('n1 transfers leadership');
});

it.each([
  ['encouraged by n2, n3', 'pre-votes: n2, n3'],
  ['no word from n1 for 700 ms', 'no heartbeat from n1 for 700 ms'],
  ['n1 seems to be gone', 'connection to leader n1 lost'],
  ['n4 seems to be gone', 'it stepped down as leader'],
  ['n5 is in term 2', 'it learned of term 2 from n5'],
  ['n1 does not answer', 'n1 did not answer'],
  ['the previous leader n1 seems to be cut off', 'the previous leader n1 seemed to be cut off'],
  ['n1 led, and its disk takes 300 ms for a sync', 'n1 led, and its disk took 300 ms for a sync'],
  ['a reason of a later release', 'a reason of a later release'],
])('shows "%s" of n4', (reported, shown) => {
  expect(formatElectionReason(addReasonFacts({ reason: reported }), 'n4')).toBe(shown);
});
