/** Keys of one's own: what is refused, and that every place that names a key follows. */

import { describe, expect, it } from 'vitest';
import { activeBindings, bindingOfKey } from '../../../src/console/actions/keys.ts';
import { plainText } from '../../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../../src/console/drawing/theme.ts';
import { renderFrame } from '../../../src/console/frame/frame.ts';
import { createState } from '../../../src/console/frame/registry.ts';
import { update } from '../../../src/console/frame/update.ts';
import { bindingsIn, FIXED_ACTIONS, keyFor } from '../../../src/console/input/keymap.ts';
import { DEFAULT_KEYMAP, PANES, VIEWS } from '../../../src/console/panes/all.ts';
import type { State } from '../../../src/console/state/state.ts';
import {
  buildKeymap,
  formatKeyForConfig,
  KeyBindingError,
  listKeyBindings,
  parseKeys,
  REBINDABLE_ACTIONS,
} from '../../../src/console/terminal/key-preferences.ts';
import { consoleState, press } from '../../support/console-state.ts';
import { ALL_CAPABILITIES } from '../../support/fake-driver.ts';
import { FAKE_NOW } from '../../support/fake-picture.ts';
import { sceneStatus } from '../../support/fake-scene.ts';

/** Letters that no binding has, one for each action that can have another key. */
const GREEK =
  'αβγδεζηθικλμνξοπρστυφχψωΑΒΓΔΕΖΗΘΙΚΛΜΝΞΟΠΡΣΤΥΦΧΨΩбгджзийлпцчшщъыьэюяБГДЖЗИЙЛПЦЧШЩЪЫЬЭЮЯаеёкмнорстуфхАЕЁКМНОРСТУФХ';
const letterOf = new Map(REBINDABLE_ACTIONS.map((action, i) => [action, [...GREEK][i] ?? '']));

function withKeys(choices: ReadonlyMap<string, string>, columns = 200): State {
  return createState(PANES, {
    size: { columns, rows: 60 },
    status: sceneStatus(),
    capabilities: ALL_CAPABILITIES,
    ownsNodes: true,
    replay: false,
    writable: true,
    theme: 'dark',
    keymap: buildKeymap(choices).keymap,
    history: [],
    now: 0,
    wall: FAKE_NOW,
  });
}

const screen = (state: State): readonly string[] =>
  renderFrame(state, UTF8_GLYPHS).rows.map(plainText);
const footer = (state: State): string => screen(state).at(-1) ?? '';

describe('the keys of an action', () => {
  it.each([
    ['z', ['z']],
    ['z,Ctrl-X', ['z', 'ctrl-x']],
    ['Space,PgUp,alt-Q', ['space', 'page-up', 'alt-q']],
    [',', [',']],
    ['comma,;', [',', ';']],
    ['none', []],
    ['é,é', ['é']],
  ])('%s', (text, keys) => expect(parseKeys(text)).toEqual(keys));

  it.each([
    ['Ctrl-H', 'terminals send it as Backspace'],
    ['ctrl-i', 'terminals send it as Tab'],
    ['Ctrl-J', 'terminals send it as Enter'],
    ['ctrl-m', 'terminals send it as Enter'],
    ['F5', 'terminals disagree'],
    ['shift-f12', 'terminals disagree'],
    ['Ctrl-C', 'it interrupts'],
    ['Esc', 'it closes what is open'],
    ['zz', 'there is no key "zz"'],
    ['', 'there is no key ""'],
    ['\x1b', 'there is no key'],
    ['a,b,c,d,e,f,g', 'at most 6 keys'],
  ])('cannot be %j', (text, why) => expect(() => parseKeys(text)).toThrow(why));

  it('wins over every default', () => {
    for (const { keys } of DEFAULT_KEYMAP.filter(({ action }) => !FIXED_ACTIONS.includes(action))) {
      for (const key of keys) {
        const state = withKeys(new Map([['undo', formatKeyForConfig(key)]]));
        for (const { id } of VIEWS.filter(({ onKey }) => onKey === undefined)) {
          expect(bindingOfKey({ ...state, view: id }, key)?.action, `${key} in ${id}`).toBe('undo');
        }
      }
    }
  });

  it('leaves the default in place where the two actions share no view', () => {
    const { keymap } = buildKeymap(new Map([['slow-link', 'a']]));
    expect([keyFor(keymap, 'slow-link'), keyFor(keymap, 'mark-all')]).toEqual(['a', 'a']);
  });

  it('cannot be one that the user chose for another action in the same view, which is named', () => {
    const problemOf = (action: string) =>
      buildKeymap(
        new Map([
          ['quit', 'z'],
          [action, 'z'],
        ]),
      ).problems[0];
    expect(problemOf('cut-link')).toContain('z is already bound to "quit" everywhere');
    expect(problemOf('interrupt')).toContain('cannot be changed');
    expect(problemOf('dance')).toContain('there is no action "dance"');
  });

  it('moves in overlays too', () => {
    const help = press(withKeys(new Map([['down', 'n']])), ['?', 'n', 'down']).state;
    expect(help.overlay).toMatchObject({ cursor: 2 });
    expect(footer(help)).toContain('n k move');
  });

  it('can be exchanged with those of another, and what is wrong in the file is passed over and told', () => {
    const { keymap, problems } = buildKeymap(
      new Map([
        ['undo', 'H'],
        ['heal-all', 'u'],
      ]),
    );

    expect(problems).toEqual([]);
    expect(keymap.find(({ action }) => action === 'heal-all')?.keys).toEqual(['u']);
    const bad = buildKeymap(
      new Map([
        ['help', 'X'],
        ['undo', 'X'],
        ['quit', 'F9'],
        ['nothing', 'x'],
      ]),
    );

    expect(bad.problems).toHaveLength(3);
    expect(bad.problems[0]).toContain('keys.undo is ignored: X is already bound');
    expect(bad.keymap.find(({ action }) => action === 'undo')?.keys).toEqual(['u']);
    expect(bad.keymap.find(({ action }) => action === 'help')?.keys).toEqual(['X']);
  });

  it('are listed as they can be typed again', () => {
    for (const [name, keys] of listKeyBindings(DEFAULT_KEYMAP)) {
      const action = name.replace('keys.', '');
      expect(parseKeys(keys), name).toEqual(
        DEFAULT_KEYMAP.find((binding) => binding.action === action)?.keys,
      );
    }
    expect(formatKeyForConfig(',')).toBe('comma');
    expect(() => parseKeys('F1')).toThrow(KeyBindingError);
  });
});

