/** Finds the text that the key `y` copies to the clipboard: the value, event, entry, command or address under the cursor. */

import { isNonUtf8ByteText, textToBytes } from '../../base/byte-text.ts';
import { findLogEntryLoadedByConsole } from '../state/entry-description.ts';
import { eventAtCursor, filterVisibleEvents } from '../state/event-list.ts';
import { findConsoleStoredKeyDetail } from '../state/key-detail.ts';
import { filterConsoleFaults } from '../state/list-filter.ts';
import type { ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleState } from '../state/state.ts';
import { showFlashMessage } from './flash.ts';
import { logCursorIndex } from './update-log.ts';

/** Maximum size of copied text in bytes, before base64 encoding: terminals ignore longer clipboard sequences. */
const MAX_CLIPBOARD_BYTES = 56_000;

export function copyTextUnderCursor(state: ConsoleState): ConsoleUpdateResult<ConsoleState> {
  const found = textUnderCursor(state);
  if (found === null) return { state: showFlashMessage(state, 'Nothing to copy here.', 'info'), effects: [] };
  const bytes = Buffer.byteLength(found.text);
  if (bytes > MAX_CLIPBOARD_BYTES) {
    const text = `The ${found.name} is too long for the clipboard of a terminal (${bytes} bytes). raftkv-tui get KEY writes it to a pipe.`;
    return { state: showFlashMessage(state, text, 'warn'), effects: [] };
  }
  const text = `Copied the ${found.name} (${bytes} ${bytes === 1 ? 'byte' : 'bytes'}), if your terminal allows it (OSC 52).`;
  return { state: showFlashMessage(state, text, 'info'), effects: [{ type: 'copy', text: found.text }] };
}

interface CopyableText {
  readonly name: string;
  readonly text: string;
}

/**
 * Converts a stored value to text that can be copied, since a clipboard holds no bytes: a value that is not UTF-8 becomes base64.
 */
function copyableValue(value: string): CopyableText {
  return isNonUtf8ByteText(value)
    ? { name: 'value in base64', text: textToBytes(value).toString('base64') }
    : { name: 'value', text: value };
}

function textUnderCursor(state: ConsoleState): CopyableText | null {
  const { overlay } = state;
  switch (overlay?.type) {
    case 'value': {
      const version = findConsoleStoredKeyDetail(state, overlay.key)?.history?.versions[overlay.version];
      if (version?.type === 'put') return copyableValue(version.kv.value);
      return version === undefined ? valueInList(state, overlay.key) : null;
    }
    case 'output':
      return { name: 'answer', text: overlay.lines.join('\n') };
    case 'event': {
      const event = filterVisibleEvents(state.events).find(({ seq }) => seq === overlay.seq);
      return event === undefined ? null : { name: 'event', text: event.text };
    }
    default:
      return textInView(state);
  }
}

function valueInList({ keys }: ConsoleState, key: string): CopyableText | null {
  const row = keys.rows.find((each) => each.key === key);
  return row === undefined ? null : copyableValue(row.value);
}

function textInView(state: ConsoleState): CopyableText | null {
  const named = (name: string, text: string | undefined): CopyableText | null => (text === undefined ? null : { name, text });
  switch (state.view) {
    case 'keys': {
      const row = state.keys.rows[state.keys.cursor - state.keys.first];
      return row === undefined ? null : copyableValue(row.value);
    }
    case 'events':
      return named('event', eventAtCursor(state.events)?.text);
    case 'log':
      return named('entry', findLogEntryLoadedByConsole(state, logCursorIndex(state))?.text);
    case 'faults':
      return named('command', filterConsoleFaults(state)[state.faultCursor]?.command);
    case 'overview':
    case 'links':
      return named('address', state.status.nodes.find(({ id }) => id === state.nodeCursor)?.url);
    default:
      return null;
  }
}
