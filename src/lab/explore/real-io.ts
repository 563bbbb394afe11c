/** Notices the real I/O of programs, which cannot finish during a run. */
import { createHook } from 'node:async_hooks';
import { currentProgram } from './globals.ts';
import { captureSite } from './source-line.ts';

/** By the types of Node's asynchronous resources. */
const REAL_IO: readonly (readonly [type: RegExp, what: string, isTimer?: true])[] = [
  [/^(?:FSREQ|FILEHANDLE)/, 'a file operation'],
  [
    /^(?:TCP|UDP|TLS|HTTP|GETADDRINFO|GETNAMEINFO|QUERYWRAP|PIPECONNECT|UNDICI)/,
    'a network operation',
  ],
  [/^(?:PROCESSWRAP|WORKER)/, 'another process or thread'],
  // The synchronous functions for random bytes create a resource too.
  [/^(?:ZLIB|(?!RANDOMBYTES)[A-Z0-9]+REQUEST)$/, "a job in Node's thread pool"],
  [/^(?:Timeout|Immediate)$/, 'a real timer', true],
];

const TIMER_ADVICE = [
  'A timer is real if its function was stored before the run began. Look it up at each call: (ms) => promisify(setTimeout)(ms)',
  'The timers of util.debounce and util.throttle are real too, so replace them with setTimeout.',
  'For bluebird, first call Bluebird.config({ asyncHooks: true }) and Bluebird.setScheduler((run) => Promise.resolve().then(run)).',
];

/** Real I/O that a program has started. */
export interface RealIo {
  readonly sentence: string;
  readonly isTimer: boolean;
}

export function adviseOnRealIo(started: readonly RealIo[]): readonly string[] {
  return [
    ...(started.every(({ isTimer }) => isTimer)
      ? []
      : ['Replace it with a fake in memory, or do it before explore().']),
    ...(started.some(({ isTimer }) => isTimer) ? TIMER_ADVICE : []),
  ];
}

/**
 * Records the real I/O of programs until the returned function is called. It slows a run down, so
 * few runs use it.
 */
export function watchRealIo(): () => void {
  const init = (_id: number, type: string): void => {
    const program = type === 'PROMISE' ? undefined : currentProgram.getStore();
    const found = program && REAL_IO.find(([pattern]) => pattern.test(type));
    if (program === undefined || found === undefined) return;

    const [, what, isTimer = false] = found;
    const site = captureSite(init);
    // Test runners collect the output of `console` with timers, for which no program waits.
    if (!/\bat \w*console\./i.test(site.stack ?? '')) program.realIo = { what, isTimer, site };
  };
  const hook = createHook({ init, trackPromises: false }).enable();
  return () => hook.disable();
}
