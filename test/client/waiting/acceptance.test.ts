/**
 * The programs that the rules for waiting calls must serve. This list is the whole bar: another
 * program that fails is a limit for the manual, unless it gets a wrong result.
 */
import { expect, it } from 'vitest';
import type { CallOptions } from '../../../src/client/kv-client.ts';
import { times } from '../../support/many-calls.ts';
import { searchCases } from '../../support/search-size.ts';
import {
  CAPACITY,
  type CallRecord,
  type Group,
  type Method,
  VirtualServer,
} from './virtual-server.ts';

/** How the calls of a program limit their time. */
const LIMITS = {
  none: (): CallOptions => ({}),
  deadline: (_: VirtualServer, ms = 2_000): CallOptions => ({ deadlineMs: ms }),
  signal: (server: VirtualServer, ms = 2_000): CallOptions => ({ signal: server.timeout(ms) }),
};

type Limit = (server: VirtualServer, ms?: number) => CallOptions;
type Program = (server: VirtualServer, limit: Limit) => unknown;
type Measure = (calls: readonly CallRecord[]) => number;

interface Row {
  readonly name: string;
  readonly limits: readonly (keyof typeof LIMITS)[];
  readonly program: Program;
  readonly measure: Measure;
  /** The least that `measure` may return. */
  readonly bar: number;
  /** Whether `npm test` runs it too. */
  readonly isQuick?: true;
}

const ALL = ['none', 'deadline', 'signal'] as const;
const TIMED = ['deadline', 'signal'] as const;
const PUTS = CAPACITY.put;
const GETS = CAPACITY.get;

const countOk = (calls: readonly CallRecord[]): number =>
  calls.filter(({ outcome }) => outcome === 'ok').length;

/** The share of a group's calls that succeed, among those made from `fromMs` on. */
function success(group: Group = 'main', fromMs = 0): Measure {
  return (calls) => {
    const some = calls.filter((call) => call.group === group && call.calledAt >= fromMs);
    return countOk(some) / some.length;
  };
}

/** The successes between two times, as a share of what the cluster can do. */
function throughput(perSecond: number, fromMs: number, toMs: number): Measure {
  return (calls) => {
    const some = calls.filter(({ endedAt }) => endedAt >= fromMs && endedAt < toMs);
    return countOk(some) / ((perSecond * (toMs - fromMs)) / 1_000);
  };
}

interface Load {
  readonly hasOneKey?: true;
  readonly limitMs?: number;
  /** The outage begins after a second. */
  readonly outageMs?: number;
}

function steady(method: Method, perSecond: number, seconds: number, load: Load = {}): Program {
  return (server, limit) => {
    if (load.outageMs !== undefined) server.hang(1_000, load.outageMs);
    return server.serve(perSecond, seconds, (id) =>
      server.call(method, load.hasOneKey ? 'k' : `k${id}`, limit(server, load.limitMs)),
    );
  };
}

/** Puts at twice the capacity. A few of them have 30 s, and a few requests take a lock. */
function mixed(server: VirtualServer, limit: Limit, seconds = 8): Promise<void> {
  return server.serve(2 * PUTS, seconds, (id) => {
    if (id % 1_000 === 0) server.call('lock', `job${id}`, {}, 'patient');
    if (id % 50 === 0) server.call('put', `p${id}`, limit(server, 30_000), 'patient');
    else server.call('put', `k${id}`, limit(server));
  });
}

/** Hurried puts, as of a health check. */
function probe(
  server: VirtualServer,
  perSecond: number,
  seconds: number,
  ms: number,
): Promise<void> {
  return server.serve(perSecond, seconds, (id) =>
    server.call('put', `h${id}`, { signal: server.timeout(ms) }, 'probe'),
  );
}

