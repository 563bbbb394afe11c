import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, type NodeId } from '../../../../src/base/brand.ts';
import { createSeededRandom } from '../../../../src/base/random.ts';
import { createLinkFault } from '../../../../src/cluster/faults/presets.ts';
import { LinkFilter } from '../../../../src/protocol/fault/link-filter.ts';
import { type LinkFault, NO_ACTIVE_FAULT_RULES } from '../../../../src/protocol/fault/plan.ts';
import type { RaftMessage } from '../../../../src/protocol/raft/messages.ts';
import { FaultyTransport } from '../../../../src/store/node/faults/faulty-transport.ts';
import { FakeClock } from '../../../protocol/fault/fake-clock.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');
const n3 = asNodeId('n3');

/** The term numbers the messages. */
const message = (number: number, to: NodeId = n2): RaftMessage => ({
  type: 'timeout-now',
  from: n1,
  to,
  term: asTerm(number),
});

function transport(links: readonly LinkFault[], maxHeld?: number) {
  const clock = new FakeClock();
  const filter = new LinkFilter(n1, clock, createSeededRandom(3));
  filter.setPlan({ links });
  const sent: number[] = [];
  const faulty = new FaultyTransport(
    { send: (each) => sent.push(each.term) },
    filter,
    clock,
    maxHeld,
  );
  return { clock, filter, faulty, sent };
}

describe('the faulty transport', () => {
  it('sends at once, and without a timer, what no rule touches', () => {
    const { faulty, sent, clock } = transport([createLinkFault(n1, n3, { drop: 1 })]);
    faulty.send(message(1));
    faulty.send(message(2, n3));
    expect([sent, clock.timers]).toEqual([[1], 0]);
  });

  it('applies a rule for one kind of message to no other, and keeps the link', () => {
    const { faulty, sent, filter } = transport([
      createLinkFault(n1, n2, { drop: 1, only: 'vote' }),
    ]);

    const last = { index: asLogIndex(0), term: asTerm(0) };
    const vote = (term: number, preVote: boolean): RaftMessage => ({
      type: 'vote-request',
      from: n1,
      to: n2,
      term: asTerm(term),
      last,
      preVote,
      transfer: false,
    });

    for (const each of [vote(1, true), vote(2, false), message(3)]) faulty.send(each);
    expect(sent).toEqual([1, 3]);
    expect([filter.isCut(n2), filter.fate(n1, n2)]).toEqual([false, { delaysMs: [0] }]);
  });

  it('delivers late what is delayed, and lets messages overtake each other', () => {
    const { faulty, sent, clock, filter } = transport([
      createLinkFault(n1, n2, { delayMs: [100, 100] }),
    ]);

    faulty.send(message(1));
    clock.pass(50);
    filter.setPlan({ links: [createLinkFault(n1, n2, { delayMs: [10, 10] })] });
    faulty.send(message(2));
    clock.pass(9);
    expect([sent, faulty.held]).toEqual([[], 2]);
    clock.pass(1);
    expect(sent).toEqual([2]);
    clock.pass(40);
    expect([sent, faulty.held]).toEqual([[2, 1], 0]);
  });

  it('delivers what it held back although the fault was healed meanwhile', () => {
    const { faulty, sent, clock, filter } = transport([
      createLinkFault(n1, n2, { delayMs: [100, 100] }),
    ]);
    faulty.send(message(1));
    filter.setPlan(NO_ACTIVE_FAULT_RULES);
    faulty.send(message(2));
    clock.pass(100);
    expect(sent).toEqual([2, 1]);
  });

  it('doubles', () => {
    const { faulty, sent } = transport([createLinkFault(n1, n2, { duplicate: 1 })]);
    faulty.send(message(1));
    expect(sent).toEqual([1, 1]);
  });

  it('holds back only so many and loses the rest, as a full queue would', () => {
    const { faulty, sent, clock } = transport([createLinkFault(n1, n2, { delayMs: [10, 10] })], 3);
    for (const number of [1, 2, 3, 4, 5]) faulty.send(message(number));
    faulty.send(message(6, n3));
    expect([sent, faulty.held]).toEqual([[6], 3]);
    clock.pass(10);
    faulty.send(message(7));
    clock.pass(10);
    expect(sent).toEqual([6, 1, 2, 3, 7]);
  });

  it('sends nothing after it was closed', () => {
    const { faulty, sent, clock } = transport([createLinkFault(n1, n2, { delayMs: [10, 10] })]);
    faulty.send(message(1));
    faulty.close();
    faulty.send(message(2, n3));
    expect([clock.timers, faulty.held]).toEqual([0, 0]);
    clock.pass(100);
    expect(sent).toEqual([]);
  });
});
