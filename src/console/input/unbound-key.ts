/** Explains a key that has no function: what it is, and where all keys are listed. */
import { FULL_WIDTH } from '../../commands/full-width.ts';
import type { LineEditorInputEvent } from '../../shell/line-editor.ts';
import { keyLabel } from './keymap.ts';

/** Characters of another keyboard layout or an input method. */
const FOREIGN_SCRIPTS: readonly (readonly [RegExp, string])[] = [
  [/\p{Script=Cyrillic}/u, 'a Cyrillic letter'],
  [/\p{Script=Greek}/u, 'a Greek letter'],
  [/\p{Script=Hebrew}/u, 'a Hebrew letter'],
  [/\p{Script=Arabic}/u, 'an Arabic letter'],
  [FULL_WIDTH, 'a full-width character'],
  [
    /\p{Script=Hiragana}|\p{Script=Katakana}|\p{Script=Han}|\p{Script=Hangul}|\p{Script=Bopomofo}/u,
    'text of an input method',
  ],
  [/\p{L}/u, 'a letter of another layout'],
];

export function explainUnboundKey(key: LineEditorInputEvent, helpKey: string): string {
  const help = `Press ${helpKey} for all keys.`;
  if (key.type === 'paste') return `Pasted text is ignored here. Open the prompt first. ${help}`;
  if (key.type === 'key') return `${keyLabel(key.name)} does nothing here. ${help}`;
  const script = /^[\x20-\x7e]$/.test(key.text)
    ? undefined
    : FOREIGN_SCRIPTS.find(([pattern]) => pattern.test(key.text));
  if (script === undefined) {
    return `${key.text === ' ' ? 'Space' : key.text} does nothing here. ${help}`;
  }
  return `${key.text} is ${script[1]}, but shortcuts use Latin letters: switch the keyboard layout. ${help}`;
}
