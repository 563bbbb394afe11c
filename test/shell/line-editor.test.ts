import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  applyLineEditorInput,
  EMPTY_LINE_EDITOR_STATE,
  type LineEditorInputEvent,
  type LineEditorState,
} from '../../src/shell/line-editor.ts';
import { anyCodePoint } from '../support/code-points.ts';

const HISTORY = ['put a 1', 'get a', 'put b 2'];

/** Text as it is; `<left>` and the like as keys. */
function keysOf(script: string): LineEditorInputEvent[] {
  return script.split(/(<[a-z-]+>)/).flatMap((part): LineEditorInputEvent[] => {
    if (part === '') return [];
    return part.startsWith('<')
      ? [{ type: 'key', name: part.slice(1, -1) }]
      : [{ type: 'text', text: part }];
  });
}

function type(script: string, start: LineEditorState = EMPTY_LINE_EDITOR_STATE): LineEditorState {
  return keysOf(script).reduce(
    (state, key) => applyLineEditorInput(state, key, HISTORY).state,
    start,
  );
}

const shown = (state: LineEditorState): string =>
  `${state.text.slice(0, state.cursor)}|${state.text.slice(state.cursor)}`;

describe('editLine', () => {
  it.each([
    ['abc', 'abc|'],
    ['abc<left>X', 'abX|c'],
    ['abc<ctrl-a>X', 'X|abc'],
    ['abc<home><end>X', 'abcX|'],
    ['abc<backspace>', 'ab|'],
    ['abc<ctrl-b><ctrl-b><ctrl-d>', 'a|c'],
    ['put user:42 x<alt-b><alt-b>', 'put user:|42 x'],
    ['put user:42 x<ctrl-a><alt-f><alt-f>', 'put user|:42 x'],
    ['put user:42 x<ctrl-w><ctrl-w>', 'put |'],
    ['put k v<ctrl-a><alt-f><ctrl-k>', 'put|'],
    ['put k v<ctrl-u>', '|'],
    ['put k v<ctrl-u>X<ctrl-y>', 'Xput k v|'],
    ['one two<ctrl-a><alt-d>', '| two'],
    ['ab<ctrl-t>', 'ba|'],
    ['<up>', 'put b 2|'],
    ['<up><up><up><up>', 'put a 1|'],
    ['draft<up><down>', 'draft|'],
    ['draft<up><up><down>', 'put b 2|'],
    ['<ctrl-r>ge', '|get a'],
    ['<ctrl-r>put', '|put b 2'],
    ['<ctrl-r>put<ctrl-r>', '|put a 1'],
    ['<ctrl-r>put<ctrl-r><end>X', 'put a 1X|'],
    ['old<ctrl-r>get<ctrl-g>', 'old|'],
    ['<nonsense>', '|'],
  ])('%s gives %s', (script, expected) => {
    expect(shown(type(script))).toBe(expected);
  });

  it('moves over what a reader takes for one character', () => {
    expect(shown(type('a👨‍👩‍👧b<left><left>'))).toBe('a|👨‍👩‍👧b');
    expect(shown(type('e\u0301x<left><backspace>'))).toBe('|x');
  });

  it('goes behind the whole character when new text melts into what stands there', () => {
    expect(shown(type('\u0301x<ctrl-a>e'))).toBe('e\u0301|x');
  });

  it('never stops inside a character, however many marks it has', () => {
    const heavy = type(`ax${'\u{e0100}'.repeat(80)}b`);
    let state = heavy;
    for (const direction of ['<left>', '<right>']) {
      for (let i = 0; i < 8; i += 1) {
        state = type(direction, state);
        expect(state.text.slice(state.cursor)).not.toMatch(/^[\udc00-\udfff]/);
      }
    }
    expect(state.cursor).toBe(heavy.text.length);
  });

  it.each([
    ['<enter>', 'submit'],
    ['<tab>', 'complete'],
    ['<ctrl-c>', 'cancel'],
    ['<ctrl-d>', 'end-of-input'],
    ['<ctrl-l>', 'redraw'],
  ])('%s asks for %s', (script, effect) => {
    const [key] = keysOf(script);
    expect(key && applyLineEditorInput(EMPTY_LINE_EDITOR_STATE, key, HISTORY).effect).toBe(effect);
  });

  it('never runs what is pasted', () => {
    const paste = (text: string, state = EMPTY_LINE_EDITOR_STATE) =>
      applyLineEditorInput(state, { type: 'paste', text }, HISTORY);
    expect(paste('del a\rdel b\r')).toEqual({
      state: expect.objectContaining({ text: 'del a\ndel b' }),
      effect: null,
    });
    expect(paste('a\nb\tc', type('put k "')).state.text).toBe('put k "a\\nb\\tc');
    expect(paste('\x1b[31mred').state.text).toBe('\x1b[31mred');
  });

  it('ends a search with Enter by running what was found', () => {
    const searching = type('<ctrl-r>get');
    const edit = applyLineEditorInput(searching, { type: 'key', name: 'enter' }, HISTORY);
    expect(edit.effect).toBe('submit');
    expect(edit.state.text).toBe('get a');
  });
});

