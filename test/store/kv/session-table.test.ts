import { describe, expect, it } from 'vitest';
import { asRevision } from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import { StateHashSum } from '../../../src/base/state-hash.ts';
import type { KvCommandReply } from '../../../src/store/kv/commands.ts';
import { SessionTable } from '../../../src/store/kv/session-table.ts';
import { hashClientSession, hashSessionReply } from '../../../src/store/kv/state-parts.ts';

const EXPIRED: KvCommandReply = { type: 'session-expired' };
const reply = (n: number): KvCommandReply => ({ type: 'put', revision: asRevision(n) });
const failedCas = (current: string): KvCommandReply => ({
  type: 'cas',
  swapped: false,
  current,
  revision: asRevision(1),
});

/** A table with small limits, a log that counts itself, and a list of what was applied. */
function table(
  limits: { sessions?: number; sessionReplies?: number; sessionReplyUnits?: number } = {},
) {
  const sessions = new SessionTable({
    sessions: 3,
    sessionReplies: 4,
    sessionReplyUnits: 100,
    ...limits,
  });

  const applied: number[] = [];
  let index = 0;
  return {
    sessions,
    applied,
    open: (): number => {
      index += 1;
      expect(sessions.open(index)).toEqual({ type: 'session', session: index });
      return index;
    },
    once: (
      session: number,
      sequence: number,
      acknowledged = 0,
      answer = reply(sequence),
    ): KvCommandReply => {
      index += 1;
      return sessions.applyOnce(index, { session, sequence, acknowledged }, () => {
        applied.push(sequence);
        return answer;
      });
    },
  };
}

