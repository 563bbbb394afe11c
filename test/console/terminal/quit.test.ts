import { describe, expect, it } from 'vitest';
import { ConsoleBench, has } from '../../support/console-bench.ts';
import { consoleState, press, promptOf, screenText } from '../../support/console-state.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeClusterStatus, fakeFault } from '../../support/fake-picture.ts';

it('names the faults that end with the console, and not those of others', async () => {
  const driver = new FakeDriver(fakeClusterStatus(5));
  driver.isOwner = false;
  driver.act = async () => {
    driver.setClusterStatus({
      ...driver.status(),
      faults: [fakeFault(1, 'kill n5'), fakeFault(2, 'isolate n2')],
    });
    return { text: 'isolated n2', fault: 2 };
  };

  const bench = new ConsoleBench(driver, 120, 40, { writable: true });
  await bench.output.until(has('LEADER'));
  await bench.type(':isolate n2\r', has('2 faults', '> isolate n2', 'isolated n2'));
  bench.input.write('q');
  expect(await bench.ended).toEqual({
    exitCode: 0,
    reason: 'The faults of this console end with it: isolate n2.',
  });
});

it('says in the question at 80 columns that the nodes stop, and takes the key that keeps them running', () => {
  const state = consoleState({ columns: 80, rows: 24 });
  expect(screenText(press(state, ['q']).state)).toMatch(
    /quit: 5 nodes stop.*; d quits and keeps them running +y\/N/,
  );
  expect(press(state, ['q', 'd']).effects).toEqual([{ type: 'quit', detach: true }]);
});

describe.each([true, false])('d in a console that owns its nodes: %s', (ownsNodes) => {
  const state = { ...consoleState(), ownsNodes };
  const quits = (keys: readonly string[], gapMs?: number) =>
    press(state, keys, gapMs).effects.filter(({ type }) => type === 'quit');

  it('asks, and only y confirms', () => {
    expect(screenText(press(state, ['4', 'd']).state)).toMatch(
      /quit: the nodes keep running.* y\/N/,
    );
    for (const keys of ['dy', 'dyy']) {
      expect(quits([keys])).toEqual([{ type: 'quit', detach: true }]);
    }
    for (const next of [[], ['d'], ['d', 'd'], ['enter'], ['escape', 'y'], ['n', 'y']]) {
      expect(quits(['d', ...next])).toEqual([]);
    }
  });

  it.each(['dynamic', 'dying', 'del', 'today', 'lady', 'already'])(
    'does not quit when %s is typed',
    (text) => {
      for (const gapMs of [120, 400]) {
        expect(quits([text], gapMs)).toEqual([]);
        expect(promptOf(press(state, [text], gapMs).state)).toBe(text);
      }
    },
  );
});
