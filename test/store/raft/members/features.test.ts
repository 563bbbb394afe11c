import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import type {
  MembershipChange,
  MembershipChangeStartResult,
} from '../../../../src/store/raft/members/change.ts';
import {
  MEMBER_CHANGE_RAFT_FEATURE,
  TRANSACTIONS_RAFT_FEATURE,
} from '../../../../src/store/raft/members/features.ts';
import type { MemberHello, RaftMessage } from '../../../../src/store/raft/messages.ts';
import { CoreCluster, ELECTION_MS } from '../../../support/core-cluster.ts';

const N1 = asNodeId('n1');
const N2 = asNodeId('n2');
const N3 = asNodeId('n3');

/** Three cores, of which `n3` says in its hellos what `hellosOfN3` makes of them; `n1` leads. */
class MixedCluster {
  readonly cluster = new CoreCluster({ ids: [N1, N2, N3], hellos: true });
  /** Null: a node of release c33900a, which sends no hello. */
  featuresOfN3: readonly string[] | null;
  readonly hellosOfN3: MemberHello[] = [];

  constructor(featuresOfN3: readonly string[] | null) {
    this.featuresOfN3 = featuresOfN3;
    this.cluster.accepts = (message) => this.#passes(message);
    this.cluster.startAll(true);
    this.cluster.step(N1, { type: 'campaign' });
    this.run(100);
    expect(this.cluster.leader()).toBe(N1);
  }

  run(ms: number): void {
    for (let passed = 0; passed <= ms; passed += 10) {
      for (
        let message = this.cluster.wire[0];
        message !== undefined;
        message = this.cluster.wire[0]
      ) {
        this.cluster.deliver(message);
      }
      this.cluster.advance(10);
      for (const { id } of this.cluster.up()) this.cluster.tick(id);
    }
  }

  /** Repeated while the leader is not ready for it. */
  change(change: MembershipChange): MembershipChangeStartResult {
    let result = this.cluster.changeMembers(N1, change);
    for (let tries = 0; tries < 100 && !result.ok && result.reason === 'not-yet'; tries += 1) {
      this.run(10);
      result = this.cluster.changeMembers(N1, change);
    }
    return result;
  }

  get lacking() {
    return this.cluster.core(N1).memberWithout(TRANSACTIONS_RAFT_FEATURE);
  }

  #passes(message: RaftMessage): boolean {
    if (message.type !== 'hello' || message.from !== N3) return true;
    if (this.featuresOfN3 !== null) Object.assign(message, { features: this.featuresOfN3 });
    this.hellosOfN3.push(message);
    return this.featuresOfN3 !== null;
  }
}

describe('a feature', () => {
  it('may be used once every member has told that it understands it', () => {
    const mixed = new MixedCluster([MEMBER_CHANGE_RAFT_FEATURE, TRANSACTIONS_RAFT_FEATURE]);
    expect(mixed.lacking).toBeNull();
    // A member that has told so may be away.
    mixed.cluster.crash(N3);
    mixed.run(2 * ELECTION_MS);
    expect(mixed.lacking).toBeNull();
  });

  it('is lacking in a member that tells others', () => {
    expect(new MixedCluster([MEMBER_CHANGE_RAFT_FEATURE]).lacking).toEqual({
      id: N3,
      isOlder: true,
    });
  });

  it('is lacking in a member of release c33900a, which opens a connection and tells nothing', () => {
    const mixed = new MixedCluster(null);
    mixed.cluster.step(N1, { type: 'peer-members', peer: N3, list: null });
    expect(mixed.lacking).toEqual({ id: N3, isOlder: true });
    mixed.cluster.crash(N3);
    mixed.cluster.step(N1, { type: 'peer-closed', peer: N3 });
    expect(mixed.lacking).toEqual({ id: N3, isOlder: false });
    mixed.featuresOfN3 = [MEMBER_CHANGE_RAFT_FEATURE, TRANSACTIONS_RAFT_FEATURE];
    mixed.cluster.start(N3);
    mixed.run(2 * ELECTION_MS);
    expect(mixed.lacking).toBeNull();
  });

  it('is forgotten for a member that has gone back to release 0.1.0', () => {
    const mixed = new MixedCluster([TRANSACTIONS_RAFT_FEATURE]);
    mixed.cluster.step(N1, { type: 'peer-members', peer: N3, list: null });
    expect([...mixed.cluster.core(N1).knownFeatures.keys()]).toEqual([N2]);
  });

  it.each([
    ['an update', [MEMBER_CHANGE_RAFT_FEATURE], [TRANSACTIONS_RAFT_FEATURE], null],
    [
      'a downgrade',
      [TRANSACTIONS_RAFT_FEATURE],
      [MEMBER_CHANGE_RAFT_FEATURE],
      { id: N3, isOlder: true },
    ],
  ])(
    'is that of the running process when hellos from before %s arrive late',
    (_, before, after, lacking) => {
      const mixed = new MixedCluster(before);
      const late = mixed.hellosOfN3
        .filter(({ answers, to }) => to === N1 && answers !== null)
        .slice(-1);

      expect(late).toHaveLength(1);
      mixed.cluster.crash(N3);
      mixed.featuresOfN3 = after;
      mixed.cluster.start(N3);
      mixed.run(ELECTION_MS);

      // The first answers to the renewed question are lost.
      mixed.featuresOfN3 = null;
      for (const message of [...late, ...late]) {
        mixed.cluster.step(N1, { type: 'message', message });
      }

      mixed.run(100);
      mixed.featuresOfN3 = after;
      mixed.run(2 * ELECTION_MS);
      expect(mixed.lacking).toEqual(lacking);
    },
  );

  it('is not known of a member that has told nothing yet', () => {
    expect(new MixedCluster(null).lacking).toEqual({ id: N3, isOlder: false });
  });

  it('is understood by all members once the replicated state needs it; no other node gets a vote', () => {
    const mixed = new MixedCluster([MEMBER_CHANGE_RAFT_FEATURE]);
    mixed.change({ type: 'remove', id: N3 });
    mixed.run(2 * ELECTION_MS);
    expect(mixed.lacking).toBeNull();
    mixed.cluster.core(N1).requireFeature(TRANSACTIONS_RAFT_FEATURE);
    const n4 = asNodeId('n4');
    const features: readonly string[] = [MEMBER_CHANGE_RAFT_FEATURE];
    mixed.cluster.accepts = (message) => {
      if (message.type === 'hello' && message.from === n4) Object.assign(message, { features });
      return true;
    };

    mixed.cluster.createNode(n4);
    mixed.run(100);
    expect(
      mixed.change({ type: 'add', id: n4, url: 'ws://n4', staysLearner: false }),
    ).toMatchObject({
      ok: true,
    });

    mixed.run(10 * ELECTION_MS);
    expect(mixed.cluster.status(N1).configuration.learners).toEqual([n4]);
    expect(mixed.lacking).toBeNull();
    expect(mixed.change({ type: 'promote', id: n4 })).toMatchObject({
      reason: 'not-understood',
      detail:
        'n4 runs an older release, which does not understand all that this cluster uses: update it first.',
    });
  });
});
