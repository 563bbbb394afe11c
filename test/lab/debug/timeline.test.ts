import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { InvariantViolation } from '../../../src/base/assert.ts';
import { UsageError } from '../../../src/base/usage-error.ts';
import { FLIGHT_VERBS } from '../../../src/cluster/trace/debugger.ts';
import { DebugDriver } from '../../../src/lab/debug/debug-driver.ts';
import { loadScenario, requestName } from '../../../src/lab/debug/load-scenario.ts';
import { DebugSession } from '../../../src/lab/debug/session.ts';
import { Timeline } from '../../../src/lab/debug/timeline.ts';
import { runScenarioScript } from '../../../src/lab/scenario/run.ts';
import { formatRunHash } from '../../../src/lab/scenario/run-hash.ts';
import { parseScenarioScript } from '../../../src/lab/scenario/script.ts';
import { VirtualEnvironment } from '../../../src/lab/scenario/virtual-environment.ts';
import { formatFlightStatement } from '../../../src/lab/scenario/virtual-statement.ts';
import { searchSize } from '../../support/search-size.ts';

const RUNS = searchSize(60);

type Input = (timeline: Timeline) => Promise<unknown>;

const named = (name: string, input: Input): Input => Object.assign(input, { toString: () => name });
const node = fc.constantFrom('n1', 'n2', 'n3');
const fault = fc.constantFrom(
  'timeout N',
  'timeout N',
  'kill N',
  'restart N',
  'pause N --for 80ms',
  'isolate N',
  'power-loss N',
);
const large = fc.constantFrom('nominate N', 'replicate to N', 'propose z=1 to N');
const link = fc.constantFrom(
  'link n1 n2 --delay 30ms',
  'link n2 n1 --duplicate 0.5',
  'link n1 n3 --drop 0.5',
  'heal',
);
const request = fc.constantFrom('put x 1', 'get x', 'at n1 put y 2', 'del x', 'lease grant 2s');

const input = fc.oneof(
  fc.integer({ min: 1, max: 25 }).map((count) =>
    named(`step ${count}`, async (timeline) => {
      for (let i = 0; i < count; i += 1) await timeline.forward();
    }),
  ),
  fc
    .integer({ min: 1, max: 300 })
    .map((ms) => named(`run ${ms}`, (timeline) => timeline.until(() => false, ms))),
  fc
    .integer({ min: 1, max: 9 })
    .map((count) =>
      named(`back ${count}`, (timeline) => backTo(timeline, timeline.run.step - count)),
    ),
  fc
    .oneof(
      fc.tuple(fault, node).map(([line, id]) => line.replace('N', id)),
      fc.tuple(large, node).map(([line, id]) => line.replace('N', id)),
      link,
    )
    .map((line) => named(line, (timeline) => timeline.act(line))),
  request.map((line) =>
    named(line, (timeline) => timeline.act(`begin ${requestName(timeline)}: ${line}`)),
  ),
  fc.tuple(fc.constantFrom(...FLIGHT_VERBS), fc.nat(5)).map(([verb, place]) =>
    named(`${verb} ${place}`, async (timeline) => {
      await timeline.until(() => timeline.run.env.flights.list().length > 0, 100);
      const flights = timeline.run.env.flights.list();
      const flight = flights[place % flights.length];
      if (flight !== undefined) await timeline.act(formatFlightStatement(verb, flight, flights));
    }),
  ),
);

async function play(inputs: readonly Input[]): Promise<Timeline> {
  const timeline = await Timeline.open('cluster 3 led by n1');
  for (const each of inputs) {
    await each(timeline).catch((error: unknown) =>
      expect(String(error)).toMatch(/has no timer|leader|it first/),
    );
  }
  expect(timeline.run.violation).toBeNull();
  return timeline;
}

const backTo = (timeline: Timeline, goal: number): Promise<void> =>
  timeline.back((_, step) => step <= goal);

async function forwardTo(timeline: Timeline, goal: number): Promise<void> {
  while (timeline.run.step < goal) await timeline.forward();
}

const stateOf = ({ run }: Timeline): unknown => ({
  hash: run.env.hash(),
  status: run.env.driver.status(),
  rows: run.log.trace.rows,
  flights: run.env.flights.list(),
  events: [...run.events],
});

