/** The lanes of simulated elections. contested-elections.test.ts checks those of harder ones. */

import { describe, expect, it } from 'vitest';
import type { NodeId } from '../../../../src/base/brand.ts';
import type { Size } from '../../../../src/console/drawing/layout.ts';
import { plainText } from '../../../../src/console/drawing/rows.ts';
import { ASCII_GLYPHS, UTF8_GLYPHS } from '../../../../src/console/drawing/theme.ts';
import { renderFrame } from '../../../../src/console/frame/frame.ts';
import { drawLaneRow } from '../../../../src/console/panes/cluster/election-lanes.ts';
import {
  type Moment,
  RecordingNavigator,
} from '../../../../src/console/state/recording-navigator.ts';
import type { State } from '../../../../src/console/state/state.ts';
import { screenText } from '../../../support/console-state.ts';
import { fakeClusterStatus } from '../../../support/fake-picture.ts';
import { checkLanes, stateAt } from '../../../support/lane-rules.ts';
import { listMoments, WatchedSimulation } from '../../../support/watched-simulation.ts';

const SMALL = { columns: 80, rows: 24 };
const LARGE = { columns: 200, rows: 60 };

type Run = (simulation: WatchedSimulation) => Promise<void>;

class Played {
  readonly simulation: WatchedSimulation;
  readonly moments: readonly Moment[];

  constructor(simulation: WatchedSimulation) {
    this.simulation = simulation;
    this.moments = listMoments(new RecordingNavigator(simulation.recording), 'play');
  }

  static async open(nodes: number, run: Run, seed = 2): Promise<Played> {
    const simulation = await WatchedSimulation.open(seed, { nodes });
    await simulation.pass(500);
    await run(simulation);
    return new Played(simulation);
  }

  get sentences(): readonly string[] {
    return this.moments.at(-1)?.election?.steps.map(({ text }) => text) ?? [];
  }

  stateAt(step: number, size: Size): State {
    return stateAt(this.simulation, this.moments.at(step) ?? expect.fail('no such step'), size);
  }

  screenAt(step: number, size: Size): string {
    return screenText(this.stateAt(step, size));
  }
}

const loseLeader =
  (fault: 'kill' | 'isolate'): Run =>
  async (simulation) => {
    await simulation.inject(fault, simulation.firstLeader);
    await simulation.awaitElection();
  };

const isolateFollower: Run = async (simulation) => {
  await simulation.inject('isolate', simulation.firstFollowers[0] as NodeId);
  await simulation.pass(3_000);
};

describe.each([3, 5, 9])('on %i nodes', (nodes) => {
  it.each([
    ['a killed leader', loseLeader('kill'), /✕ leader killed.*─✕.*┃/s],
    ['an isolated leader', loseLeader('isolate'), /(✕╳|╳✕).*yes.*wins/s],
    ['a minority', isolateFollower, /pre-vote\?.*✕╳.*only 1|╳✕.*pre-vote\?.*only 1/s],
  ])('draws only sent messages and the roles on the cards for %s', async (_, run, picture) => {
    const played = await Played.open(nodes, run);
    const size = { columns: 80, rows: 30 };
    expect([...checkLanes(played.simulation, played.moments, size)]).toEqual([]);
    expect(played.screenAt(-1, LARGE)).toMatch(picture);
  });
});

it('hangs the lanes of nine nodes from their names, also in ASCII', async () => {
  const played = await Played.open(9, loseLeader('kill'));
  const { rows } = renderFrame(played.stateAt(-3, SMALL), ASCII_GLYPHS);
  const text = rows.map(plainText).join('\n');
  expect(text).toMatch(/^[\n -~]+$/);
  expect(text).toMatch(/(o >?n\d +){2}.*\n( +term \d){2}/);
  expect(text).toMatch(/c.?vote\?|vote\?.?c/);
  expect(text.match(/ yes /g)).toHaveLength(4);
});

it("has a green lane only below the leader's victory", async () => {
  const played = await Played.open(3, loseLeader('kill'));
  const { rows } = renderFrame(played.stateAt(-1, LARGE), UTF8_GLYPHS);
  const firstStep = rows.findIndex((row) => plainText(row).includes('killed'));
  const victory = rows.findIndex((row) => plainText(row).includes('● wins'));
  const isGreen = rows.map((row) =>
    row.some(({ text, style }) => text === '┃' && style === 'leader'),
  );
  expect(isGreen.indexOf(true, firstStep)).toBe(victory + 1);
});

