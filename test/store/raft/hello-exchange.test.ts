import { describe, expect, it } from 'vitest';
import { asLogIndex, asMillis, asNodeId, asTerm, type NodeId } from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import type { MemberHello } from '../../../src/protocol/raft/messages.ts';
import { RaftCore } from '../../../src/store/raft/core.ts';

const N1 = asNodeId('n1');
const N2 = asNodeId('n2');
const N3 = asNodeId('n3');

/** Three cores whose hellos reach each other; every other message is dropped. */
class Greeters {
  now = 0;
  cores = new Map<NodeId, RaftCore>();
  sent: MemberHello[] = [];

  start(id: NodeId, incarnation: number, hardTerm = 0) {
    const core = new RaftCore({
      id,
      configuration: { voters: [N1, N2, N3], outgoing: [], learners: [] },
      hardState: { term: asTerm(hardTerm), votedFor: null, repairFrom: null },
      entries: [],
      commitHint: asLogIndex(0),
      now: asMillis(this.now),
      random: createSeededRandom(7),
      heartbeatMs: 50,
      electionMs: 500,
      incarnation,
    });

    this.cores.set(id, core);
  }

  /** Until `ms` have passed; messages arrive at once unless `loses` says otherwise. */
  run(ms: number, loses: (hello: MemberHello) => boolean = () => false) {
    for (const end = this.now + ms; this.now <= end; this.now += 10) {
      for (const core of this.cores.values()) {
        if (core.deadline <= this.now) core.step(asMillis(this.now), { type: 'tick' });
      }
      for (let moved = true; moved;) {
        moved = false;
        for (const core of this.cores.values()) {
          if (!core.hasReady()) continue;
          moved = true;
          const hellos = core.ready().messages.filter((message) => message.type === 'hello');
          this.sent.push(...hellos);
          for (const message of hellos) {
            if (!loses(message)) {
              this.cores.get(message.to)?.step(asMillis(this.now), { type: 'message', message });
            }
          }
        }
      }
    }
  }

  take() {
    return this.sent.splice(0);
  }
}

describe('hellos between members', () => {
  it('are sent until each process has an answer from each other one, then end', () => {
    const three = new Greeters();
    three.start(N1, 11, 3);
    three.start(N2, 22, 4);
    three.start(N3, 33, 5);
    three.run(3_000);
    const sent = three.take();
    const incarnations = new Map([
      [N1, 11],
      [N2, 22],
      [N3, 33],
    ]);

    for (const [from, incarnation] of incarnations) {
      for (const [to, answers] of incarnations) {
        if (to === from) continue;
        const last = sent.findLast((hello) => hello.from === from && hello.to === to);
        expect(last).toMatchObject({
          incarnation,
          answers: { incarnation: answers },
          disk: 'whole',
          asks: false,
        });
      }
    }

    three.run(10_000);
    expect(three.take()).toEqual([]);
  });

  it('begin again when another process takes over for a member', () => {
    const three = new Greeters();
    three.start(N1, 11);
    three.start(N2, 22);
    three.start(N3, 33);
    three.run(1_000);
    three.take();
    three.start(N2, 23, 9);
    three.run(3_000);
    const told = three
      .take()
      .filter(({ from, to, answers }) => from === N2 && to === N1 && answers?.incarnation === 11);

    expect(told.at(-1)).toMatchObject({ incarnation: 23, term: 9, disk: 'whole' });
    three.run(10_000);
    expect(three.take()).toEqual([]);
  });

  it('survive the loss of many of them', () => {
    const three = new Greeters();
    const random = createSeededRandom(3);
    for (const [at, id] of [N1, N2, N3].entries()) three.start(id, at);
    three.run(20_000, () => random.next() < 0.7);
    three.run(5_000);
    three.take();
    three.run(10_000);
    expect(three.take()).toEqual([]);
  });

  it('are repeated at a slow pace to a member that never answers', () => {
    const three = new Greeters();
    three.start(N1, 11, 1);
    three.start(N2, 22, 1);
    three.run(2_000);
    three.take();
    three.run(10_000);
    const sent = three.take();
    expect(sent.every(({ to }) => to === N3)).toBe(true);
    expect(sent.length).toBeGreaterThan(0);
    expect(sent.length).toBeLessThan(25);
  });
});
