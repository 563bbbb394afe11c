/** What the screen shows of the elections of real nodes, and what the keys do there. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { asNodeId, asTerm } from '../../src/base/brand.ts';
import { recordedDriver } from '../../src/cluster/recording/past-driver.ts';
import { nextRedrawDelayMs } from '../../src/console/frame/clock.ts';
import { describeLastElection } from '../../src/console/launch/spoken-election.ts';
import { listTraceLines } from '../../src/console/panes/messages/lines.ts';
import { recentKeys } from '../../src/console/state/recent-keys.ts';
import { RecordingNavigator } from '../../src/console/state/recording-navigator.ts';
import type { State } from '../../src/console/state/state.ts';
import { buildKeymap } from '../../src/console/terminal/key-preferences.ts';
import { ConsoleBench, has } from '../support/console-bench.ts';
import type { ConsoleSession } from '../support/console-session.ts';
import { consoleState, keys, press, promptOf, screenText } from '../support/console-state.ts';
import { FakeDriver } from '../support/fake-driver.ts';
import { FAKE_NOW, fakeEvent } from '../support/fake-picture.ts';
import { expectGolden, expectScreen } from '../support/golden.ts';
import { loadElections, watchElections } from '../support/recorded-elections.ts';

const zone = process.env['TZ'];
beforeAll(() => {
  process.env['TZ'] = 'UTC';
});
afterAll(() => {
  if (zone === undefined) delete process.env['TZ'];
  else process.env['TZ'] = zone;
});

const LARGE = { columns: 200, rows: 60 };
const afterKill = (changes: Partial<State> = {}): ConsoleSession =>
  watchElections(changes, 'kill leader');
const stepOf = ({ state }: ConsoleSession): number | undefined =>
  state.moment?.election?.steps.length;

async function stepTo(session: ConsoleSession, text: string): Promise<string> {
  const isThere = (): boolean =>
    session.state.moment?.election?.steps.at(-1)?.text.includes(text) === true;
  if (session.state.moment === null) await session.press('<');
  while (!isThere() && stepOf(session) !== undefined) await session.press('.');
  expect(isThere()).toBe(true);
  return session.text;
}

/** The status of a cluster of etcd has no tails of the logs. */
const onEtcd = (state: State): State => ({
  ...state,
  status: {
    ...state.status,
    nodes: state.status.nodes.map((node) => ({
      ...node,
      status: node.status && { ...node.status, tail: { first: 0 as never, terms: [] } },
    })),
  },
});

it('has a sentence for each step of the first election, a kill, a cut, a transfer and a minority', () => {
  const navigator = new RecordingNavigator(loadElections());
  while (navigator.go('election-back') !== null);
  const elections: string[] = [];
  for (
    let moment = navigator.go('here');
    moment?.election !== undefined;
    moment = navigator.go('election-on')
  ) {
    for (let left = moment.election.of - 1; left > 0; left -= 1) moment = navigator.go('play');
    elections.push(moment?.election?.steps.map(({ text }) => text).join('\n') ?? '');
  }

  expectGolden(elections.join('\n\n'), 'election-sentences');
});

