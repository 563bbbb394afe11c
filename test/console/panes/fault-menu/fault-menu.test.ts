import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import type { ClusterStatus, DriverCapability } from '../../../../src/cluster/driver.ts';
import { PROCESS_AND_LINK_FAULTS } from '../../../../src/cluster/faults/cluster-faults.ts';
import { plainText } from '../../../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../../../src/console/drawing/theme.ts';
import { renderFrame } from '../../../../src/console/frame/frame.ts';
import { buildFaultMenu } from '../../../../src/console/panes/fault-menu/items.ts';
import { selectedNodes } from '../../../../src/console/state/filter.ts';
import type { State } from '../../../../src/console/state/state.ts';
import { buildKeymap } from '../../../../src/console/terminal/key-preferences.ts';
import { NODE_FAULTS } from '../../../../src/protocol/fault/node-faults.ts';
import { parseShellLineToCommand } from '../../../../src/shell/run-line.ts';
import { UNUSUAL_CLUSTERS } from '../../../support/any-members.ts';
import { consoleState, press, screenText, send } from '../../../support/console-state.ts';
import { EVERY_CAPABILITY, FakeDriver } from '../../../support/fake-driver.ts';
import { fakeClusterStatus, withNode } from '../../../support/fake-picture.ts';

const configuration = {
  voters: ['n1', 'n2', 'n4'].map(asNodeId),
  outgoing: [],
  learners: [asNodeId('n3')],
};
const local = consoleState(undefined, withNode(fakeClusterStatus(4), 'n1', {}, { configuration }));

function menuAfter(
  keys: readonly string[],
  others: Iterable<DriverCapability> = local.capabilities,
) {
  const { state } = press({ ...local, capabilities: new Set([...others, 'member-changes']) }, keys);
  return buildFaultMenu(state, selectedNodes(state));
}

const memberLines = (menu: ReturnType<typeof menuAfter>) =>
  menu.filter(({ line }) => line.startsWith('member')).map(({ key, line }) => `${key} ${line}`);

it('offers cuts and delays on etcd, but no faults of single messages', () => {
  const network = menuAfter([], ['link-faults', 'stream-links']).filter(
    ({ group }) => group === 'network',
  );
  expect(network.map(({ label }) => label)).toEqual([
    'isolate',
    'partition',
    'bridge',
    'ring',
    'cut 1-way',
    'latency',
  ]);
});

describe('the keys for members', () => {
  it('list, add, remove and move a voter', () => {
    expect(memberLines(menuAfter(['j']))).toEqual([
      '= member ls',
      '+ member add',
      '- member remove n2',
      '> member update n2',
    ]);
  });

  it('promote a learner, and differ from all other keys of the menu', () => {
    const menu = menuAfter(['j', 'j']);
    expect(memberLines(menu)).toContain('^ member promote n3');
    expect(new Set(menu.map(({ key }) => key)).size).toBe(menu.length);
  });

  it('leave the address to be typed for a member behind a proxy', () => {
    expect(memberLines(menuAfter(['j'], ['process-faults', 'stream-links']))).toContain(
      '> member update n2=',
    );
  });

  it('leave the address to be typed for a node on another machine', () => {
    expect(memberLines(menuAfter(['j'], []))).toContain('> member update n2=');
  });
});

const opened = (status: ClusterStatus, keys: readonly string[] = []) =>
  press({ ...consoleState(undefined, status), capabilities: EVERY_CAPABILITY }, [...keys, 'f'])
    .state;
const withStatus = (state: State, status: ClusterStatus) =>
  send(state, {
    type: 'data',
    status,
    ownsNodes: true,
    events: [],
    dropped: 0,
    now: state.now,
    wall: state.wall,
  }).state;

