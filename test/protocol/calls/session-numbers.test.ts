import { describe, expect, it } from 'vitest';
import { SessionNumbers } from '../../../src/protocol/calls/session-numbers.ts';
import { SessionTable } from '../../../src/store/kv/session-table.ts';

describe('the numbers of a session', () => {
  it('acknowledges what has ended up to the oldest open write', () => {
    const session = new SessionNumbers();
    expect(session.next()).toBeNull();
    session.opened(7);
    const first = session.next();
    const second = session.next();
    const third = session.next();
    expect(third?.request).toEqual({ session: 7, sequence: 3, acknowledged: 0 });
    third?.settle();
    second?.settle();
    expect(session.next()?.request.acknowledged).toBe(0);
    first?.settle();
    expect(session.next()?.request).toEqual({ session: 7, sequence: 5, acknowledged: 3 });
  });

  it('has 256 writes open at most, however many of them have ended behind the oldest', () => {
    const session = new SessionNumbers();
    session.opened(1);
    const oldest = session.next();
    for (let open = 1; open < 256; open += 1) {
      expect(session.room).toBeGreaterThan(0);
      session.next()?.settle();
    }
    expect(session.next()).toBeNull();
    oldest?.settle();
    expect(session.room).toBeGreaterThan(0);
  });

  it('cannot crowd a late write out of the session in the store', () => {
    const session = new SessionNumbers();
    const table = new SessionTable();
    session.opened(1);
    const reply = table.open(1);
    const late = session.next() ?? expect.fail();
    for (let ticket = session.next(); ticket !== null; ticket = session.next()) {
      table.applyOnce(2, ticket.request, () => reply);
      ticket.settle();
    }
    expect(table.hasUsed(1, late.request.sequence)).toBe(false);
    expect(table.applyOnce(3, late.request, () => reply)).toBe(reply);
  });

  it('begins anew when it is forgotten, and not for a late word about the one before', () => {
    const session = new SessionNumbers();
    session.opened(1);
    session.expired(1);
    expect(session.isOpen).toBe(false);
    session.opened(2);
    session.expired(1);
    expect(session.next()?.request).toEqual({ session: 2, sequence: 1, acknowledged: 0 });
  });
});
