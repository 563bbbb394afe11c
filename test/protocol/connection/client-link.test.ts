import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { realClock } from '../../../src/base/clock.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import { SILENCE_MS } from '../../../src/protocol/connection/client-link.ts';
import { nameClient } from '../../../src/protocol/connection/client-name.ts';
import { ClientFilter } from '../../../src/protocol/fault/client-filter.ts';
import type { ClientWrite } from '../../../src/protocol/fault/client-write.ts';
import type { ClientFaultEffect } from '../../../src/protocol/fault/plan.ts';
import { ClientTable, MAX_CLIENT_ROWS } from '../../../src/store/net/clients/client-table.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function node(leases = new Set<string>()) {
  const faults = new ClientFilter(createSeededRandom(1));
  const table = new ClientTable(faults, (lease) => leases.has(lease), realClock);
  const set = (...effects: ClientFaultEffect[]): void =>
    faults.set(
      effects.map((effect) => ({ id: '1', client: 'web', nodes: [], until: null, ...effect })),
    );

  const connect = (name = 'web') => {
    const seen: (number | 'closed')[] = [];
    const closers: (() => void)[] = [];
    const terminate = (): void => void seen.push('closed');
    const link = table.join({
      name,
      port: 'etcd',
      isExempt: false,
      terminate,
      whenClosed: (run) => closers.push(run),
    });

    const send = (message: number, bytes = 1): void =>
      link.pass('replies', bytes, () => seen.push(message));
    return { link, seen, send, leave: () => closers[0]?.() };
  };

  return { table, set, connect };
}

const PUT: ClientWrite = { method: 'put', keys: ['a/1'] };
const CUT: ClientFaultEffect = { effect: 'cut', direction: 'replies' };
const SLOW: ClientFaultEffect = { effect: 'delay', direction: 'replies', delayMs: [10, 500] };

describe('a delay', () => {
  it('keeps the order of messages, also when it is healed', () => {
    const { connect, set, table } = node();
    const { seen, send } = connect();
    const messages = Array.from({ length: 200 }, (_, at) => at);
    set(SLOW);
    for (const message of messages) {
      if (message === 150) {
        expect(seen.length).toBeGreaterThan(0);
        expect(seen.length).toBeLessThan(150);
        set();
      }
      send(message);
      vi.advanceTimersByTime(7);
    }

    expect(seen).toEqual(messages);
    expect([table.heldBytes, table.disturbed.size]).toEqual([0, 0]);
  });

  it.each([
    ['many', 1, LIMITS.heldMessages],
    ['large', LIMITS.sendBufferBytes, 2],
  ])('closes a connection with too %s messages', (_, bytes, room) => {
    const { connect, set, table } = node();
    const { seen, send } = connect();
    set(SLOW);
    for (let sent = 0; sent < room; sent += 1) send(sent, bytes);
    expect(seen).toEqual([]);
    send(room, bytes);
    send(room + 1, bytes);
    vi.advanceTimersByTime(1_000);
    expect([seen, table.heldBytes]).toEqual([['closed'], 0]);
  });
});

describe('a cut', () => {
  it('closes at its end only the connections that have lost a message', () => {
    const { connect, set } = node();
    const busy = connect();
    const idle = connect();
    const other = connect('other');
    set(CUT);
    busy.send(1);
    other.send(1);
    set(CUT, SLOW);
    expect(busy.seen).toEqual([]);
    set();
    idle.send(2);
    expect([busy.seen, idle.seen, other.seen]).toEqual([['closed'], [2], [1]]);
  });

  it('is noticed while it lasts', () => {
    const { connect, set } = node();
    const { seen, send } = connect();
    set(CUT);
    send(1);
    vi.advanceTimersByTime(SILENCE_MS);
    expect(seen).toEqual(['closed']);
  });
});

describe('lost replies', () => {
  it('are counted across connections and repeated plans, and time out', async () => {
    const { connect, set } = node();
    const twice: ClientFaultEffect = { effect: 'lose-reply', share: 1, count: 2 };
    const timedOut = vi.fn();
    const lost = [1, 2, 3].map(() => {
      set(twice);
      return connect().link.loseReply(PUT)?.then(timedOut) !== undefined;
    });

    expect(lost).toEqual([true, true, false]);
    await vi.advanceTimersByTimeAsync(SILENCE_MS - 1);
    expect(timedOut).not.toHaveBeenCalled();
    await vi.advanceTimersByTimeAsync(1);
    expect(timedOut).toHaveBeenCalledTimes(2);
  });

  it('hit the n-th write that has the method and the prefix', () => {
    const { connect, set } = node();
    const { link } = connect();
    set({ effect: 'lose-reply', share: 1, count: 1, method: 'put', prefix: 'a/', nth: 2 });
    const writes: ClientWrite[] = [
      { method: 'put', keys: ['b/1'] },
      PUT,
      { method: 'txn', keys: ['a/1'] },
      PUT,
      PUT,
    ];

    expect(writes.map((write) => link.loseReply(write) !== null)).toEqual([
      false,
      false,
      false,
      true,
      false,
    ]);
  });

  it('are the same for the same seed, also if the plan is sent again', () => {
    const draw = (seed: number, isResent: boolean): boolean[] => {
      const { connect, set } = node();
      const { link } = connect();
      return Array.from({ length: 40 }, (_, at) => {
        if (at === 0 || isResent) set({ effect: 'lose-reply', share: 0.5, count: null, seed });
        return link.loseReply(PUT) !== null;
      });
    };
    expect(draw(7, true)).toEqual(draw(7, false));
    expect(draw(8, false)).not.toEqual(draw(7, false));
  });

  it('hit about their share', () => {
    const { connect, set } = node();
    const { link } = connect();
    set({ effect: 'lose-reply', share: 0.3, count: null });
    expect(
      Array.from({ length: 1_000 }, () => link.loseReply(PUT)).filter(Boolean).length / 1_000,
    ).toBeCloseTo(0.3, 1);
  });
});

describe('the table', () => {
  it('is bounded, and a client that has left makes room', () => {
    const { connect, table } = node();
    const [first] = Array.from({ length: MAX_CLIENT_ROWS + 50 }, (_, at) => connect(`c${at}`));
    expect(table.list(new Map())).toHaveLength(MAX_CLIENT_ROWS + 1);
    expect(table.list(new Map()).at(-1)).toMatchObject({ name: null, connections: 50 });
    first?.leave();
    connect('late');
    expect(table.list(new Map()).map(({ name }) => name)).toContain('late');
    expect(table.list(new Map())).toHaveLength(MAX_CLIENT_ROWS + 1);
  });

  it('has the recent rate and the live leases', () => {
    const { connect, table } = node(new Set(['7']));
    const { link } = connect();
    for (const lease of ['7', '7', '8']) link.noteLease(lease);
    for (const calls of [900, ...Array<number>(8).fill(20)]) {
      link.counters.calls += calls;
      vi.advanceTimersByTime(1_000);
    }
    expect(table.list(new Map())).toMatchObject([{ calls: 1_060, callsPerSecond: 20, leases: 1 }]);
  });
});

it.each([
  ['client', 'web', 'web'],
  ['anonymous', '%E8%AE%A2%E5%8D%95', '订单'],
  ['billing', 'web', 'billing'],
  ['client', '%1B%5B2J', 'client'],
  ['client', '%E8', 'client'],
])('a login named %s that calls itself %s is %s', (name, header, expected) => {
  expect(nameClient({ role: 'client', name }, header)).toBe(expected);
});
