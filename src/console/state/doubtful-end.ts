/** The keys after a command whose value may continue, or a failed `use`. See frame/rest-of-value.ts. */

import type { LineEditorInputEvent } from '../../shell/line-editor.ts';
import {
  type DropCause,
  type DroppedLines,
  NO_DROPPED_LINES,
} from '../../shell/unbracketed-paste.ts';
import { slot } from './slot.ts';

export const doubtfulEnd = slot<{
  /** Keys are held until the command has ended, and dropped if it has failed. */
  readonly phase: 'none' | 'holding' | 'dropping';
  readonly held: readonly LineEditorInputEvent[];
  readonly dropped: DroppedLines;
  readonly cause: DropCause;
}>({ phase: 'none', held: [], dropped: NO_DROPPED_LINES, cause: 'open-value' });
