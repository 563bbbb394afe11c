/**
 * A `use` that has been entered and has not ended. Everything typed after it is meant for the next
 * cluster, so its keys are held. frame/hand-over.ts passes them on, and a failure drops them.
 */

import { UsageError } from '../../base/usage-error.ts';
import type { LineEditorInputEvent } from '../../shell/line-editor.ts';
import { overlayOf } from './pane.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

export const pendingUse = slot<{
  /** Whether a `use` runs, or is among the lines that wait. */
  readonly isPending: boolean;
  /** Its entry in the transcript, once it runs. */
  readonly id: number | null;
  readonly held: readonly LineEditorInputEvent[];
}>({ isPending: false, id: null, held: [] });

/** Why this console cannot leave its cluster at present; null if it can. `id` is the entry of `use`. */
export function explainStay(state: State, id: number): UsageError | null {
  if (state.lesson !== null) {
    return new UsageError('a lesson keeps its cluster', { next: 'end it first with lesson stop' });
  }
  if (state.narration !== null) {
    return new UsageError('a scenario keeps its cluster', {
      next: 'end it first with scenario stop',
    });
  }

  const running = state.transcript.find((entry) => entry.result === null && entry.id !== id);
  if (running !== undefined) {
    const [name] = running.line.trim().split(/\s+/);
    return new UsageError(`${name} is still running`, {
      next: 'wait for it, or stop it with Ctrl-C',
    });
  }
  return overlayOf(state)?.isModal
    ? new UsageError('a question or an editor is open', { next: 'close it first' })
    : null;
}
