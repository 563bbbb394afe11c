/**
 * Leases among members whose election timeouts differ (docs/decisions/0008-leases.md). Clocks run
 * alike here, so a lease lasts as long as votes are promised.
 */
import { describe, expect, it } from 'vitest';
import { asLogIndex, asMillis, asNodeId, asTerm, type NodeId } from '../../../src/base/brand.ts';
import { CoreCluster, ELECTION_MS } from '../../support/core-cluster.ts';

const N1 = asNodeId('n1');
const N2 = asNodeId('n2');
const N3 = asNodeId('n3');
const SHORT_MS = 100;

class Members {
  cluster: CoreCluster;
  #away = new Set<NodeId>();

  constructor(electionMsOf: (id: NodeId, life: number) => number) {
    this.cluster = new CoreCluster({ ids: ['n1', 'n2', 'n3'], leaseMs: ELECTION_MS, electionMsOf });
    this.cluster.accepts = ({ from, to }) => !this.#away.has(from) && !this.#away.has(to);
    this.cluster.startAll();
  }

  /** Messages arrive at once; `stop` ends it early. */
  run(ms: number, stop = () => false) {
    for (let passed = 0; passed < ms && !stop(); passed += 1) {
      this.flow();
      this.cluster.advance(1);
      for (const { id } of this.cluster.up()) this.cluster.tick(id);
    }
    this.flow();
  }

  flow() {
    for (let [message] = this.cluster.wire; message !== undefined; [message] = this.cluster.wire) {
      this.cluster.deliver(message);
    }
  }

  lead(id: NodeId) {
    for (let tries = 0; tries < 20 && this.cluster.status(id).role !== 'leader'; tries += 1) {
      this.run(2 * ELECTION_MS);
      const leader = this.cluster.leader();
      if (leader !== null && leader !== id) {
        this.cluster.step(leader, { type: 'transfer-leadership', to: id });
      }
      this.flow();
    }
    this.cluster.propose(id, 'before');
    this.run(200);
    expect(this.cluster.status(id).role).toBe('leader');
  }

  isolate(id: NodeId) {
    this.#away.add(id);
    this.cluster.wire = [];
  }

  /** Whether `id` answers a read by itself. */
  readsAlone(id: NodeId) {
    const name = this.cluster.read(id, 'lease');
    return name !== null && this.cluster.granted.has(name);
  }

  /**
   * For how long `id`, cut off, goes on reading by itself while the others go on without it.
   * CoreCluster sees to it that no read is stale.
   */
  leaseLeft(id: NodeId, ms: number) {
    this.isolate(id);
    let last = 0;
    for (let passed = 0; passed < ms; passed += 1) {
      if (this.readsAlone(id)) last = passed;
      const leader = this.cluster.leader();
      if (leader !== null && leader !== id) this.cluster.propose(leader, `after ${passed}`);
      this.run(1);
    }
    return last;
  }
}

describe('a lease among members with different election timeouts', () => {
  it('ends as early as the shortest promise of a voter', () => {
    const members = new Members((id) => (id === N1 ? 3 * ELECTION_MS : SHORT_MS));
    members.lead(N1);
    expect(members.readsAlone(N1)).toBe(true);
    const left = members.leaseLeft(N1, 4 * ELECTION_MS);
    expect(left).toBeGreaterThan(SHORT_MS / 4);
    expect(left).toBeLessThanOrEqual(SHORT_MS);
    expect(members.cluster.leader()).not.toBe(N1);
  });

  it('holds though its voters restart with a shorter timeout right after their promise', () => {
    const members = new Members((id, life) => (id !== N1 && life > 1 ? SHORT_MS : 3 * ELECTION_MS));
    members.lead(N1);
    members.isolate(N1);
    for (const id of [N2, N3]) {
      members.cluster.crash(id);
      members.cluster.start(id);
    }
    expect(members.leaseLeft(N1, 6 * ELECTION_MS)).toBeGreaterThan(2 * ELECTION_MS);
    expect(members.cluster.leader()).not.toBe(N1);
  });

  it('counts on what the present process of a voter promises, though its hello is lost', () => {
    const members = new Members((id, life) => (id !== N1 && life > 1 ? SHORT_MS : 3 * ELECTION_MS));
    members.lead(N1);
    const { accepts } = members.cluster;
    members.cluster.accepts = (message) => message.type !== 'hello' && accepts(message);
    for (const id of [N2, N3]) {
      members.cluster.crash(id);
      members.cluster.start(id);
    }
    members.run(5 * ELECTION_MS);
    members.leaseLeft(N1, 4 * ELECTION_MS);
    expect(members.cluster.leader()).not.toBe(N1);
  });

  it('is not held while a voter tells nothing of itself, and begins as soon as it does', () => {
    const members = new Members(() => ELECTION_MS);
    const { accepts } = members.cluster;
    members.cluster.accepts = (message) =>
      (message.type !== 'hello' || message.from !== N3) && accepts(message);
    members.lead(N1);
    expect(members.readsAlone(N1)).toBe(false);
    members.cluster.accepts = accepts;
    members.run(2 * ELECTION_MS);
    expect(members.readsAlone(N1)).toBe(true);
  });

  it('is given up when a voter comes back with an empty disk', () => {
    const members = new Members(() => ELECTION_MS);
    members.lead(N1);
    expect(members.readsAlone(N1)).toBe(true);
    const greeting = {
      type: 'hello',
      from: N2,
      to: N1,
      term: asTerm(0),
      electionMs: asMillis(ELECTION_MS),
    } as const;

    members.cluster.hand({
      ...greeting,
      incarnation: 77,
      round: 1,
      answers: null,
      asks: true,
      disk: 'empty',
      lastIndex: asLogIndex(0),
      lastTerm: asTerm(0),
      leads: false,
      features: [],
      version: '0.1.0',
      members: null,
      isFirstStart: false,
    });

    expect(members.readsAlone(N1)).toBe(false);
  });
});
