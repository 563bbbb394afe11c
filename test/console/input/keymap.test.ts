import { describe, expect, it } from 'vitest';
import { perform } from '../../../src/console/actions/keys.ts';
import { bindingsIn } from '../../../src/console/input/keymap.ts';
import { DEFAULT_KEYMAP, VIEWS } from '../../../src/console/panes/all.ts';
import { buildFaultMenu } from '../../../src/console/panes/fault-menu/items.ts';
import { selectedNodes } from '../../../src/console/state/filter.ts';
import { consoleState, press } from '../../support/console-state.ts';
import { ALL_CAPABILITIES } from '../../support/fake-driver.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

const PAUSED = {
  timeMs: 0,
  step: 0,
  lastStep: 0,
  rewinds: 0,
  isRunning: false,
  title: '',
  speed: 1,
  flights: [],
  narration: null,
  violation: null,
  summary: null,
  logs: new Map(),
  nextWrite: 'x=1',
  goal: null,
  isUnsaved: false,
};

describe('the key map', () => {
  it('gives each key one meaning in each view', () => {
    for (const { id } of VIEWS) {
      const used = bindingsIn(DEFAULT_KEYMAP, id, ALL_CAPABILITIES).flatMap(({ keys }) => keys);
      expect(
        used.filter((key, i) => used.indexOf(key) !== i),
        id,
      ).toEqual([]);
    }
  });

  it('has no dead key: each does something in some state', () => {
    const dead = DEFAULT_KEYMAP.filter(({ action, views }) => {
      const view = views?.[0] ?? 'overview';
      const states = ['j', 'k', 'G'].map((key) => ({
        ...press(consoleState(), ['2', 'h', 'h', 'h', key]).state,
        view,
        flash: null,
        marked: [],
      }));

      const fresh = {
        ...consoleState(),
        view,
        previous: 'events' as const,
        marked: [consoleState().nodeCursor].filter((id) => id !== null),
      };

      const far = { ...press(consoleState(), ['2', 'g']).state, view };
      const virtual = {
        ...consoleState(),
        view,
        debug: PAUSED,
        capabilities: new Set([...ALL_CAPABILITIES, 'virtual-time'] as const),
      };

      return [...states, fresh, far, virtual].every((state) => {
        return perform(state, action) === state;
      });
    });

    // These act on a list that is empty in these states; other tests show them at work.
    expect(
      dead
        .map(({ action }) => action)
        .filter(
          (action) => !['edit-key', 'delete-key', 'page-down', 'view-overview'].includes(action),
        ),
    ).toEqual([]);
  });

  it('answers each key of a footer, also where there is nothing to act on', () => {
    const silent = VIEWS.flatMap(({ id }) =>
      bindingsIn(DEFAULT_KEYMAP, id, ALL_CAPABILITIES)
        .filter(({ hint }) => hint !== null)
        .filter(({ action }) => {
          const state = { ...consoleState(undefined, fakeClusterStatus(0)), view: id };
          return perform(state, action) === state;
        })
        .map(({ action }) => `${id} ${action}`),
    );
    expect(silent).toEqual([]);
  });

  it('has different letters for all lines of the fault menu', () => {
    for (const marks of [[], ['space', 'j', 'space'], ['a']]) {
      const { state } = press(consoleState(undefined, fakeClusterStatus(5)), marks);
      const letters = buildFaultMenu(state, selectedNodes(state)).map(({ key }) => key);
      expect(new Set(letters).size).toBe(letters.length);
    }
  });
});