const ROWS: readonly Row[] = [
  {
    name: 'puts at 70 % of the capacity, through a failover of 1.3 s',
    limits: ALL,
    program: steady('put', 0.7 * PUTS, 4, { outageMs: 1_300 }),
    measure: success(),
    bar: 1,
  },
  {
    name: 'puts at 70 % of the capacity, after an outage of 6 s',
    limits: ALL,
    program: steady('put', 0.7 * PUTS, 11, { outageMs: 6_000 }),
    measure: success('main', 7_000),
    bar: 0.95,
    isQuick: true,
  },
  {
    name: 'puts at twice the capacity',
    limits: TIMED,
    program: steady('put', 2 * PUTS, 9),
    measure: throughput(PUTS, 6_000, 9_000),
    bar: 0.8,
  },
  {
    name: 'puts with 1 s at twice the capacity',
    limits: TIMED,
    program: steady('put', 2 * PUTS, 6, { limitMs: 1_000 }),
    measure: throughput(PUTS, 3_000, 6_000),
    bar: 0.8,
  },
  {
    name: 'puts to one key at twice its capacity',
    limits: TIMED,
    program: steady('put', 1.5 * PUTS, 9, { hasOneKey: true }),
    measure: throughput(0.75 * PUTS, 6_000, 9_000),
    bar: 0.7,
  },
  {
    name: 'gets with 1 s at twice the capacity',
    limits: TIMED,
    program: steady('get', 2 * GETS, 5, { limitMs: 1_000 }),
    measure: throughput(GETS, 3_000, 5_000),
    bar: 0.8,
  },
  {
    name: 'updates of one key at twice its capacity',
    limits: TIMED,
    program: steady('update', 2 * CAPACITY.update, 60, { hasOneKey: true }),
    measure: throughput(CAPACITY.update, 20_000, 60_000),
    bar: 0.8,
    isQuick: true,
  },
  {
    name: 'puts with 30 s and locks, among puts at twice the capacity',
    limits: ['deadline'],
    program: mixed,
    measure: success('patient'),
    bar: 1,
  },
  {
    name: 'a job of 15,000 puts in steps with one signal, beside hurried puts',
    limits: ['signal'],
    program: (server) => {
      const { signal } = new AbortController();
      const job = server.serve(5_000, 3, (id) => server.call('put', `k${id % 1_000}`, { signal }));
      return Promise.all([job, probe(server, 20, 6, 500)]);
    },
    measure: success(),
    bar: 1,
  },
  {
    name: 'puts with a signal and a deadline of 30 s, among puts at twice the capacity',
    limits: ['signal'],
    program: (server, limit) => {
      const withDeadline: Limit = (_, ms) => ({
        ...limit(server, ms),
        ...(ms && { deadlineMs: ms }),
      });
      return mixed(server, withDeadline, 5);
    },
    measure: success('patient'),
    bar: 1,
  },
  {
    name: 'a loop of 3,000 puts at the end of an outage, beside hurried puts',
    limits: ['signal'],
    program: async (server, limit) => {
      server.hang(500, 3_000);
      const probes = probe(server, 50, 5, 1_000);
      await server.sleep(3_200);

      const options = limit(server, 60_000);
      times(3_000, (id) => server.call('put', `k${id}`, options));
      await probes;
    },
    measure: success(),
    bar: 1,
  },
  {
    name: 'puts at 70 % of the capacity, through an outage of 1.8 s',
    limits: TIMED,
    program: steady('put', 0.7 * PUTS, 5, { outageMs: 1_800 }),
    measure: success(),
    bar: 1,
  },
  {
    name: 'a loop of 10,000 puts that needs 90 % of its deadline',
    limits: ['deadline'],
    program: (server, limit) =>
      times(10_000, (id) => server.call('put', `k${id}`, limit(server, 4_700))),
    measure: success(),
    bar: 1,
  },
  {
    name: 'puts with signals of 30 s and locks, among puts at twice the capacity',
    limits: ['signal'],
    program: mixed,
    measure: success('patient'),
    bar: 1,
  },
  {
    name: 'puts with signals of 30 s beside hurried puts, through an outage of 3 s',
    limits: ['signal'],
    program: (server, limit) => {
      const patient = steady('put', PUTS / 5, 10, { limitMs: 30_000, outageMs: 3_000 });
      return Promise.all([patient(server, limit), probe(server, 50, 10, 1_000)]);
    },
    measure: success(),
    bar: 1,
  },
  {
    name: 'gets at twice the capacity, with less than two round trips',
    limits: ['deadline'],
    program: steady('get', 2 * GETS, 3, { limitMs: 150 }),
    measure: throughput(GETS, 1_500, 3_000),
    bar: 0.8,
  },
  {
    name: 'updates of one key at three times its capacity, after an outage of 7 s',
    limits: ['none'],
    program: steady('update', 3 * CAPACITY.update, 30, { hasOneKey: true, outageMs: 7_000 }),
    measure: throughput(CAPACITY.update, 15_000, 30_000),
    bar: 0.8,
    isQuick: true,
  },
  {
    name: 'puts with 1 s at twice the capacity, in loops of 320',
    limits: TIMED,
    program: (server, limit) =>
      server.serve(PUTS / 160, 7, (loop) =>
        times(320, (id) => server.call('put', `k${loop}/${id}`, limit(server, 1_000))),
      ),
    measure: throughput(PUTS, 4_000, 7_000),
    bar: 0.8,
  },
];

const CASES = searchCases(
  ROWS,
  ROWS.filter(({ isQuick }) => isQuick),
).flatMap((row) => row.limits.map((limit) => [row.name, limit, row] as const));

it.each(CASES)('serves %s (limit: %s)', async (_, limit, { program, measure, bar }) => {
  const { calls, broken } = await VirtualServer.run((server) => program(server, LIMITS[limit]));

  expect(broken).toEqual([]);
  expect(measure(calls)).toBeGreaterThanOrEqual(bar);
});