describe('with other keys for everything', () => {
  const choices = new Map([...letterOf].map(([action, letter]) => [action, letter]));
  const state = withKeys(choices);

  it('there are letters enough', () => {
    expect([...GREEK].length).toBeGreaterThanOrEqual(REBINDABLE_ACTIONS.length);
    expect(buildKeymap(choices).problems).toEqual([]);
  });

  it.each(VIEWS.filter(({ id }) => id !== 'shell'))(
    'the footer of $title names them, and each does its work',
    ({ id }) => {
      const here = { ...state, view: id };
      for (const binding of bindingsIn(here.keymap, id, ALL_CAPABILITIES)) {
        if (FIXED_ACTIONS.includes(binding.action)) continue;
        const key = letterOf.get(binding.action) ?? '';
        const always = ['command', 'help', 'quit'].includes(binding.action);
        if (always) expect(footer(here), binding.action).toContain(` ${key} ${binding.hint}`);
        const old = DEFAULT_KEYMAP.find(({ action }) => action === binding.action)?.keys[0] ?? '';
        if (binding.hint !== null) {
          expect(footer(here), binding.action).not.toContain(` ${old} ${binding.hint} `);
        }
      }

      const quit = press(here, [letterOf.get('quit') ?? '']);
      expect(quit.state.overlay?.type).toBe('confirm');
      expect(press(here, ['q']).state.flash?.text).toContain('q does nothing here.');
    },
  );

  it('no view tells of the old ones', () => {
    const told = VIEWS.flatMap(({ id }) => screen({ ...state, view: id })).join('\n');
    expect(told).toContain(`${letterOf.get('heal-all')} heal all`);
    expect(told).toContain(`${letterOf.get('view-events')} Events`);
    expect(told).not.toMatch(
      /\b[A-Za-z0-9] (?:heals all|undoes|for all|to edit|to inject|to add|to follow)\b/,
    );
    const idle = { ...state, writable: false };
    expect(press(idle, [letterOf.get('undo') ?? '']).state.flash?.text).toContain(
      `${letterOf.get('write')} to allow changes`,
    );
  });

  it('help and palette list them, and the documentation has a row for each', () => {
    const tall = { ...state, size: { columns: 120, rows: 200 } };
    const help = screen(update(tall, keyMessage(letterOf.get('help') ?? '')).state).join('\n');
    const palette = screen(update(tall, keyMessage(letterOf.get('palette') ?? '')).state).join(
      '\n',
    );

    for (const binding of activeBindings(state)) {
      if (FIXED_ACTIONS.includes(binding.action)) continue;
      const row = new RegExp(
        `${letterOf.get(binding.action)} +${binding.summary.slice(0, 20).replace(/[.?+*()[\]]/g, '\\$&')}`,
      );
      expect(help).toMatch(new RegExp(`${letterOf.get(binding.action)} +${binding.label}`));
      expect(palette, binding.action).toMatch(row);
    }
  });

  it('an action without a key has none, and the footer leaves it out', () => {
    const none = withKeys(new Map([['fault-menu', 'none']]));
    expect(press(none, ['f']).state.flash?.text).toContain('f does nothing here.');
    expect(footer(none)).not.toContain('fault');
    expect(footer(consoleState({ columns: 200, rows: 60 }))).toContain('f fault');
  });
});

const keyMessage = (text: string) =>
  ({ type: 'key', key: { type: 'text', text }, now: 1_000, wall: FAKE_NOW }) as const;
