/** Error report printed after the console has failed and released the terminal. */

import { PLATFORM } from '../../base/platform.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { formatLine } from '../../base/text/advised-line.ts';
import { formatPastTime } from '../../base/text/wording.ts';
import { clusterFlagsOf } from '../../commands/advised-command.ts';
import type { State } from '../state/state.ts';

const LAST_EVENTS = 10;

export function formatCrashReport(error: unknown, state: State | null): string {
  const stack = error instanceof Error ? (error.stack ?? error.message) : String(error);
  const events = state?.events.items.slice(-LAST_EVENTS) ?? [];
  return [
    'The console stopped because of a bug. No acknowledged write is lost.',
    '',
    ...stack.split('\n').map((line) => `  ${escapeForTerminal(line)}`),
    '',
    ...(state === null
      ? []
      : [
          `  view ${state.view}, ${state.size.columns}x${state.size.rows}, Node ${process.versions.node}, ${PLATFORM}`,
        ]),
    ...(state === null || events.length === 0
      ? []
      : [
          '  the last events:',
          ...events.map(
            (event) =>
              `    ${formatPastTime(event.time, state.wall)} ${escapeForTerminal(event.node ?? '--')} ${escapeForTerminal(event.text)}`,
          ),
        ]),
    '',
    `Please report it with these lines. To open the console again: ${formatLine('argv', 'attach', [], clusterFlagsOf(state ?? {}))}`,
    '',
  ].join('\n');
}
