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

const UTC = { timeZone: 'UTC', dateStyle: 'short', timeStyle: 'medium' } as const;
const fromUtc = (text: string): number => Date.parse(`${text.replace(' ', 'T')}Z`);
const inUtc = (time: Temporal.PlainDateTime): number =>
  time.toZonedDateTime('UTC').epochMilliseconds;

it.each<[string, () => number]>([
  ['Temporal.Now.instant', () => Temporal.Now.instant().epochMilliseconds],
  ['Temporal.Now.zonedDateTimeISO', () => Temporal.Now.zonedDateTimeISO().epochMilliseconds],
  ['Temporal.Now.plainDateTimeISO', () => inUtc(Temporal.Now.plainDateTimeISO('UTC'))],
  [
    'Temporal.Now.plainDateISO and plainTimeISO',
    () => inUtc(Temporal.Now.plainDateISO('UTC').toPlainDateTime(Temporal.Now.plainTimeISO('UTC'))),
  ],
  ['Intl.DateTimeFormat.format', () => fromUtc(new Intl.DateTimeFormat('sv', UTC).format())],
  [
    'Intl.DateTimeFormat.formatToParts',
    () =>
      fromUtc(
        new Intl.DateTimeFormat('sv', UTC)
          .formatToParts()
          .map(({ value }) => value)
          .join(''),
      ),
  ],
  ['performance.timeOrigin', () => performance.timeOrigin + performance.now()],
  ['performance.mark', () => performance.timeOrigin + performance.mark('now').startTime],
  ['performance.measure', () => performance.timeOrigin + performance.measure('all').duration],
])('gives %s the virtual time, and only in a program', SLOW, async (_, read) => {
  const offsets: number[] = [];
  await runAsProgram(async () => {
    await sleep(20_000);
    offsets.push(Date.now() - read());
  });
  offsets.push(Date.now() - read());

  expect(offsets.length).toBeGreaterThan(1);
  // Some of these clocks have whole seconds.
  for (const offsetMs of offsets) expect(Math.abs(offsetMs)).toBeLessThan(2_000);
});
