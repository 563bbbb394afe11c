/** The reducer with its real effects on a fake driver, without a terminal. */

import { KvClient } from '../../src/client/kv-client.ts';
import { terminalRowToPlainText } from '../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../src/console/drawing/theme.ts';
import type { EditorOutcome } from '../../src/console/edit/key-edit.ts';
import { ClusterRecordingNavigator } from '../../src/console/state/recording-navigator.ts';
import type { ConsoleState } from '../../src/console/state/state.ts';
import { ConsoleStateStore } from '../../src/console/state/store.ts';
import { ConsoleEffectRunner } from '../../src/console/update/effects.ts';
import { renderConsoleFrame } from '../../src/console/views/frame.ts';
import type { ClusterDriver } from '../../src/ops/cluster/driver.ts';
import { createDriverWithReplacedMethods } from '../../src/ops/cluster/driver-with.ts';
import { ClusterRecording } from '../../src/ops/cluster/recording/recording.ts';
import { ShellCommandHistory } from '../../src/ops/shell/line-history.ts';
import { consoleState, keys } from './console-state.ts';
import { FakeDriver } from './fake-driver.ts';
import { FakeStore, fakeBackend } from './fake-kv.ts';

export class ConsoleSession {
  readonly store: FakeStore = new FakeStore();
  /** Runs before each call of the store, and may throw. */
  onCall: (method: string) => void = () => {};
  editor: (text: string) => EditorOutcome = (text) => ({ text });
  readonly driver: ClusterDriver;
  readonly #console: ConsoleStateStore;

  constructor(changes: Partial<ConsoleState> = {}) {
    const kv = new KvClient(fakeBackend(this.store, (method) => this.onCall(method)));
    this.driver = createDriverWithReplacedMethods(new FakeDriver(), { kv });
    const nothing = (): void => {};
    const effects = new ConsoleEffectRunner({
      driver: this.driver,
      history: new ShellCommandHistory(null),
      dispatch: (message) => this.#console.dispatch(message),
      take: (message) => this.#console.take(message),
      state: () => this.state,
      clock: { now: () => this.state.now, wall: () => this.state.wall },
      openEditor: async (text) => this.editor(text),
      traveller: new ClusterRecordingNavigator(new ClusterRecording()),
      ...{ quit: nothing, suspend: nothing, redraw: nothing, copy: nothing, lesson: nothing, record: nothing },
      ...{ openLesson: async () => '', playScenario: async () => '', saveRecording: async () => '' },
    });
    const start = { ...consoleState(undefined, this.driver.status()), ...changes };
    this.#console = new ConsoleStateStore(
      start,
      () => ({ lines: [], cursor: null }),
      (effect) => effects.carryOut(effect),
    );
  }

  get state(): ConsoleState {
    return this.#console.state;
  }

  get text(): string {
    return renderConsoleFrame(this.state, UTF8_GLYPHS).rows.map(terminalRowToPlainText).join('\n');
  }

  /** Presses keys 300 ms apart. The fake store answers within a turn. */
  async press(...names: readonly string[]): Promise<string> {
    for (const key of keys(...names)) {
      this.#console.dispatch({ type: 'key', key, now: this.state.now + 300, wall: this.state.wall + 300 });
      await new Promise((resolve) => setImmediate(resolve));
    }
    return this.text;
  }
}
