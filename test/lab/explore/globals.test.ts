import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { explore } from '../../../src/cli/testing/testing-library.ts';
import { NODE_PROGRAMS } from './node-programs.ts';

const SLOW = { timeout: 60_000 };

const runAsProgram = (main: () => unknown): Promise<unknown> =>
  explore((world) => world.spawn('app', main), { log: () => {}, file: false, replay: 'no faults' });

it.each(Object.entries(NODE_PROGRAMS))(
  'gives the same output as in Node: %s',
  SLOW,
  async (_, program) => {
    const record = async (output: unknown[]): Promise<void> => {
      try {
        output.push(await program((value) => output.push(value)));
      } catch (error) {
        const { name, code } = Object(error);
        output.push({ name, code });
      }
      await nextTurn();
      // The program's own timers are due earlier. A program that was wrongly ended does not get
      // past this one.
      output.push(await sleep(5, 'still alive'));
    };

    const real: unknown[] = [];
    const virtual: unknown[] = [];
    await record(real);
    await runAsProgram(() => record(virtual));
    expect(virtual).toEqual(real);
  },
);

it.each<[string, (run: () => void) => unknown]>([
  ['a timer', (run) => setTimeout(run)],
  ['a tick', (run) => process.nextTick(run)],
  ['a microtask', (run) => queueMicrotask(run)],
  ['an event listener', (run) => AbortSignal.timeout(1).addEventListener('abort', run)],
  ['a subclass of Promise', (run) => class extends Promise<void> {}.resolve().then(run)],
])('ends a program that does not catch an error in %s', SLOW, async (_, schedule) => {
  const main = (): unknown => {
    schedule(() => JSON.parse('{'));
    return sleep(5);
  };
  await expect(runAsProgram(main)).rejects.toThrow(/SyntaxError.*Thrown by app/s);
});