describe('the fault menu', () => {
  it.each(Object.entries(UNUSUAL_CLUSTERS))(
    'offers valid commands for each node of %s',
    (_, status) => {
      const driver = new FakeDriver(status);
      driver.setCapabilities(EVERY_CAPABILITY);
      const context = { driver, marked: [], cursor: null, signal: new AbortController().signal };
      for (const { id } of status.nodes) {
        const items = buildFaultMenu({ status, capabilities: EVERY_CAPABILITY }, [id]);
        expect(new Set(items.map(({ key }) => key)).size).toBe(items.length);
        for (const { line, action } of items) {
          const parsed = parseShellLineToCommand(line, { ...context, surface: 'console' });
          expect(parsed.ok, line).toBe(true);
          if (parsed.ok && action !== null) expect(parsed.command.action, line).toEqual(action);
        }
      }
    },
  );

  it('has every fault, and every option of disks and clocks, on one screen of 80x24', () => {
    const usual = opened(fakeClusterStatus(5), ['j']);
    const state = {
      ...usual,
      capabilities: new Set<DriverCapability>([...usual.capabilities, 'client-faults']),
    };

    const items = buildFaultMenu(state, selectedNodes(state));
    const flags = Object.values(NODE_FAULTS).flatMap(({ options }) =>
      Object.values(options).map(({ flag }) => `--${flag}`),
    );

    const words = items.flatMap(({ line }) => line.split(' '));
    const kinds = Object.keys(PROCESS_AND_LINK_FAULTS).map((kind) =>
      kind === 'client-link' ? 'clients' : kind,
    );

    expect(words).toEqual(expect.arrayContaining([...kinds, ...flags]));
    const screen = renderFrame(state, UTF8_GLYPHS).rows.map(plainText).join('\n');
    for (const { key, label } of items.filter(({ isHidden }) => !isHidden)) {
      expect(screen).toContain(`${key}  ${label}`);
    }

    expect(screen).not.toContain('add node');
  });

  it('puts the chosen node into the minority', () => {
    expect(press(opened(fakeClusterStatus(5)), ['m']).effects).toMatchObject([
      { line: 'partition n1,n5 / n2,n3,n4' },
    ]);
  });

  it('does not turn to another node when its own leaves the cluster or the filter', () => {
    const status = fakeClusterStatus(5);
    const gone = withStatus(opened(status, ['j']), {
      ...status,
      nodes: status.nodes.filter(({ id }) => id !== 'n2'),
    });
    expect(press(gone, ['k']).effects).toEqual([]);
    const hidden = withStatus(
      opened(status, ['/', 'follower', 'enter']),
      withNode(status, 'n2', {}, { role: 'candidate' }),
    );
    expect(press(hidden, ['k']).effects).toMatchObject([{ line: 'kill n2' }]);
  });

  it('does not run the item that takes the place of the selected one', () => {
    const status = fakeClusterStatus(5);
    expect(
      press(withStatus(opened(status, ['j']), withNode(status, 'n2', { state: 'down' })), ['enter'])
        .effects,
    ).toEqual([]);
  });
});
describe('moving in the fault menu', () => {
  const acts = (keys: readonly string[]): boolean =>
    press(opened(fakeClusterStatus(5), ['j']), keys).effects.some(({ type }) => type === 'act');

  it('is offered only on keys that never act', () => {
    expect(screenText(opened(fakeClusterStatus(5)))).not.toMatch(/\bj\W?k\b/);
    expect(
      acts([
        'down',
        'down',
        'up',
        'right',
        'left',
        'tab',
        'shift-tab',
        'end',
        'home',
        'page-down',
        'page-up',
      ]),
    ).toBe(false);

    expect(acts(['k'])).toBe(true);
  });

  it('with j closes the menu, so that a following k kills nothing', () => {
    expect(acts(['j', 'j', 'k'])).toBe(false);
    expect(press(opened(fakeClusterStatus(5)), ['j']).state.flash?.text).toContain('arrow keys');
  });

  it.each([
    [80, 24],
    [120, 40],
    [200, 60],
  ])('prints the prediction of the selected item once at %ix%i', (columns, rows) => {
    const state = { ...opened(fakeClusterStatus(5)), size: { columns, rows } };
    const start = buildFaultMenu(state, selectedNodes(state))[0]?.preview.slice(0, 30) ?? '';
    const lines = screenText(state).split('\n');
    expect(lines.slice(0, -2).join('\n')).toContain(start);
    expect(lines.at(-2)).not.toContain(start);
  });
});

