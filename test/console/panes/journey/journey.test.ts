import { expect, it } from 'vitest';
import { capabilitiesOf } from '../../../../src/cluster/driver.ts';
import { lastWrite } from '../../../../src/console/state/last-write.ts';
import type { State } from '../../../../src/console/state/state.ts';
import { buildKeymap } from '../../../../src/console/terminal/key-preferences.ts';
import { NO_JOURNEY_TEXTS } from '../../../../src/explain/journey/sentences.ts';
import { ConsoleSession } from '../../../support/console-session.ts';
import { consoleState, press, promptOf, screenText } from '../../../support/console-state.ts';
import { expectGolden } from '../../../support/golden.ts';
import { expectJourney, TracedCluster } from '../../../support/traced-cluster.ts';

async function typeWrite(
  cluster: TracedCluster,
  keys = ':put x 1',
  changes: Partial<State> = {},
): Promise<ConsoleSession> {
  const session = new ConsoleSession(changes, cluster.driver);
  await session.press(keys, 'enter');
  await cluster.env.pass(500);
  await session.expireTimers();
  return session;
}

it.each([1, 5, 9])(
  'offers the journey with the answer, and fits that of %i nodes into 80x24',
  async (nodes) => {
    const session = await typeWrite(await TracedCluster.open({ nodes }));
    expect(session.text).toMatch(/put x 1 +OK.* J its journey/);
    const [, page = ''] = (await session.press('J')).split('JOURNEY of put x 1');
    const bars = page.split('\n').filter((row) => /^│ [●○] n\d /.test(row));
    const axis = page.split('\n').find((row) => row.includes('▲ committed'));
    expect(bars.map((row) => row.indexOf('│', 1))).toEqual(Array(nodes).fill(axis?.indexOf('▲')));
    expect(page.match(/^│ \d\. /gm)).toHaveLength(5);
    expect(await session.press('J')).not.toContain('JOURNEY');
  },
);

it('draws the experiment of the guide', async () => {
  const cluster = await TracedCluster.open();
  if (cluster.driver.status().leader !== 'n5') await cluster.run('transfer n5');
  await cluster.env.pass(100);
  for (const [nodes, name] of [
    ['n1', 'one-slow-disk'],
    ['n2,n3', 'three-slow-disks'],
  ]) {
    await cluster.run(`disk ${nodes} --slow 100ms`);
    const session = await typeWrite(cluster);
    expectGolden(
      /╭─ JOURNEY.*╯\n[^\n]*/s.exec(await session.press('J'))?.[0] ?? '',
      `journey-${name}-80x24`,
    );
  }
});

it('marks inferred times as bounds, and blames no node for a gap', async () => {
  const cluster = await TracedCluster.open({ nodes: 3 });
  await cluster.run('disk leader --slow 40ms');
  await cluster.run(`pause ${cluster.followers[0]}`);
  const session = await typeWrite(cluster);
  expect(await session.press('J')).toMatch(
    /< \d+ ms {2}makes the majority.*> \d+ ms {2}no answer.*committed within/s,
  );
  const journey = { ...expectJourney(lastWrite.get(session.state).journey), isCut: true };
  const cut = screenText(lastWrite.set(session.state, { journey }));
  expect(cut).toContain('the trace ends here');
  expect(cut).not.toContain('no answer');
});

it('tells the user of the shell how to get there', async () => {
  const session = await typeWrite(await TracedCluster.open({ nodes: 3 }), '8del x');
  expect(session.text).toContain('Esc and then J shows its journey');
  await session.press('traffic on', 'enter', 'traffic off', 'enter');
  expect(await session.press('escape', 'J')).toContain('JOURNEY of del x');
});

it("leaves J to typed text, the fault menu and the user's own binding", async () => {
  const cluster = await TracedCluster.open({ nodes: 3 });
  const { state } = await typeWrite(cluster);
  for (const start of [state, consoleState()]) {
    expect(promptOf(press(start, ['JSON x'], 100).state)).toBe('JSON x');
  }

  expect(
    press({ ...state, capabilities: capabilitiesOf(cluster.driver) }, [
      'f',
      'J',
    ]).state.transcript.at(-1)?.line,
  ).toMatch(/^clock/);

  const own = await typeWrite(cluster, ':put x 2', {
    keymap: buildKeymap(new Map([['view-log', 'J']])).keymap,
  });

  expect(own.text).not.toContain('its journey');
  expect(press(own.state, ['J']).state.view).toBe('log');
});

it.each(['f', ':', '/'])(
  'does not offer the journey while %s has given its key another meaning',
  async (key) => {
    const cluster = await TracedCluster.open({ nodes: 3 });
    const session = await typeWrite(cluster, ':put x 1', {
      capabilities: capabilitiesOf(cluster.driver),
    });
    expect(await session.press(key)).not.toContain('its journey');
    expect(await session.press('escape')).toContain('J its journey');
  },
);

it('offers nothing where there is no journey, and J says why', async () => {
  const refused = await typeWrite(await TracedCluster.open({ nodes: 3 }), ':put x 1', {
    writable: false,
  });
  expect(refused.text).not.toContain('its journey');
  expect(await refused.press('J')).toContain(NO_JOURNEY_TEXTS.refused);
  const reason = (changes: Partial<State>): string | undefined =>
    press({ ...consoleState(), ...changes }, ['J']).state.flash?.text;
  expect(reason({})).toBe(NO_JOURNEY_TEXTS['no-write']);
  expect(reason({ replay: true })).toBe(NO_JOURNEY_TEXTS.recording);
  expect(reason({ capabilities: new Set(['virtual-time']) })).toBe(NO_JOURNEY_TEXTS.debugger);
  expect(Object.values(NO_JOURNEY_TEXTS).filter(({ length }) => length > 78)).toEqual([]);
});