describe('a timeline', () => {
  it('is in the same state after stepping back and forward', async () => {
    const property = fc.property(
      fc.array(input, { minLength: 8, maxLength: 25 }),
      fc.nat(),
      async (inputs, draw) => {
        const timeline = await play(inputs);
        await timeline.forward();
        const { step } = timeline.run;
        const before = stateOf(timeline);
        await backTo(timeline, draw % step);
        expect(stateOf(timeline)).not.toEqual(before);
        await forwardTo(timeline, step);
        expect(stateOf(timeline)).toEqual(before);
      },
    );

    await fc.assert(property, { numRuns: RUNS });
  });

  it('has the same trace when a replay continues a copy of it, whatever is in flight then', async () => {
    const property = fc.property(
      fc.array(input, { minLength: 8, maxLength: 16 }),
      async (inputs) => {
        const timeline = await play([(each) => forwardTo(each, 480), ...inputs]);
        await forwardTo(timeline, Math.max(520, timeline.run.step + 1));
        const before = stateOf(timeline);
        await timeline.forward();
        await backTo(timeline, timeline.run.step - 1);
        expect(stateOf(timeline)).toEqual(before);
      },
    );

    await fc.assert(property, { numRuns: searchSize(20) });
  });

  it('does not trace the early steps again, and drops the copies of an abandoned branch', async () => {
    const timeline = await Timeline.open('cluster 3 led by n1');
    await forwardTo(timeline, 600);
    const [first] = timeline.run.log.trace.rows;
    await backTo(timeline, 599);
    expect(timeline.run.log.trace.rows[0]).toBe(first);
    await backTo(timeline, 499);
    await timeline.act('say another way');
    await forwardTo(timeline, 600);
    await backTo(timeline, 599);
    expect(timeline.run.log.trace.rows).toContainEqual(
      expect.objectContaining({ text: 'another way' }),
    );
  });

  it('saves a scenario that ends with the same hash, played or opened again', async () => {
    const property = fc.property(
      fc.array(input, { minLength: 8, maxLength: 25 }),
      async (inputs) => {
        const timeline = await play([...inputs, (each) => each.act('say the end')]);
        const script = parseScenarioScript('saved.txt', timeline.toScenario());
        const { failure, outputs } = await runScenarioScript(script, (shape) =>
          VirtualEnvironment.open(shape),
        );
        expect(failure).toBeNull();
        expect(outputs.at(-1)).toEqual([formatRunHash(timeline.run.env.hash())]);
        const opened = await loadScenario(script);
        await forwardTo(opened, opened.moves.length);
        expect(stateOf(opened)).toEqual(stateOf(timeline));
      },
    );

    await fc.assert(property, { numRuns: RUNS });
  }, 180_000);

  it('keeps the moves that were taken back if an action fails', async () => {
    const timeline = await Timeline.open('cluster 3 led by n1');
    await forwardTo(timeline, 5);
    await backTo(timeline, 2);
    await expect(timeline.act('drop vote from n2 to n3')).rejects.toThrow(
      'no such message is in flight',
    );
    expect([timeline.run.step, timeline.moves.length]).toEqual([2, 5]);
  });

  it('is not changed by the reads of the console', async () => {
    const timeline = await play([
      (each) => each.act('begin a: put x 1'),
      (each) => each.until(() => false, 100),
    ]);
    const driver = new DebugDriver(new DebugSession(timeline));
    const before = timeline.run.env.hash();
    expect((await driver.kv.range({})).kvs).toMatchObject([{ key: 'x', value: '1' }]);
    expect((await driver.usage('')).keys).toBe(1);
    await expect(driver.kv.put('y', '1')).rejects.toThrow('typed command');
    expect(timeline.run.env.hash()).toBe(before);
  });

  it('stops at a violated invariant, and steps back from it', async () => {
    const timeline = await Timeline.open('cluster 3 led by n1');
    const driver = new DebugDriver(new DebugSession(timeline));
    expect(driver.checks.status().promises.find(({ id }) => id === 'election-safety')?.state).toBe(
      'holds',
    );

    // The monitor is told that n2 leads too.
    const { invariants } = timeline.run.env;
    const observe = invariants.observe.bind(invariants);
    invariants.observe = (seen, status) =>
      observe(seen, seen.id === 'n2' ? { ...status, role: 'leader' } : status);
    await timeline.until(() => timeline.run.violation !== null, 200);
    expect(timeline.run.violation).toBeInstanceOf(InvariantViolation);
    expect(driver.checks.status().promises.filter(({ state }) => state === 'broken')).toMatchObject(
      [{ id: 'election-safety' }],
    );

    await expect(timeline.forward()).rejects.toBeInstanceOf(UsageError);
    await backTo(timeline, 0);
    expect(driver.debugger.status().violation).toBeNull();
  });
});