describe("the user's own keys", () => {
  const opened = (choices: Record<string, string>): State =>
    press({ ...local, keymap: buildKeymap(new Map(Object.entries(choices))).keymap }, ['f']).state;
  const letters = buildFaultMenu(local, selectedNodes(local)).map(({ key }) => key);

  it.each(['up', 'down', 'left', 'right', 'first', 'last', 'page-up', 'page-down'])(
    'for %s never act',
    (action) => {
      for (const letter of letters.filter((each) => each !== 'f')) {
        const { state, effects } = press(opened({ [action]: letter }), [letter]);
        expect([letter, state.overlay?.type, effects]).toEqual([letter, 'menu', []]);
      }
    },
  );

  it('move the cursor to an item that has lost its letter', () => {
    const { state } = press(opened({ down: 'z' }), ['z']);
    expect(screenText(state)).toMatch(/▸ {4}pause/);
    expect(press(state, ['enter']).state.transcript.at(-1)?.line).toBe('pause n1');
  });

  it('keep their other actions', () => {
    const { state, effects } = press(opened({ 'view-events': 'z' }), ['z']);
    expect([state.view, state.overlay, effects]).toEqual(['events', null, []]);
  });
});

it('suggests nothing from the history on a line that the menu wrote, until the user types', () => {
  const screenOf = (state: State) => renderFrame(state, UTF8_GLYPHS).rows.map(plainText).join('\n');
  const menu = opened(fakeClusterStatus(3));
  const line = buildFaultMenu(menu, selectedNodes(menu)).find(({ key }) => key === 'o')?.line;
  const history = [`${line} --both`];
  const { state } = press({ ...menu, history, typedHere: new Set(history) }, ['o']);
  expect(screenOf(state)).toContain(line);
  expect(screenOf(state)).not.toContain(`${line} --both`);
  expect(screenOf(press(state, ['right']).state)).not.toContain(`${line} --both`);
  expect(screenOf(press(state, [' ']).state)).toContain(`${line} --both`);
});

it.each([
  [80, 24],
  [120, 29],
  [120, 40],
])('cuts no text, and shows the selected item whole at %ix%i', (columns, rows) => {
  const capabilities = new Set<DriverCapability>([...EVERY_CAPABILITY, 'client-faults']);
  let state: State = { ...opened(fakeClusterStatus(5)), capabilities, size: { columns, rows } };
  const items = buildFaultMenu(state, selectedNodes(state)).filter(({ isHidden }) => !isHidden);
  const first = screenText(state);
  for (const { about, preview } of items) {
    const menu = screenText(state)
      .split('FAULT ON')[1]
      ?.replaceAll(/[│\s]+/g, ' ');
    expect(menu).not.toContain('…');
    expect(menu).toContain(`${about}; ${preview}`);
    if (columns >= 120) expect(first).toContain(about);
    state = press(state, ['down']).state;
  }
});

it('says what each item does, also for one client', () => {
  const capabilities = new Set<DriverCapability>([
    ...EVERY_CAPABILITY,
    'client-faults',
    'defragmentation',
  ]);

  const items = [fakeClusterStatus(5), ...Object.values(UNUSUAL_CLUSTERS)].flatMap((status) =>
    status.nodes.flatMap(({ id }) =>
      [undefined, 'web'].flatMap((client) =>
        buildFaultMenu({ status, capabilities }, [id], client),
      ),
    ),
  );

  expect(items.filter(({ isHidden, about, label }) => !isHidden && about === label)).toEqual([]);
  const aboutOf = (wanted: string): string | undefined =>
    items.find(({ key }) => key === wanted)?.about;
  expect(aboutOf('B')).toContain('election');
  for (const key of ['c', 'L']) expect(aboutOf(key)).toContain('your programs only');
});
