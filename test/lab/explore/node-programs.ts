/// <reference lib="esnext.array" />
/**
 * Small programs that use Node's asynchronous features. Their output does not depend on the speed
 * of the machine.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { randomBytes, randomFill, randomFillSync, randomInt, randomUUID } from 'node:crypto';
import { EventEmitter, on, once } from 'node:events';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import {
  setInterval as every,
  setImmediate as nextTurn,
  scheduler,
  setTimeout as sleep,
} from 'node:timers/promises';
import { callbackify, isDeepStrictEqual, promisify } from 'node:util';
import { JSONRPCClient } from 'json-rpc-2.0';
import { z } from 'zod';

type Print = (value: unknown) => void;

class Task<T> extends Promise<T> {}

const failLater = (): Promise<never> => sleep(2).then(() => Promise.reject(new RangeError('late')));
const storage = new AsyncLocalStorage<number>();
const storeIn = (schedule: (run: () => void) => unknown): Promise<unknown> =>
  new Promise((resolve) => storage.run(7, () => schedule(() => resolve(storage.getStore()))));

/** The output is what a program prints, and then its result or its error. */
export const NODE_PROGRAMS: Readonly<Record<string, (print: Print) => unknown>> = {
  'for await over promises': async (print) => {
    for await (const value of [1, failLater()]) print(value);
  },
  'Array.fromAsync': () => Array.fromAsync([failLater()]),
  'a subclass of Promise': () =>
    new Task((resolve, reject) => void failLater().then(resolve, reject)).finally(() => {}),
  'a generator that delegates to promises': () =>
    (async function* () {
      yield* [failLater()];
    })().next(),
  'the loser of a race': () => Promise.race([failLater(), 'first']),
  'Promise.all with two errors': () => Promise.all([failLater(), failLater()]),
  'Promise.any': () => Promise.any([failLater(), failLater()]),
  'a handler that is added after several ticks': async () => {
    const rejected = Promise.reject(new RangeError('early'));
    for (let tick = 0; tick < 20; tick += 1) {
      await new Promise((resolve) => process.nextTick(resolve));
    }
    return rejected;
  },
  'await using': async (print) => {
    await using _ = { [Symbol.asyncDispose]: () => sleep(1, 'disposed').then(print) };
    await failLater();
  },
  'ticks before promises in a timer': (print) =>
    void setTimeout(() => {
      void Promise.resolve('promise').then(print);
      queueMicrotask(() => print('microtask'));
      process.nextTick(print, 'tick');
    }),
  'a long chain of ticks before an immediate': async (print) => {
    setImmediate(print, 'immediate');
    for (let tick = 0; tick < 200; tick += 1) {
      await new Promise((resolve) => process.nextTick(resolve));
    }
    print('ticks');
  },
  'promises between two timers': (print) => {
    for (const name of ['a', 'b']) {
      setTimeout(() => void Promise.resolve(print(name)).then(() => print(`after ${name}`)), 1);
    }
  },
  'a timer that clears the next one': (print) => {
    setTimeout(() => clearTimeout(String(second)), 1);
    const second = setTimeout(print, 1, 'second');
  },
  'an interval that clears itself': () =>
    new Promise((resolve) => {
      let count = 0;
      setInterval(function (this: NodeJS.Timeout) {
        count += 1;
        if (count === 3) resolve([clearInterval(this), count]);
      }, 1);
    }),
  'a refresh after the timer has fired': async () => {
    const events = new EventEmitter();
    const timer = setTimeout(() => events.emit('fired', 'again'), 1);
    await once(events, 'fired');
    timer.refresh();
    return once(events, 'fired');
  },
  'the handle of a timer': (print) => {
    const timer = setTimeout(print, 1, 'fired');
    return [timer.hasRef(), timer.unref().hasRef(), timer.close() === timer];
  },
  'a timer without a callback': () => setTimeout(undefined as never),
  'an interval as an iterator': async (print) => {
    const ticks = every(1, 'tick');
    await ticks.next();
    await sleep(5);
    print(await Promise.race([ticks.next(), nextTurn('not kept')]));
    return ticks.return?.();
  },
  'an aborted interval': () => every(1_000, '', { signal: AbortSignal.timeout(1) }).next(),
  'the scheduler': () => scheduler.yield().then(() => scheduler.wait(2)),
  'AbortSignal.any': () => sleep(1_000, '', { signal: AbortSignal.any([AbortSignal.timeout(1)]) }),
  'promisify and callbackify': () => promisify(callbackify(failLater))(),
  'AsyncLocalStorage in callbacks': () =>
    Promise.all([setTimeout, setImmediate, queueMicrotask, process.nextTick].map(storeIn)),
  'AsyncLocalStorage in a listener of a timeout': () =>
    storeIn((run) => AbortSignal.timeout(1).addEventListener('abort', run)),
  'events as an iterator': async (print) => {
    const events = new EventEmitter({ captureRejections: true }).on('job', failLater);
    setImmediate(() => events.emit('job', 1));
    for await (const event of on(events, 'job')) print(event);
  },
  'a pipeline': () =>
    pipeline(Readable.from([1, 2]).map(failLater, { concurrency: 2 }), (source) =>
      Array.fromAsync(source),
    ),
  'web streams': () =>
    Array.fromAsync(new ReadableStream({ pull: failLater }).pipeThrough(new TransformStream())),
  dates: () => [
    new Date().constructor === Date,
    isDeepStrictEqual(structuredClone(new Date(5)), new Date(5)),
  ],
  clocks: async () => {
    const time = process.hrtime();
    const uptime = process.uptime();
    await sleep(3);
    return [process.hrtime(time).some((part) => part > 0), process.uptime() > uptime];
  },
  'random ids': () => [
    z.uuidv4().safeParse(randomUUID()).success,
    randomUUID() === crypto.randomUUID(),
    randomInt(4, 5),
  ],
  'random bytes with a callback': async () =>
    [await promisify(randomBytes)(5), await promisify(randomFill)(Buffer.alloc(3))].map(
      (bytes) => Object(bytes).length,
    ),
  'random bytes in a part of an array': () =>
    randomFillSync(new Uint16Array(4), 1, 2).filter((_, at) => at % 3 === 0),
  'an invalid number of random bytes': () => randomBytes(-1),
  'the package zod': () => z.string().refine(failLater).parseAsync(''),
  'the package json-rpc-2.0': () => new JSONRPCClient(() => {}).timeout(2).request('silent', {}),
};