describe('P', () => {
  it('is offered after an election, plays it to its end, and says how to return', async () => {
    const session = afterKill();
    expect(session.text).toContain('P play election');
    expect(await session.press('P')).toContain('The leader n5 is killed');
    const of = session.state.moment?.election?.of ?? 0;
    for (let step = 2; step <= of; step += 1) {
      expect(session.text).toMatch(/WRITES STOPPED.*PAST/);
      expect(await session.expireTimers()).toContain(`PAST  ELECTION, STEP ${step} OF ${of}`);
    }

    expect(await session.expireTimers()).toMatch(
      /n2 leads term 2[\s\S]*Esc returns to the present/,
    );

    expect(await session.press('escape')).toContain('LIVE');
    expect(await session.expireTimers()).toContain('LIVE');
  });

  it.each([
    [',', 1],
    ['.', 3],
    ['P', 2],
    ['p', 2],
  ])('stops for %s, and continues from there', async (key, step) => {
    const session = afterKill();
    await session.press('P');
    await session.expireTimers();
    await session.press(key);
    await session.expireTimers();
    expect(stepOf(session)).toBe(step);
    await session.press('P');
    await session.expireTimers();
    expect(stepOf(session)).toBe(step + 2);
  });

  it('plays the nearest election, also from a second before it', async () => {
    const session = watchElections();
    await session.press('<');
    await session.press('<');
    const beginning = session.state.moment?.wall;
    await session.press('[');
    await session.press('P');
    expect(session.state.moment?.wall).toBe(beginning);
  });

  it('plays before the pause in typing, and also continues at once', async () => {
    const session = afterKill();
    const { now, wall } = session.state;
    const [key] = keys('P');
    const pressAlone = () => session.send({ type: 'key', key: key ?? expect.fail(), now, wall });
    expect(await pressAlone()).toContain('STEP 1 OF');
    expect(session.text).not.toContain('Waiting for a pause');

    await session.press('.');
    expect(await pressAlone()).toContain('STEP 3 OF');
  });

  it('is taken back to the step that was shown, if it begins a command', async () => {
    const session = afterKill();
    await session.press('<', '.');
    await session.pressApart(100, ['PUT x 1']);
    await session.press('escape');
    await session.expireTimers();
    expect(stepOf(session)).toBe(2);
    await session.press('.');
    expect(stepOf(session)).toBe(3);
  });

  it('waits while the user types a command that begins with it', async () => {
    const session = afterKill();
    await session.pressApart(100, ['PUT x 1']);
    expect([promptOf(session.state), session.state.moment]).toEqual(['PUT x 1', null]);
    await session.press('escape', 'P');
    await session.pressApart(100, ['PUT x 1']);
    await session.expireTimers();
    expect([promptOf(session.state), stepOf(session)]).toEqual(['PUT x 1', 1]);
    await session.press('escape');
    await session.expireTimers();
    expect(stepOf(session)).toBe(2);
  });

  it('says that writes have stopped in the present', async () => {
    const session = afterKill();
    const { status, now, wall } = session.state;
    expect(await session.press('P')).toContain('in the present, writes work');
    const nodes = status.nodes.map((node) =>
      node.id === 'n1' ? node : { ...node, state: 'down' as const },
    );

    const data = {
      status: { ...status, nodes, leader: null },
      ownsNodes: true,
      events: [],
      dropped: 0,
      now,
      wall,
    };

    expect(await session.send({ type: 'data', ...data })).toContain(
      'in the present, WRITES ARE STOPPED',
    );
  });

  it('is a step of the first experiment', async () => {
    const session = afterKill({ size: LARGE });
    await session.pressApart(100, ['PUT x 1']);
    expect(await session.press('escape')).toMatch(/Play the election +P/);
    await session.press('P');
    expect(await session.press('escape')).toMatch(/Play the election +✓/);
  });

  it('gives the dock back to a narration', async () => {
    const session = afterKill({ narration: 'The scenario waits.' });
    expect(await session.press('P')).not.toContain('The scenario waits.');
    expect(await session.press('escape')).toContain('The scenario waits.');
  });

  it("leaves the key to the user's own binding", async () => {
    const session = afterKill({ keymap: buildKeymap(new Map([['view-log', 'P']])).keymap });
    expect(session.text).toContain('< last election');
    await session.press('P');
    expect(session.state).toMatchObject({ view: 'log', moment: null });
  });

  it('is offered after attach only once the console has seen an election', async () => {
    const { status, events } = afterKill().state;
    const driver = new FakeDriver(status);
    const bench = new ConsoleBench(driver, 200, 60);
    await bench.output.until(has('EVENTS'));
    const shiftMs = FAKE_NOW - 600_000 - (events.items.at(-1)?.time ?? 0);
    for (const event of events.items) driver.emit({ ...event, time: event.time + shiftMs });
    await bench.output.until(has('n2 won term 2'));
    expect(bench.output.text).not.toContain('P play');
    await bench.type('p', has('Esc live'));
    expect(bench.output.text).not.toContain('P play');
    await bench.type('p', has('LIVE'));
    const raft = {
      type: 'election',
      term: asTerm(3),
      preVote: true,
      reason: 'no leader in sight',
    } as const;

    driver.emit(
      fakeEvent(1_000, 'asks for pre-votes', {
        time: FAKE_NOW + 1,
        node: asNodeId('n1'),
        kind: 'election',
        raft,
      }),
    );

    // The Events panel leaves pre-votes out.
    driver.emit(fakeEvent(1_001, 'a later event', { time: FAKE_NOW + 2, severity: 'warn' }));
    await bench.output.until(has('a later event'));
    await bench.type('p', has('P play'));
    await bench.type('P', has('STEP 1 OF'));
    await bench.detach();
  });

  it('is not offered on etcd', () => {
    const state = onEtcd(afterKill({ size: LARGE }).state);
    expect(screenText(state)).not.toMatch(/P play|ELECTION/);
    expect(screenText(press(state, ['?']).state)).not.toContain('play election');
    expect(press(state, ['P'])).toMatchObject({
      state: { flash: { text: expect.stringContaining('do not report their votes') } },
      effects: [],
    });
  });
});

it.each([
  ['last', '.', ','],
  ['first', ',', '.'],
])('returns to the %s step of an election after steps beyond it', async (_, away, back) => {
  const session = watchElections();
  await session.press('<', '<', '<');
  let step = stepOf(session);
  while (stepOf(session) !== undefined) {
    step = stepOf(session);
    await session.press(away);
  }
  await session.press(away, back, back);
  expect(stepOf(session)).toBe(step ?? expect.fail());
});

it('redraws a past moment when the offer of a second Ctrl-C expires', async () => {
  const session = afterKill();
  await session.press('<', 'ctrl-c', 'ctrl-l', 'ctrl-l', 'ctrl-l', 'ctrl-l');
  expect(nextRedrawDelayMs(session.state)).toBe(301);
});

