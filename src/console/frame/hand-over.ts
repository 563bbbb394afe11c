/** What passes from the state of one cluster to the fresh state of the next, after `use`. */

import type { LineEditorInputEvent as Key } from '../../shell/line-editor.ts';
import { isUseLine } from '../../shell/line-kind.ts';
import { keyName } from '../input/key-input.ts';
import { enteredLines } from '../state/entered-lines.ts';
import { overlayOf, viewOf } from '../state/pane.ts';
import { pendingUse } from '../state/pending-use.ts';
import { notify, readOnlyReason, type State } from '../state/state.ts';
import { strokes } from '../state/strokes.ts';

/** Null if the key acts at once: it stops the `use`, or answers a question that precedes it. */
export function holdForNextCluster(state: State, key: Key): State | null {
  const { isPending, held } = pendingUse.get(state);
  const isUrgent = ['ctrl-c', 'ctrl-z'].includes(keyName(key) ?? '');
  if (!isPending || isUrgent || overlayOf(state)?.isModal) return null;
  return pendingUse.set(state, { held: [...held, key] });
}

/** The keys that were pressed after `use`, for the next cluster. */
export const listKeysAhead = (left: State): readonly Key[] => [
  ...pendingUse.get(left).held,
  ...strokes.get(left).waiting.map(({ key }) => key),
];

/**
 * The lines that wait continue after the entry of `use`. No other entry is kept, since its advice
 * would be wrong here.
 */
export function handOver(left: State, fresh: State, warnings: readonly string[]): State {
  const using = `Using ${fresh.status.name}.`;
  const result = { lines: [using, ...warnings], trailer: '', exit: 0 };
  const entry = left.transcript.find(({ id }) => id === pendingUse.get(left).id);
  const transcript = entry === undefined ? [] : [{ ...entry, id: fresh.nextId, result }];

  // In any other view, the next command that the user types would be taken for shortcuts.
  const view = viewOf(left).onKey === undefined ? fresh.view : left.view;
  const shown = {
    ...fresh,
    size: left.size,
    theme: left.theme,
    view,
    transcript,
    nextId: fresh.nextId + 1,
  };

  const { waiting } = enteredLines.get(left);
  const queued = enteredLines.set(shown, { waiting, running: fresh.nextId, enteredAt: fresh.now });
  const state = pendingUse.set(queued, { isPending: waiting.some(({ line }) => isUseLine(line)) });
  return warnings.length > 0
    ? notify(state, result.lines.join(' '), 'error')
    : notify(state, `${using} ${readOnlyReason(state) ?? ''}`);
}
