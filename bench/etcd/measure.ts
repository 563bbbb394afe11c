/**
 * Rounds of loads against stores: the speed of each, and the processor time of an operation by
 * role.
 */
import { readFileSync } from 'node:fs';
import {
  type BenchmarkCallbacks,
  type BenchmarkOperation,
  type BenchmarkOptions,
  type BenchmarkTarget,
  prefillBenchmarkKeys,
  runBenchmarkLoad,
} from '../../src/lab/bench/load.ts';

export interface Servers {
  readonly leader: number;
  readonly followers: readonly number[];
}

export interface Measurable {
  open(): Promise<BenchmarkTarget & { close(): void }>;
  /** Process ids, as the roles are now. */
  servers(): Promise<Servers>;
}

/** One load on one store. */
export interface Trial extends Partial<Pick<BenchmarkOptions, 'mix' | 'valueBytes' | 'readFrom'>> {
  readonly store: Measurable;
  readonly clients: number;
  readonly connections: number;
  /** In place of the mix. */
  readonly operation?: BenchmarkOperation;
  /** Number of operations that one call of `operation` counts as. */
  readonly weight?: number;
  /** Sets up what exists only during a round, and resolves to the function that removes it. */
  readonly surround?: () => Promise<() => void>;
}

export interface Measured {
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
  /**
   * User and system time for one operation, in microseconds: of the leader, of one follower, of the
   * generator.
   */
  readonly leader: number;
  readonly follower: number;
  readonly client: number;
  readonly leaderMiB: number;
  readonly errors: number;
}

type Usage = Readonly<Record<'completed' | 'leader' | 'followers' | 'client', number>>;

const KEYS = 10_000;
/**
 * V8 optimises code after a number of calls, so a fixed time would leave a slow machine cold. A
 * node reaches its steady cost after about 36,000 puts.
 */
const WARM_UP_CALLS = 40_000;
/**
 * Ends a run of counted calls if they fail, or if each is as costly as thousands of puts. A long
 * run gets more time.
 */
const MAX_COUNTED_SECONDS = 60;
const MIN_CALLS_PER_SECOND = 200;
/**
 * The beginning of each round is not measured, since the other store has just had the processors.
 */
const SETTLING_SECONDS = { usual: 0.1, afterSetUp: 0.3 };

/**
 * Returns the rounds of each trial. Their order alternates, so that a drift of the machine affects
 * all alike.
 */
export async function measureInTurn(
  trials: readonly Trial[],
  rounds: number,
  seconds: number,
): Promise<Measured[][]> {
  const all = await Promise.all(
    trials.map(async (trial) => ({
      trial,
      targets: await Promise.all(
        Array.from({ length: trial.connections }, () => trial.store.open()),
      ),
      measured: [] as Measured[],
    })),
  );

  try {
    // Opens the connections.
    await Promise.all(
      all.flatMap(({ targets }) => targets.map((target) => target.put('first', ''))),
    );
    for (let round = 0; round < rounds; round += 1) {
      for (const { trial, targets, measured } of round % 2 === 0 ? all : all.toReversed()) {
        const remove = await trial.surround?.();
        const warmUpSeconds = SETTLING_SECONDS[remove === undefined ? 'usual' : 'afterSetUp'];
        try {
          if (round === 0) await measureCalls(trial, targets, WARM_UP_CALLS);
          measured.push(
            await measure(trial, targets, {
              ...defaultOptions(),
              ...trial,
              seconds,
              warmUpSeconds,
            }),
          );
        } finally {
          remove?.();
        }
      }
    }
    return all.map(({ measured }) => measured);
  } finally {
    for (const target of all.flatMap(({ targets }) => targets)) target.close();
  }
}

/** Measures one client's first puts in a new cluster, after the one that opens its connection. */
export async function measureColdPuts(
  store: Measurable,
  calls: number,
  valueBytes: number,
): Promise<Measured> {
  const target = await store.open();
  try {
    await target.put('first', '');
    return await measureCalls({ store, valueBytes, clients: 1, connections: 1 }, [target], calls);
  } finally {
    target.close();
  }
}

/** Measures a fixed number of calls without a break, after the warm-up. */
export async function measureLongRun(trial: Trial, calls: number): Promise<Measured> {
  const targets = await Promise.all(
    Array.from({ length: trial.connections }, () => trial.store.open()),
  );
  try {
    await measureCalls(trial, targets, WARM_UP_CALLS);
    return await measureCalls(trial, targets, calls);
  } finally {
    for (const target of targets) target.close();
  }
}

/** Writes the keys that reads need. */
export async function prepare(store: Measurable): Promise<void> {
  const target = await store.open();
  await prefillBenchmarkKeys(target, defaultOptions(), () => {});
  target.close();
}

function measureCalls(
  trial: Trial,
  targets: readonly BenchmarkTarget[],
  calls: number,
): Promise<Measured> {
  const enough = new AbortController();
  const seconds = Math.max(MAX_COUNTED_SECONDS, calls / MIN_CALLS_PER_SECOND);
  const options = { ...defaultOptions(), ...trial, seconds, signal: enough.signal };
  return measure(trial, targets, options, {
    progress: (_, operations) => {
      if (operations >= calls) enough.abort();
    },
  });
}

function defaultOptions(): BenchmarkOptions {
  const { signal } = new AbortController();
  return {
    mix: 'put',
    clients: 1,
    seconds: 0,
    warmUpSeconds: 0,
    rate: null,
    valueBytes: 256,
    keys: KEYS,
    signal,
  };
}

async function measure(
  trial: Trial,
  targets: readonly BenchmarkTarget[],
  options: BenchmarkOptions,
  callbacks: Pick<BenchmarkCallbacks, 'progress'> = {},
): Promise<Measured> {
  const { store, operation, weight = 1 } = trial;
  const { leader, followers } = await store.servers();
  const usages: Usage[] = [];
  const measured = async (_: unknown, completed: number): Promise<void> => {
    const { user, system } = process.cpuUsage();
    usages.push({
      completed,
      leader: cpuMicros([leader]),
      followers: cpuMicros(followers),
      client: user + system,
    });
  };

  const { perSecond, latency, errors } = await runBenchmarkLoad(
    targets,
    options,
    { ...callbacks, measured },
    operation,
  );

  const [from, to] = usages;
  if (from === undefined || to === undefined) {
    throw new Error('the load was not measured to its end');
  }

  const each = (name: keyof Usage): number =>
    (to[name] - from[name]) / (to.completed - from.completed) / weight;
  return {
    perSecond: perSecond * weight,
    p50: latency.percentile(0.5),
    p99: latency.percentile(0.99),
    leader: each('leader'),
    follower: followers.length === 0 ? 0 : each('followers') / followers.length,
    client: each('client'),
    leaderMiB: residentMiB(leader),
    errors: [...errors.values()].reduce((sum, count) => sum + count, 0),
  };
}

/** User and system time of the processes (proc(5)); the kernel counts in hundredths of a second. */
export function cpuMicros(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return sum + (Number(fields[11]) + Number(fields[12])) * 10_000;
  }, 0);
}

export function residentMiB(pid: number): number {
  return Math.round(
    Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1_024,
  );
}
