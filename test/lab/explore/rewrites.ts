/**
 * Ways to write the same program differently. Each wraps the world of a test, so it applies to
 * every program of programs.ts.
 */
import { callbackify } from 'node:util';
import type { RaftKvClient } from '../../../src/cli/client-library.ts';
import type { ExploreOptions, World } from '../../../src/cli/testing/testing-library.ts';
import { isErrorOfStore } from '../../../src/lab/explore/store-errors.ts';

export interface Rewrite {
  readonly wrap: (world: World) => World;
  readonly options?: ExploreOptions;
}

type Main = (client: RaftKvClient) => unknown;
type Send = (...args: unknown[]) => unknown;
type Around = (method: string, send: Send, args: unknown[]) => unknown;

const DEADLINE_MS = 5_000;
const LOCK_TTL_MS = 10_000;
/** The position of the options of each method that has a deadline. */
const OPTIONS_AT: Readonly<Record<string, number>> = {
  get: 1,
  put: 2,
  delete: 1,
  range: 1,
  transaction: 1,
  update: 2,
  entries: 1,
};
const STREAMS = ['watch', 'entries'];

function intercept<T extends object>(target: T, around: Around): T {
  return new Proxy(target, {
    get: (_, name: string) => {
      const send = Reflect.get(target, name) as Send;
      return (...args: unknown[]) =>
        name === 'election' ? intercept(Object(send(...args)), around) : around(name, send, args);
    },
  });
}

function withMain(world: World, rewrite: (main: Main) => Main): World {
  return {
    ...world,
    spawn: (name, main, options) => world.spawn(name, rewrite(main) as typeof main, options),
  };
}

const withCalls = (world: World, around: Around): World =>
  withMain(world, (main) => (client) => main(intercept(client, around)));

const helpers: Rewrite = { wrap: (world) => withCalls(world, (_, send, args) => send(...args)) };

/** Its store waits before each call, so the callers are on no synchronous stack. */
class App {
  readonly #ready = Promise.resolve();
  readonly #store: RaftKvClient;

  constructor(client: RaftKvClient) {
    this.#store = intercept(client, (method, send, args) =>
      STREAMS.includes(method) ? send(...args) : this.#call(send, args),
    );
  }

  async run(main: Main): Promise<unknown> {
    return await main(this.#store);
  }

  async #call(send: Send, args: unknown[]): Promise<unknown> {
    await this.#ready;
    return await send(...args);
  }
}

const asClass: Rewrite = {
  wrap: (world) => withMain(world, (main) => (client) => new App(client).run(main)),
};

/**
 * `main` starts a timer and returns. The service exits where an error of the store would have ended
 * the program.
 */
const asService: Rewrite = {
  wrap: (world) => ({
    ...world,
    spawn: <T>(name: string, main: (client: RaftKvClient) => T | Promise<T>) =>
      new Promise<T | undefined>((resolve) => {
        const giveUp = (error: unknown): void => {
          if (!isErrorOfStore(error)) throw error;
          resolve(undefined);
          process.exit(0);
        };
        const start: Main = (client) =>
          void setTimeout(() => Promise.resolve(main(client)).then(resolve, giveUp));
        void world.spawn(name, start, { service: true });
      }),
  }),
};

const throughCallback = (work: () => unknown): Promise<unknown> =>
  new Promise((resolve, reject) =>
    callbackify(async () => work())((error, result) => (error ? reject(error) : resolve(result))),
  );

const callbacks: Rewrite = {
  wrap: (world) =>
    withCalls(world, (method, send, args) =>
      STREAMS.includes(method) ? send(...args) : throughCallback(() => send(...args)),
    ),
};

const signals = (ms: number): Rewrite => ({
  wrap: (world) =>
    withCalls(world, (method, send, args) => {
      const at = OPTIONS_AT[method];
      if (at === undefined) return send(...args);
      return send(...args.slice(0, at), {
        ...Object(args[at]),
        deadlineMs: Number.POSITIVE_INFINITY,
        signal: AbortSignal.timeout(ms),
      });
    }),
});

async function makeHarmlessCalls(client: RaftKvClient): Promise<void> {
  for (let calls = 0; calls < 100; calls += 1) {
    try {
      if (calls % 2 === 0) await client.get('unused');
      else await client.delete('unused');
    } catch {
      // The program does not need these calls.
    }
  }
}

/**
 * The test's clock starts after the harmless calls. Its limit on runs stands for a budget that ends
 * after the first round.
 */
const afterHarmlessCalls: Rewrite = {
  options: { maxRuns: 16 },
  wrap: (world) => {
    const starts: Promise<void>[] = [];
    const late = withMain(world, (main) => {
      const { promise, resolve } = Promise.withResolvers<void>();
      starts.push(promise);
      return async (client) => {
        await makeHarmlessCalls(client);
        resolve();
        return await main(client);
      };
    });
    return { ...late, sleep: (ms) => Promise.all(starts).then(() => world.sleep(ms)) };
  },
};

const slower = (factor: number): Rewrite => ({
  options: { timeoutMs: 30_000 * factor },
  wrap: (world) => {
    const timed: World = {
      ...world,
      sleep: (ms) => world.sleep(ms * factor),
      spawn: (name, main, options) =>
        world.spawn(name, main, { ...options, defaultDeadlineMs: DEADLINE_MS * factor }),
    };
    return withCalls(timed, (method, send, args) => {
      if (method !== 'lock' && method !== 'campaign') return send(...args);
      const { ttlMs = LOCK_TTL_MS } = Object(args[1]);
      return send(args[0], { ttlMs: ttlMs * factor });
    });
  },
});

/** The calls that `inner` adds also pass through `outer`. */
const both = (outer: Rewrite, inner: Rewrite): Rewrite => ({
  wrap: (world) => inner.wrap(outer.wrap(world)),
  options: { ...outer.options, ...inner.options },
});

export const REWRITES = {
  'through helpers': helpers,
  'as a class': asClass,
  'as a service': asService,
  'with callbacks': callbacks,
  'with signals': signals(DEADLINE_MS),
  'after harmless calls': afterHarmlessCalls,
  '10 times as slow': slower(10),
  '100 times as slow': slower(100),
} as const satisfies Record<string, Rewrite>;

export const COMBINED_REWRITES = {
  'through helpers, after harmless calls': both(helpers, afterHarmlessCalls),
  'as a class, after harmless calls': both(asClass, afterHarmlessCalls),
  'with signals, 10 times as slow': both(slower(10), signals(10 * DEADLINE_MS)),
} as const satisfies Record<string, Rewrite>;