it('shows both logs beside the refusal of an older log, on every screen', async () => {
  const played = await Played.open(5, async (simulation) => {
    const { env, firstLeader, firstFollowers } = simulation;
    const behind = firstFollowers[0] as NodeId;
    await simulation.inject('isolate', behind);
    await env.run(env.driver.kv.put('x', '1'));
    await simulation.setLinks((from) => (from === behind ? null : '--delay 300ms --only pre-vote'));
    await simulation.pass(200);
    await simulation.inject('kill', firstLeader);
    await simulation.heal(1);
    await env.run(env.driver.act({ type: 'campaign', node: behind }));
    await simulation.awaitElection();
  });
  const step = played.sentences.findIndex((text) => text.includes('its own log is newer, and'));
  const [voter, candidate] = played.sentences[step]?.match(/n\d/g) ?? [];

  for (const size of [{ columns: 80, rows: 20 }, SMALL, { columns: 120, rows: 40 }, LARGE]) {
    const text = played.screenAt(step, size);
    const lengthOf = (node = ''): number =>
      new RegExp(`│ ${node} .*`).exec(text.split('─ LOG ')[1] ?? '')?.[0].match(/T1/g)?.length ?? 0;
    expect(text).toMatch(/no: (my log is newer|newer log)/);
    expect(lengthOf(candidate), text).toBeGreaterThan(0);
    expect(lengthOf(voter), text).toBeGreaterThan(lengthOf(candidate));
  }
  expect(played.screenAt(step - 1, { columns: 80, rows: 20 })).not.toContain('─ LOG ');
});

it('shows the refusal of an older log whose node was cut off before the leader died', async () => {
  const played = await Played.open(3, async (simulation) => {
    const { env, firstLeader, firstFollowers } = simulation;
    const [behind, current] = firstFollowers as readonly [NodeId, NodeId];
    await isolateFollower(simulation);
    await env.run(env.driver.kv.put('x', '1'));
    await simulation.setLinks((from) => (from === current ? '--drop 1 --only pre-vote' : null));
    await simulation.inject('kill', firstLeader);
    await simulation.pass(1_000);
    await simulation.heal(1);
    await env.run(env.driver.act({ type: 'campaign', node: behind }));
    await simulation.pass(1_000);
    await simulation.heal(null);
    await simulation.awaitElection();
  });

  expect(played.sentences[0]).toContain('is killed');
  expect(played.sentences.join(' ')).toMatch(/would not vote for n\d: its own log is newer.*wins/);
  expect([...checkLanes(played.simulation, played.moments, { columns: 120, rows: 48 })]).toEqual(
    [],
  );
});

it.each([
  ['all lanes', null, /^ +healed: partition.*…$/],
  ['the lanes on its left', 'n1', /^ +healed: partition.*… ?● +$/],
])('marks where it cuts a caption that is written over %s', (_, node, picture) => {
  const lanes = new Map([['n1' as NodeId, node === null ? 2 : 60]]);
  const layout = { width: 80, glyphs: UTF8_GLYPHS, lanes, walls: [] };
  const captions = [`healed: ${Array(4).fill('partition n1 / n2,n3').join(', ')}`];
  const figure = { node: node as NodeId | null, captions, style: 'good', deliveries: [] } as const;

  expect(plainText(drawLaneRow(layout, fakeClusterStatus(), [figure]))).toMatch(picture);
});

it('fits a split vote into 120x40', async () => {
  const played = await Played.open(5, async (simulation) => {
    await simulation.setLinks(() => '--delay 60ms');
    await simulation.pass(500);
    await loseLeader('kill')(simulation);
  });
  const rows = played.screenAt(-1, { columns: 120, rows: 40 }).split('\n');
  expect(played.sentences.join(' ')).toContain('are split');
  expect(rows.join('\n')).toMatch(
    /leader killed.*no: I voted for.*no majority: \d vote.*wins.*commits/s,
  );
});

describe('failed attempts', () => {
  const endings: readonly (readonly [string, Run, RegExp])[] = [
    [
      'the fault is healed',
      (simulation) => simulation.heal(null),
      /no node can win.*\nA fault ends.*\n(.*\n)?n\d hears n\d again.*still leads term 1\.$/,
    ],
    [
      'their node is killed',
      (simulation) => simulation.inject('kill', simulation.firstFollowers[0] as NodeId),
      /no node can win.*$/,
    ],
  ];

  it.each(endings)(
    'are played after %s, and stay before a later election',
    async (_, end, last) => {
      const { simulation, sentences } = await Played.open(5, async (each) => {
        await isolateFollower(each);
        await end(each);
        await each.pass(3_000);
      });
      expect(sentences[0]).toMatch(/A fault begins.*isolate/);
      expect(sentences.join('\n')).toMatch(last);

      await loseLeader('kill')(simulation);
      const navigator = new RecordingNavigator(simulation.recording);
      const beginnings = [1, 2].map(() => navigator.go('election-back')?.election?.steps[0]?.text);
      expect(beginnings).toEqual([expect.stringContaining('is killed'), sentences[0]]);
    },
  );

  it('do not include the single request of a node that still has its leader', async () => {
    const played = await Played.open(3, async (simulation) => {
      const { env, firstLeader } = simulation;
      await loseLeader('kill')(simulation);
      await simulation.bringBack('restart', firstLeader);
      await simulation.pass(2_000);
      await env.run(env.driver.act({ type: 'campaign', node: firstLeader }));
      await simulation.pass(2_000);
    });
    expect(played.sentences[0]).toContain('is killed');
  });
});
