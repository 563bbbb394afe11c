/** Converts Ink's input events to key names. */

import type { LineEditorInputEvent } from '../../shell/line-editor.ts';

/**
 * Special keys that Ink reports as flags, each with its name in the key map. The first flag that is
 * set counts.
 */
const FLAGS = [
  ['upArrow', 'up'],
  ['downArrow', 'down'],
  ['leftArrow', 'left'],
  ['rightArrow', 'right'],
  ['pageUp', 'page-up'],
  ['pageDown', 'page-down'],
  ['home', 'home'],
  ['end', 'end'],
  ['delete', 'delete'],
  ['backspace', 'backspace'],
  ['escape', 'escape'],
] as const;

const CONTROL_NAMES: Readonly<Record<number, string>> = {
  13: 'enter',
  10: 'enter',
  9: 'tab',
  8: 'backspace',
  127: 'backspace',
};

/**
 * Fast typing and unmarked pastes arrive as one event, so the text is split. Unknown keys, such as
 * F-keys, are ignored.
 */
export function parseKeyPresses(input: string, key: KeyFlags): readonly LineEditorInputEvent[] {
  // These keys have no function with Alt, so the terminal has joined them with an Esc before them.
  if (key.meta && (key.return || key.tab || key.upArrow || key.downArrow)) {
    return [namedKey('escape'), ...parseKeyPresses(input, { ...key, meta: false })];
  }
  if (key.return) return [namedKey('enter')];
  if (key.tab) return [namedKey(key.shift ? 'shift-tab' : 'tab')];

  for (const [flag, name] of FLAGS) {
    if (key[flag] === true) return [namedKey(withModifiers(name, key))];
  }

  if (input === '') return [];
  if (key.ctrl) return [namedKey(input === ' ' ? 'ctrl-space' : `ctrl-${input.toLowerCase()}`)];
  if (key.meta) return [namedKey(`alt-${input}`)];

  return splitText(input.replaceAll('\r\n', '\r'));
}

const namedKey = (name: string): LineEditorInputEvent => ({ type: 'key', name });

function withModifiers(name: string, key: KeyFlags): string {
  if (key.ctrl && ['left', 'right', 'home', 'end'].includes(name)) return `ctrl-${name}`;
  if (key.meta && (name === 'left' || name === 'right')) return `alt-${name}`;
  if (key.meta && (name === 'backspace' || name === 'delete')) return 'alt-backspace';
  return name;
}

function splitText(input: string): readonly LineEditorInputEvent[] {
  return [...input].flatMap((character): readonly LineEditorInputEvent[] => {
    const code = character.codePointAt(0) ?? 0;
    const control = CONTROL_NAMES[code];
    if (control !== undefined) return [namedKey(control)];
    if (code === 0x1b) return [namedKey('escape')];
    if (code < 0x20) return code === 0 ? [] : [namedKey(`ctrl-${String.fromCharCode(code + 96)}`)];
    return [{ type: 'text', text: character }];
  });
}

/**
 * Full-width punctuation that Chinese and Japanese input methods send, and the ASCII key that is
 * meant.
 */
const FULL_WIDTH_KEYS: Readonly<Record<string, string>> = { '：': ':', '？': '?', '／': '/' };

/** These keys differ from the plain ones only in typed text. */
const PLAIN_KEYS: Readonly<Record<string, string>> = {
  'ctrl-home': 'home',
  'ctrl-end': 'end',
  'alt-left': 'left',
  'alt-right': 'right',
};

/**
 * Returns the name of a key in the key map: the character itself, `space`, or a name such as
 * `escape`.
 */
export function keyName(key: LineEditorInputEvent): string | null {
  if (key.type === 'paste') return null;
  if (key.type === 'key') return PLAIN_KEYS[key.name] ?? key.name;
  return key.text === ' ' ? 'space' : (FULL_WIDTH_KEYS[key.text] ?? key.text);
}

/**
 * A new question ignores keys for this long, so that a key that is still held down does not answer
 * it.
 */
export const QUESTION_DEAD_MS = 200;
export type KeyFlags = Readonly<
  Record<(typeof FLAGS)[number][0] | 'return' | 'tab' | 'shift' | 'ctrl' | 'meta', boolean>
>;