describe('exactly-once sessions', () => {
  it('apply a request once, and give its duplicates the same reply', () => {
    const { open, once, applied } = table();
    const id = open();
    expect([once(id, 1), once(id, 1), once(id, 2), once(id, 1)]).toEqual([
      reply(1),
      reply(1),
      reply(2),
      reply(1),
    ]);
    expect(applied).toEqual([1, 2]);
  });

  it('accept sequence numbers in any order', () => {
    const { open, once, applied } = table();
    const id = open();
    for (const sequence of [3, 1, 3, 2, 1, 2]) expect(once(id, sequence)).toEqual(reply(sequence));
    expect(applied).toEqual([3, 1, 2]);
  });

  it('keep the rows that transactions read only within the size limit', () => {
    const revisions = { createRevision: asRevision(1), modRevision: asRevision(1), version: 1 };
    const answer = (value: string): KvCommandReply => {
      const kvs = [{ key: 'k', value, ...revisions }];
      const results = [{ type: 'range' as const, kvs, count: 1, more: false }];
      return { type: 'transaction', succeeded: true, revision: asRevision(1), results };
    };

    const { open, once } = table({ sessionReplyUnits: 200 });
    const id = open();
    const small = answer('v'.repeat(10));
    const large = answer('v'.repeat(30));
    expect([once(id, 1, 0, small), once(id, 2, 0, large)]).toEqual([small, large]);
    expect([once(id, 1), once(id, 2)]).toEqual([small, EXPIRED]);
    expect([once(id, 3, 1, large), once(id, 3, 1)]).toEqual([large, large]);
  });

  it('refuse a request of a session that was never opened', () => {
    const { once, applied } = table();
    expect(once(99, 1)).toEqual(EXPIRED);
    expect(applied).toEqual([]);
  });

  it('keep two clients apart', () => {
    const { open, once, applied } = table();
    const a = open();
    const b = open();
    once(a, 1);
    once(b, 1);
    expect(applied).toEqual([1, 1]);
  });

  it('drop acknowledged replies, and never apply their requests again', () => {
    const { open, once, applied, sessions } = table();
    const id = open();
    once(id, 1);
    once(id, 2);
    once(id, 3, 2);
    expect([once(id, 1), once(id, 2), once(id, 3)]).toEqual([EXPIRED, EXPIRED, reply(3)]);
    expect(applied).toEqual([1, 2, 3]);
    expect([...sessions.records()]).toEqual([
      { id, usedAt: 7, forgotten: 2, replies: [[3, reply(3)]] },
    ]);
  });

  it('drop many replies at once when the acknowledgement jumps', () => {
    const { open, once, sessions } = table();
    const id = open();
    once(id, 1);
    once(id, 2);
    once(id, 1_000_001, 1_000_000);
    expect([...sessions.records()][0]).toMatchObject({
      forgotten: 1_000_000,
      replies: [[1_000_001, reply(1_000_001)]],
    });
    expect(once(id, 5)).toEqual(EXPIRED);
  });

  it('ignore an acknowledgement that is lower than an earlier one', () => {
    const { open, once } = table();
    const id = open();
    once(id, 5, 4);
    expect(once(id, 3, 0)).toEqual(EXPIRED);
  });

  it('drop the reply with the lowest sequence number when a session has too many', () => {
    const { open, once, applied } = table();
    const id = open();
    for (const sequence of [2, 3, 4, 5, 6]) once(id, sequence);
    expect([once(id, 2), once(id, 1), once(id, 3)]).toEqual([EXPIRED, EXPIRED, reply(3)]);
    expect(applied).toEqual([2, 3, 4, 5, 6]);
  });

  it('evict the least recently used session, not the oldest one', () => {
    const { open, once, sessions } = table();
    const a = open();
    const b = open();
    const c = open();
    once(a, 1);
    const d = open();
    expect([...sessions.records()].map(({ id }) => id)).toEqual([c, a, d]);
    expect(once(b, 1)).toEqual(EXPIRED);
    expect(once(a, 1)).toEqual(reply(1));
    expect(sessions.size).toBe(3);
  });

  it('remember that a request was applied even when its reply is too large to keep', () => {
    const { open, once, applied } = table({ sessionReplyUnits: 10 });
    const id = open();
    expect(once(id, 1, 0, failedCas('123456'))).toEqual(failedCas('123456'));
    expect(once(id, 2, 0, failedCas('123456'))).toEqual(failedCas('123456'));
    expect(once(id, 1)).toEqual(failedCas('123456'));
    expect(once(id, 2)).toEqual(EXPIRED);
    once(id, 3, 1, failedCas('1234567890'));
    expect(once(id, 3)).toEqual(failedCas('1234567890'));
    expect(applied).toEqual([1, 2, 3]);
  });

  it("free the memory of an evicted session's replies", () => {
    const { open, once } = table({ sessions: 1, sessionReplyUnits: 10 });
    once(open(), 1, 0, failedCas('1234567890'));
    const id = open();
    once(id, 1, 0, failedCas('1234567890'));
    expect(once(id, 1)).toEqual(failedCas('1234567890'));
  });

  it('keep the state hash correct when replies and sessions are dropped', () => {
    const sum = new StateHashSum();
    const sessions = new SessionTable(
      { sessions: 2, sessionReplies: 3, sessionReplyUnits: 12 },
      sum,
    );

    const random = createSeededRandom(1);
    let last = 0;
    for (let index = 1; index <= 2_000; index += 1) {
      if (index === 1 || random.next() < 0.05) {
        sessions.open(index);
        last = index;
      } else {
        const session = random.next() < 0.8 ? last : index - 10;
        const request = {
          session,
          sequence: random.integer(1, 30),
          acknowledged: random.integer(0, 12),
        };
        const answer =
          random.next() < 0.5 ? failedCas('x'.repeat(random.integer(0, 8))) : reply(index);
        sessions.applyOnce(index, request, () => answer);
      }
      const walked = new StateHashSum();
      for (const { id, usedAt, forgotten, replies } of sessions.records()) {
        walked.add(hashClientSession(id, usedAt, forgotten));
        for (const [sequence, each] of replies) walked.add(hashSessionReply(id, sequence, each));
      }
      expect(sum.value()).toBe(walked.value());
    }
  });
});