it('says that there is no further election', async () => {
  expect(await afterKill().press('P', '>')).toContain('No later election is recorded');
});

describe('a step', () => {
  it.each([
    [80, 24],
    [120, 40],
    [200, 60],
  ])('is drawn at %ix%i', async (columns, rows) => {
    expectScreen(
      await stepTo(afterKill({ size: { columns, rows } }), 'n4 refuses n2'),
      `played-election-${columns}x${rows}`,
    );
  });

  it.each([
    [80, 24],
    [120, 40],
    [170, 50],
  ])(
    'is marked in the lanes at %ix%i, which replace the other panels until Esc',
    async (columns, rows) => {
      const session = afterKill({ size: { columns, rows } });
      for (const round of [1, 2]) {
        expect(await stepTo(session, 'n4 refuses n2'), `round ${round}`).toMatch(
          /^ *▸ .*│<─+ no: I voted for myself ◐/m,
        );
        expect(session.text).not.toMatch(/TIMELINE|KEYS|EVENTS|COMMIT TIME/);
        expect(await session.press('escape')).toMatch(/TIMELINE.*KEYS/s);
      }
    },
  );

  it.each([
    [60, 24],
    [80, 18],
    [40, 10],
  ])('has its arrow and its sentence at %ix%i', async (columns, rows) => {
    const text = await stepTo(afterKill({ size: { columns, rows } }), 'n4 refuses n2');
    expect(text).toMatch(
      /◐ n2 .*\n▸ .*│<─*.no.*◐.*n4 refuses n2: it has voted|│ ◐ candidate.*\n▸ .*│<─+ no/s,
    );
  });

  it('shows neither the winner nor its term in any view before they exist', async () => {
    const session = watchElections({ size: LARGE }, 'kill leader');
    await stepTo(session, 'n1 votes for n2');
    for (const view of '123567m') {
      expect(await session.press(view)).not.toMatch(
        /n2 leads|n2 won|n2 wins|LEADER|n2 leader|n2 T2|T2 no-op/,
      );
    }
  });

  it('has exactly the votes that have arrived among its messages', async () => {
    const session = afterKill();
    const replies = (): readonly string[] =>
      listTraceLines(session.state).flatMap((line) => {
        const message =
          line.type === 'row' && line.row.type === 'message' ? line.row.message : null;
        return message?.kind === 'vote-reply' && message.to === 'n2' && message.fields['term'] === 2
          ? message.from
          : [];
      });

    await stepTo(session, 'n3 votes for n2');
    expect(replies()).toEqual(['n3']);
    await stepTo(session, 'n1 votes for n2');
    expect(replies().toSorted()).toEqual(['n1', 'n3', 'n4']);
  });
});

it('tells a screen reader the steps of the last election', () => {
  const { status, events } = afterKill().state;
  const lines = describeLastElection(recordedDriver(status, events.items));
  expect(lines[1]).toMatch(/^Step 1 of \d+\. The leader n5 is killed/);
  expect(lines.at(-1)).toContain('it is committed');
  expect(describeLastElection(recordedDriver(status, []))).toEqual(['No election is recorded.']);
});

describe('the line that asks the minority', () => {
  const withKeys = (size: State['size'], ...names: readonly string[]): State => {
    const { state } = watchElections({ size });
    const nodes = state.status.nodes.map((node) => ({
      ...node,
      status: node.status && { ...node.status, keys: names.length },
    }));
    const rows = names.map((key) => ({ key, value: '1', modRevision: 1 }) as never);
    return recentKeys.set({ ...state, status: { ...state.status, nodes } }, { rows });
  };

  it.each([{ columns: 80, rows: 24 }, LARGE])(
    'names a node behind the wall and an unused key at $columns columns',
    (size) => {
      expect(screenText(withKeys(size, 'color'))).toContain('type :at n4 put x 1');
      expect(screenText(withKeys(size, 'x', 'x2'))).toContain('type :at n4 put x3 1');
    },
  );

  it('avoids short names if the store has keys that the console has not read', () => {
    const state = recentKeys.set(withKeys(LARGE, 'color', 'x'), { rows: [] });
    expect(screenText(state)).toMatch(/:at n4 put try-\w{5} 1/);
  });

  it('is missing without a cut, on etcd, and where it could not be run', () => {
    const state = withKeys(LARGE);
    const limited = {
      ...state,
      status: { ...state.status, limitedToken: { name: 'app', rules: [] } as never },
    };
    for (const each of [afterKill().state, onEtcd(state), { ...state, writable: false }, limited]) {
      expect(screenText(each)).not.toContain(':at n');
    }
  });

  it('is advised at the prompt, also if the user begins with @ and no colon', () => {
    expect(promptOf(press(consoleState(), ['@n4 put b 1'], 100).state)).toBe('@n4 put b 1');
  });

  it('is found in the help by "minority"', () => {
    expect(screenText(press(consoleState(), ['?', '/', 'minority']).state)).toContain(':at NODE');
  });
});
