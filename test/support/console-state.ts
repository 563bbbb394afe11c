/** States of the console for tests of reducers and views: a scene, a size, and keys pressed in it. */

import { terminalRowToPlainText } from '../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../src/console/drawing/theme.ts';
import type { ConsoleEffect, ConsoleUpdateMessage } from '../../src/console/state/messages.ts';
import type { TerminalSize } from '../../src/console/state/screen.ts';
import { type ConsoleState, createConsoleState } from '../../src/console/state/state.ts';
import { updateConsoleState } from '../../src/console/update/update.ts';
import { renderConsoleFrame } from '../../src/console/views/frame.ts';
import type { ClusterStatus } from '../../src/ops/cluster/driver.ts';
import type { LineEditorInputEvent } from '../../src/ops/shell/line-editor.ts';
import { ALL_CAPABILITIES } from './fake-driver.ts';
import { FAKE_NOW } from './fake-picture.ts';
import { sceneStatus } from './fake-scene.ts';

export function consoleState(
  size: TerminalSize = { columns: 80, rows: 24 },
  status: ClusterStatus = sceneStatus(),
): ConsoleState {
  return createConsoleState({
    size,
    status,
    capabilities: ALL_CAPABILITIES,
    ownsNodes: true,
    replay: false,
    writable: true,
    theme: 'dark',
    history: [],
    now: 0,
    wall: FAKE_NOW,
  });
}

const NAMES = /^(?:ctrl-.|alt-.|up|down|left|right|home|end|page-up|page-down|enter|escape|tab|shift-tab|backspace|delete)$/;

/** `j`, `enter`, `ctrl-c`; anything longer that is no key name is typed letter by letter. */
export function keys(...names: readonly string[]): readonly LineEditorInputEvent[] {
  return names.flatMap((name): readonly LineEditorInputEvent[] =>
    name === 'space'
      ? [{ type: 'text', text: ' ' }]
      : NAMES.test(name)
        ? [{ type: 'key', name }]
        : [...name].map((text) => ({ type: 'text', text })),
  );
}

export interface Played {
  readonly state: ConsoleState;
  readonly effects: readonly ConsoleEffect[];
}

/** Presses keys one after the other, `gapMs` apart. */
export function press(start: ConsoleState, names: readonly string[], gapMs = 300): Played {
  let state = start;
  const effects: ConsoleEffect[] = [];
  for (const key of keys(...names)) {
    const step = updateConsoleState(state, { type: 'key', key, now: state.now + gapMs, wall: state.wall + gapMs });
    state = step.state;
    effects.push(...step.effects);
  }
  return { state, effects };
}

export function send(start: ConsoleState, ...messages: readonly ConsoleUpdateMessage[]): Played {
  let state = start;
  const effects: ConsoleEffect[] = [];
  for (const message of messages) {
    const step = updateConsoleState(state, message);
    state = step.state;
    effects.push(...step.effects);
  }
  return { state, effects };
}

export function screenText(state: ConsoleState): string {
  return renderConsoleFrame(state, UTF8_GLYPHS).rows.map(terminalRowToPlainText).join('\n');
}
