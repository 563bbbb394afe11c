/**
 * A terminal that does not mark a paste sends it as keys, and only their pace tells them from typing.
 * If a command fails and its end is in doubt, the keys that follow without a pause are probably the
 * rest of its value. Those after a failed `use` were meant for another cluster. `sh` and the console
 * drop both by the rule in this file.
 */

import { formatCountWithNoun } from '../base/text/wording.ts';
import type { LineEditorInputEvent as Key } from './line-editor.ts';

/** Longer than the gaps in a paste over a slow link, and shorter than reading an error takes. */
export const PASTE_PAUSE_MS = 500;

/** False for the keys with which the user reacts to an error, and for a marked paste. */
export const mayBePasted = (key: Key): boolean =>
  key.type === 'text' || (key.type === 'key' && key.name !== 'ctrl-c' && key.name !== 'up');

export interface DroppedLines {
  /** Includes a last line that has not ended. */
  readonly count: number;
  readonly isInLine: boolean;
}

export const NO_DROPPED_LINES: DroppedLines = { count: 0, isInLine: false };

/** Empty lines do not count. */
export function dropKey({ count, isInLine }: DroppedLines, key: Key): DroppedLines {
  const endsLine = key.type === 'key' && (key.name === 'enter' || key.name === 'ctrl-j');
  return { count: isInLine || endsLine ? count : count + 1, isInLine: !endsLine };
}

const DROP_CAUSES = {
  'open-value': 'the end of the value is unknown',
  'failed-use': 'the cluster was not switched',
} as const;
export type DropCause = keyof typeof DROP_CAUSES;

export const describeDropped = ({ count }: DroppedLines, cause: DropCause): string =>
  `${formatCountWithNoun(count, 'more line')} did not run, because ${DROP_CAUSES[cause]}.`;
