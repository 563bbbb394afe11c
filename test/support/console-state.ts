/**
 * States of the console for tests of reducers and views: a scene, a size, and keys pressed in it.
 */

import type { ClusterStatus } from '../../src/cluster/driver.ts';
import type { Size } from '../../src/console/drawing/layout.ts';
import { plainText } from '../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../src/console/drawing/theme.ts';
import { renderFrame } from '../../src/console/frame/frame.ts';
import { createState } from '../../src/console/frame/registry.ts';
import { typingDueAt } from '../../src/console/frame/typing.ts';
import { update } from '../../src/console/frame/update.ts';
import { PANES } from '../../src/console/panes/all.ts';
import { commandLine } from '../../src/console/panes/command/command.ts';
import type { Effect, Message, Task } from '../../src/console/state/messages.ts';
import { ownState } from '../../src/console/state/pane.ts';
import type { State } from '../../src/console/state/state.ts';
import type { LineEditorInputEvent } from '../../src/shell/line-editor.ts';
import { ALL_CAPABILITIES } from './fake-driver.ts';
import { FAKE_NOW } from './fake-picture.ts';
import { sceneStatus } from './fake-scene.ts';

export function consoleState(
  size: Size = { columns: 80, rows: 24 },
  status: ClusterStatus = sceneStatus(),
): State {
  return createState(PANES, {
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

const NAMES =
  /^(?:ctrl-.|ctrl-end|alt-.|alt-left|up|down|left|right|home|end|page-up|page-down|enter|escape|tab|shift-tab|backspace|delete)$/;

/** `j`, `enter`, `ctrl-c`; anything longer that is no key name is typed letter by letter. */
export function keys(...names: readonly string[]): readonly LineEditorInputEvent[] {
  return names.flatMap((name): readonly LineEditorInputEvent[] => {
    if (name === 'space') return [{ type: 'text', text: ' ' }];
    if (NAMES.test(name)) return [{ type: 'key', name }];
    return [...name].map((text) => ({ type: 'text', text }));
  });
}

export interface Played {
  readonly state: State;
  readonly effects: readonly Effect[];
}

/** Presses keys one after the other, `gapMs` apart, and then pauses, so that held letters act. */
export function press(start: State, names: readonly string[], gapMs = 300): Played {
  let state = start;
  const effects: Effect[] = [];
  for (const key of keys(...names)) {
    const step = update(state, {
      type: 'key',
      key,
      now: state.now + gapMs,
      wall: state.wall + gapMs,
    });
    state = step.state;
    effects.push(...step.effects);
  }

  while (typingDueAt(state) !== null) {
    const step = update(state, { type: 'typing-pause', now: state.now, wall: state.wall });
    state = step.state;
    effects.push(...step.effects);
  }

  return { state, effects };
}

export function send(start: State, ...messages: readonly Message[]): Played {
  let state = start;
  const effects: Effect[] = [];
  for (const message of messages) {
    const step = update(state, message);
    state = step.state;
    effects.push(...step.effects);
  }
  return { state, effects };
}

/** The text at the open prompt. */
export const promptOf = (state: State): string | null =>
  ownState(state, commandLine)?.prompt.line.text ?? null;

export function screenText(state: State): string {
  return renderFrame(state, UTF8_GLYPHS).rows.map(plainText).join('\n');
}
/** The newest task of this name among the effects. */
export function lastTask(effects: readonly Effect[], name: string): Task | undefined {
  return effects.filter((effect) => effect.type === 'task').findLast((task) => task.name === name);
}

/** Ends a task with this result, without running it. */
export function finish(state: State, task: Task | undefined, result: unknown): Played {
  return task === undefined
    ? { state, effects: [] }
    : send(state, { type: 'task-done', task, result, now: state.now, wall: state.wall });
}
