import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, type NodeId } from '../../../src/base/brand.ts';
import {
  hasVoterListConflict,
  PeerVoterLists,
  type VoterList,
} from '../../../src/store/raft/member-list.ts';
import { CoreCluster, ELECTION_MS } from '../../support/core-cluster.ts';

const list = (voters: string, since = 0): VoterList => ({
  since: asLogIndex(since),
  voters: ids(voters),
});
const ids = (names: string) => names.split(' ').map(asNodeId);

/** `lists` has the list of each node; nodes that are down have told nothing. */
function hasRival(self: string, lists: Readonly<Record<string, string>>, away = ''): boolean {
  const told = new PeerVoterLists(asNodeId(self));
  for (const [peer, voters] of Object.entries(lists)) {
    if (peer !== self && !away.includes(peer)) told.set(asNodeId(peer), list(voters));
  }
  return told.hasRival(list(lists[self] ?? ''));
}

describe('member lists', () => {
  it('contradict each other when no entry of the log leads from one to the other', () => {
    expect(hasVoterListConflict(list('n1 n2 n3'), list('n3 n1 n2'))).toBe(false);
    expect(hasVoterListConflict(list('n1 n2 n3'), list('n1 n2 n4'))).toBe(true);
    expect(hasVoterListConflict(list('n1 n2 n3'), list('n1 n2 n3 n4'))).toBe(true);
    expect(hasVoterListConflict(list('n1 n2 n3 n4'), list('n1 n2 n3'))).toBe(true);
    // One lags behind the other, whichever.
    expect(hasVoterListConflict(list('n1 n2 n3'), list('n1 n2 n3 n4', 7))).toBe(false);
    expect(hasVoterListConflict(list('n1 n2 n3 n4', 7), list('n1 n2', 9))).toBe(false);
  });

  it('have a rival where a majority could agree on another one', () => {
    const all = 'n1 n2 n3 n4 n5';
    const split = { n1: 'n1 n2 n3', n2: 'n1 n2 n3', n3: all, n4: all, n5: all };
    expect(Object.keys(split).filter((id) => hasRival(id, split))).toEqual([
      'n1',
      'n2',
      'n3',
      'n4',
      'n5',
    ]);

    // One wrong node does not stop the others, and stops itself.
    const odd = { n1: all, n2: all, n3: all, n4: all, n5: 'n3 n4 n5' };
    expect(Object.keys(odd).filter((id) => hasRival(id, odd))).toEqual(['n5']);

    // n4 may share the wrong list of n5 as long as it has told none.
    expect(hasRival('n1', odd, 'n4')).toBe(true);
    expect(hasRival('n1', { n1: 'n1 n2 n3', n2: 'n1 n2 n3', n3: 'n1 n2 n3 n4' })).toBe(false);
    expect(hasRival('n3', { n1: 'n1 n2 n3', n2: 'n1 n2 n3', n3: 'n3' })).toBe(true);
  });

  it('of nodes that neither count nor are counted are no rivals', () => {
    expect(hasRival('n1', { n1: 'n1 n2', n2: 'n1 n2', n8: 'n8 n9' })).toBe(false);
  });
});

describe('a core that knows of a rival', () => {
  const cluster = () => new CoreCluster({ ids: ['n1', 'n2', 'n3'] }).startAll();
  const tell = (all: CoreCluster, to: NodeId, peer: string, voters: string | null) =>
    all.step(to, {
      type: 'peer-members',
      peer: asNodeId(peer),
      list: voters === null ? null : list(voters),
    });
  const run = (all: CoreCluster, ms: number) => {
    for (let passed = 0; passed < ms; passed += 10) {
      all.advance(10);
      for (const { id } of all.up()) all.tick(id);
      for (let [message] = all.wire; message !== undefined; [message] = all.wire) {
        all.deliver(message);
      }
    }
  };

  it('neither stands for election nor votes until the rival has gone', () => {
    const all = cluster();
    for (const id of ids('n1 n2')) tell(all, id, 'n3', 'n3 n4 n5');
    run(all, 20 * ELECTION_MS);
    expect(all.leader()).toBeNull();
    for (const id of ids('n1 n2')) tell(all, id, 'n3', 'n1 n2 n3');
    run(all, 20 * ELECTION_MS);
    expect(all.leader()).not.toBeNull();
  });

  it('goes on leading others, and steps down when it has none', () => {
    const all = cluster();
    run(all, 20 * ELECTION_MS);
    const leader = all.leader() ?? asNodeId('');
    tell(all, leader, 'n9', `${leader} n8 n9`);
    run(all, ELECTION_MS);
    expect(all.leader()).toBe(leader);

    const single = new CoreCluster({ ids: ['n1'] }).startAll();
    run(single, ELECTION_MS);
    expect(single.leader()).toBe('n1');
    tell(single, asNodeId('n1'), 'n2', 'n1 n2 n3');
    run(single, 20 * ELECTION_MS);
    expect(single.leader()).toBeNull();
  });
});
