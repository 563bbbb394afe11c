/** Converts the `keypress` events of Node's readline into input for the command line editor. */
import { emitKeypressEvents, type Key } from 'node:readline';
import type { LineEditorInputEvent } from './line-editor.ts';

/**
 * Maximum length of text that is pasted into the terminal, in UTF-16 units; the rest is discarded.
 */
const MAX_PASTE_UNITS = 4_194_304;

export function listenForTerminalKeys(
  input: NodeJS.ReadableStream,
  onInput: (key: LineEditorInputEvent) => void,
): () => void {
  let paste: string[] | null = null;
  let previous: string | undefined;
  const onKeypress = (text: string | undefined, key: Key): void => {
    const endsCrLf = previous === '\r' && key.sequence === '\n';
    previous = key.sequence;
    if (key.name === 'paste-start') {
      paste = [];
    } else if (paste === null) {
      // CRLF is one line end, so it must not add an empty line to an open value.
      if (!endsCrLf) onInput(toLineEditorInput(text, key));
    } else if (key.name === 'paste-end') {
      onInput({ type: 'paste', text: paste.join('').slice(0, MAX_PASTE_UNITS) });
      paste = null;
    } else if (paste.length < MAX_PASTE_UNITS) {
      paste.push(key.sequence ?? '');
    }
  };

  emitKeypressEvents(input);
  input.on('keypress', onKeypress);
  return () => void input.off('keypress', onKeypress);
}

function toLineEditorInput(
  text: string | undefined,
  { name = 'unknown', ctrl = false, meta = false }: Key,
): LineEditorInputEvent {
  if (name === 'return') return { type: 'key', name: 'enter' };
  if (name === 'enter') return { type: 'key', name: 'ctrl-j' };
  if (name === 'escape') return { type: 'key', name };
  if (ctrl || meta) return { type: 'key', name: `${ctrl ? 'ctrl' : 'alt'}-${name}` };
  return text === undefined || /\p{Cc}/u.test(text)
    ? { type: 'key', name }
    : { type: 'text', text };
}