const names = [
  'ctrl-a',
  'ctrl-e',
  'ctrl-b',
  'ctrl-f',
  'ctrl-k',
  'ctrl-u',
  'ctrl-w',
  'ctrl-y',
  'ctrl-d',
  'ctrl-t',
  'alt-b',
  'alt-f',
  'alt-d',
  'alt-backspace',
  'left',
  'right',
  'home',
  'end',
  'backspace',
  'delete',
  'up',
  'down',
  'ctrl-r',
  'ctrl-g',
  'escape',
  'enter',
];
const anyKey: fc.Arbitrary<LineEditorInputEvent> = fc.oneof(
  fc.record({
    type: fc.constant('text' as const),
    text: fc.string({ unit: anyCodePoint, maxLength: 6 }),
  }),
  fc.record({
    type: fc.constant('paste' as const),
    text: fc.string({ unit: anyCodePoint, maxLength: 6 }),
  }),
  fc.record({
    type: fc.constant('text' as const),
    text: fc.constantFrom('\u0301', '👨‍👩‍👧', '🇦', '\ud800', '"', '\\'),
  }),
  fc.record({ type: fc.constant('key' as const), name: fc.constantFrom(...names) }),
);

/** The letters on each side of the cursor. */
interface Model {
  readonly left: string;
  readonly right: string;
}

function typeInModel(key: string, { left, right }: Model): Model {
  switch (key) {
    case '<left>':
      return { left: left.slice(0, -1), right: left.slice(-1) + right };
    case '<right>':
      return { left: left + right.slice(0, 1), right: right.slice(1) };
    case '<home>':
      return { left: '', right: left + right };
    case '<end>':
      return { left: left + right, right: '' };
    case '<backspace>':
      return { left: left.slice(0, -1), right };
    case '<delete>':
      return { left, right: right.slice(1) };
    case '<ctrl-k>':
      return { left, right: '' };
    case '<ctrl-u>':
      return { left: '', right };
    default:
      return { left: left + key, right };
  }
}

describe('editLine, for any keys', () => {
  it('keeps the cursor inside the text and never inside a character', async () => {
    await fc.assert(
      fc.property(fc.array(anyKey, { maxLength: 60 }), (keys) => {
        let state = EMPTY_LINE_EDITOR_STATE;
        for (const key of keys) {
          ({ state } = applyLineEditorInput(state, key, HISTORY));
          expect(state.cursor).toBeGreaterThanOrEqual(0);
          expect(state.cursor).toBeLessThanOrEqual(state.text.length);
          expect(
            /[\ud800-\udbff]$/.test(state.text.slice(0, state.cursor)) &&
              /^[\udc00-\udfff]/.test(state.text.slice(state.cursor)),
          ).toBe(false);
          expect(state.text.isWellFormed()).toBe(true);
        }
      }),
    );
  });

  it('does what a list of letters with a position does', async () => {
    const letters = fc.array(
      fc.oneof(
        fc.constantFrom('a', 'b', ' ', '1'),
        fc.constantFrom(
          '<left>',
          '<right>',
          '<home>',
          '<end>',
          '<backspace>',
          '<delete>',
          '<ctrl-k>',
          '<ctrl-u>',
        ),
      ),
      { maxLength: 80 },
    );

    await fc.assert(
      fc.property(letters, (script) => {
        let state = EMPTY_LINE_EDITOR_STATE;
        let model: Model = { left: '', right: '' };
        for (const part of script) {
          state = type(part, state);
          model = typeInModel(part, model);
          expect(state.text).toBe(model.left + model.right);
          expect(state.cursor).toBe(model.left.length);
        }
      }),
    );
  });
});
