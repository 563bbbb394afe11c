import { describe, expect, it } from 'vitest';
import { buildFaultMenu } from '../../../src/console/input/fault-menu.ts';
import { DEFAULT_KEY_BINDINGS, keyBindingsForView } from '../../../src/console/input/keymap.ts';
import { CONSOLE_VIEWS } from '../../../src/console/state/screen.ts';
import { selectedConsoleNodeIds } from '../../../src/console/state/state.ts';
import { handleConsoleAction } from '../../../src/console/update/update-actions.ts';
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
    for (const { id } of CONSOLE_VIEWS) {
      const used = keyBindingsForView(DEFAULT_KEY_BINDINGS, id, ALL_CAPABILITIES).flatMap(({ keys }) => keys);
      expect(
        used.filter((key, i) => used.indexOf(key) !== i),
        id,
      ).toEqual([]);
    }
  });

  it('has no dead key: each does something in some state', () => {
    const dead = DEFAULT_KEY_BINDINGS.filter(({ action, views }) => {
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
      const virtual = { ...consoleState(), view, debug: PAUSED };
      return [...states, fresh, far, virtual].every((state) => {
        const { state: next, effects } = handleConsoleAction(state, action);
        return next === state && effects.length === 0;
      });
    });
    // These act on a list that is empty in these states; other tests show them at work.
    expect(
      dead
        .map(({ action }) => action)
        .filter((action) => !['edit-key', 'delete-key', 'page-down', 'view-overview'].includes(action)),
    ).toEqual([]);
  });

  it('answers each key of a footer, also where there is nothing to act on', () => {
    const silent = CONSOLE_VIEWS.flatMap(({ id }) =>
      keyBindingsForView(DEFAULT_KEY_BINDINGS, id, ALL_CAPABILITIES)
        .filter(({ hint }) => hint !== null)
        .filter(({ action }) => {
          const state = { ...consoleState(undefined, fakeClusterStatus(0)), view: id };
          const { state: next, effects } = handleConsoleAction(state, action);
          return next === state && effects.length === 0;
        })
        .map(({ action }) => `${id} ${action}`),
    );
    expect(silent).toEqual([]);
  });

  it('has different letters for all lines of the fault menu', () => {
    for (const marks of [[], ['space', 'j', 'space'], ['a']]) {
      const { state } = press(consoleState(undefined, fakeClusterStatus(5)), marks);
      const letters = buildFaultMenu(state, selectedConsoleNodeIds(state)).map(({ key }) => key);
      expect(new Set(letters).size).toBe(letters.length);
    }
  });
});
