import { describe, expect, it } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import type { SessionRequestId } from '../../../src/protocol/calls/session-numbers.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand, KvCommandReply } from '../../../src/store/kv/commands.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { createEmptyParts } from '../../../src/store/kv/machine-parts.ts';
import { ReplyRoom } from '../../../src/store/replica/reply-room.ts';

const ROOM_UNITS = 16_000;

/** A leader's log and state. Entries stay in flight until `commit`. */
class Leader {
  readonly machine = new KvMachine(
    createEmptyParts({ sessions: 1_000, sessionReplies: 512, sessionReplyUnits: ROOM_UNITS }),
  );
  readonly log: string[] = [];
  index = asLogIndex(0);
  readonly #room = new ReplyRoom(1, this);

  open(): SessionRequestId {
    this.log.push(encodeKvCommand({ type: 'open-session' }));
    this.commit();
    return { session: this.index, sequence: 1, acknowledged: 0 };
  }

  append(command: Exclude<KvCommand, { type: 'open-session' }>): this {
    const data = encodeKvCommand(command);
    this.#room.append(data, [{ data, request: command.request }], (entry) => ({
      ok: true,
      at: { index: asLogIndex(this.log.push(entry)) },
    }));
    return this;
  }

  swap(
    request: SessionRequestId,
    units: number,
    key = `${request.session}/${request.sequence}`,
  ): this {
    return this.append({ type: 'cas', key, expect: null, value: 'x'.repeat(units), request });
  }

  /** Returns the last reply. */
  commit(): KvCommandReply | undefined {
    let reply: KvCommandReply | undefined;
    for (const data of this.log.slice(this.index)) {
      this.index = asLogIndex(this.index + 1);
      ({ reply } = this.machine.apply(this.index, data));
    }
    return reply;
  }

  runPrograms(count: number, units: number): readonly SessionRequestId[] {
    return Array.from({ length: count }, () => {
      const request = this.open();
      this.swap(request, units).commit();
      return request;
    });
  }

  readonly keeps = ({ session, sequence }: SessionRequestId): boolean =>
    (this.machine.keptReply(session, sequence)?.reply.type ?? 'session-expired') !==
    'session-expired';
}

describe('the room for replies', () => {
  it('loses its oldest replies to new ones', () => {
    const leader = new Leader();
    expect(leader.runPrograms(6, ROOM_UNITS / 4).map(leader.keeps)).toEqual([
      false,
      false,
      true,
      true,
      true,
      true,
    ]);
  });

  it('keeps the small reply of a recent session while large ones come and go', () => {
    const leader = new Leader();
    const programs = [...leader.runPrograms(1, 100), ...leader.runPrograms(4, 7_000)];
    expect(programs.map(leader.keeps)).toEqual([true, false, false, true, true]);
  });

  it('takes small replies first if their sessions are no longer recent', () => {
    const leader = new Leader();
    const small = leader.runPrograms(100, 100);
    const large = leader.runPrograms(1, 7_000);
    expect([...small.slice(0, 1), ...small.slice(-1), ...large].map(leader.keeps)).toEqual([
      false,
      true,
      true,
    ]);
    expect(leader.machine.keptReplies.units).toBeLessThanOrEqual(ROOM_UNITS);
  });

  it('is wholly available to writes in flight, and costs them no entry once they have it', () => {
    const leader = new Leader();
    leader.runPrograms(200, 100);
    const live = Array.from({ length: 4 }, () => leader.open());
    for (const sequence of [1, 2, 3]) {
      const requests = live.map(({ session }) => ({
        session,
        sequence,
        acknowledged: sequence - 1,
      }));
      for (const request of requests) leader.swap(request, ROOM_UNITS / 4);
      if (sequence > 1) expect(leader.log.length - leader.index).toBe(4);
      leader.commit();
      expect(requests.every(leader.keeps)).toBe(true);
    }
  });

  it.each(['cas', 'transaction'] as const)('takes the value that a failed %s returns', (type) => {
    const leader = new Leader();
    leader.append({ type: 'put', key: 'large', value: 'x'.repeat(5_000), request: null });
    leader.runPrograms(200, 100);
    const request = leader.open();
    const query = {
      start: 'large',
      end: null,
      prefix: null,
      limit: 1,
      keysOnly: false,
      countOnly: false,
      reverse: false,
    };

    const compares = [{ key: 'large', target: 'version', result: 'equal', operand: 0 }] as const;
    if (type === 'cas') {
      leader.swap(request, 1, 'large');
    } else {
      leader.append({ type, compares, success: [], failure: [{ type: 'range', query }], request });
    }

    leader.commit();
    expect(leader.keeps(request)).toBe(true);
  });

  it('has space for a reply that a write in flight enlarges', () => {
    const leader = new Leader();
    leader.runPrograms(200, 100);
    const request = leader.open();
    leader
      .append({ type: 'put', key: 'new', value: 'x'.repeat(900), request: null })
      .swap(request, 1, 'new')
      .commit();
    expect(leader.keeps(request)).toBe(true);
  });

  it('gives up nothing for a reply that cannot fit', () => {
    const leader = new Leader();
    const earlier = leader.runPrograms(3, 1_000);
    leader.runPrograms(1, ROOM_UNITS + 1);
    expect(earlier.every(leader.keeps)).toBe(true);
  });
});

describe('a session whose replies were freed', () => {
  it('applies no write twice, deletes no key, and takes further writes', () => {
    const leader = new Leader();
    const request = leader.open();
    leader.swap(request, ROOM_UNITS, 'freed-replies/');
    leader.runPrograms(1, 100);
    expect(leader.swap(request, 1).commit()).toEqual({ type: 'session-expired' });
    expect(leader.machine.revision).toBe(2);
    expect(leader.swap({ ...request, sequence: 2 }, 1).commit()).toMatchObject({ swapped: true });
  });

  it('expires as a whole if it had skipped a number, so that no write overtakes the missing one', () => {
    const leader = new Leader();
    const request = leader.open();
    leader.swap({ ...request, sequence: 2 }, ROOM_UNITS);
    expect(leader.runPrograms(1, 100).map(leader.keeps)).toEqual([true]);
    for (const sequence of [1, 2, 3]) {
      expect(leader.swap({ ...request, sequence }, 1).commit()).toEqual({
        type: 'session-expired',
      });
    }
  });
});
