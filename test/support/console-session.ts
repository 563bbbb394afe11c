/** The reducer with its real effects on a fake driver, without a terminal. */

import { KvClient } from '../../src/client/kv-client.ts';
import type { ClusterDriver, ClusterStatus } from '../../src/cluster/driver.ts';
import { ClusterRecording } from '../../src/cluster/recording/recording.ts';
import { createWriteProtection, withWriteGate } from '../../src/cluster/write-gate.ts';
import type { EditorOutcome } from '../../src/commands/keys/value-edit.ts';
import type { OtherClusters } from '../../src/commands/other-clusters.ts';
import { EffectRunner } from '../../src/console/frame/effect-runner.ts';
import { NO_PARTS } from '../../src/console/frame/parts.ts';
import { Store } from '../../src/console/frame/store.ts';
import { typingDueAt } from '../../src/console/frame/typing.ts';
import type { Effect, Message } from '../../src/console/state/messages.ts';
import { RecordingNavigator } from '../../src/console/state/recording-navigator.ts';
import type { State } from '../../src/console/state/state.ts';
import { LineHistory } from '../../src/shell/line-history.ts';
import { consoleState, keys, screenText } from './console-state.ts';
import { FakeDriver } from './fake-driver.ts';
import { FakeStore, fakeBackend } from './fake-kv.ts';

export class ConsoleSession {
  readonly store: FakeStore = new FakeStore();
  /** Runs before each call of the store, and may throw. */
  onCall: (method: string) => void = () => {};
  editor: (text: string, key: string) => EditorOutcome = (text) => ({ text });
  readonly cluster: FakeDriver = new FakeDriver();
  readonly driver: ClusterDriver;
  readonly effects: Effect[] = [];
  readonly #recording: ClusterRecording;
  readonly #console: Store;
  readonly #timers = new Set<() => void>();

  /** With `driver`, the console runs on it instead of the fake cluster. */
  constructor(
    changes: Partial<State> = {},
    driver?: ClusterDriver,
    recording = new ClusterRecording(),
    clusters?: OtherClusters,
  ) {
    this.#recording = recording;
    const kv = new KvClient(fakeBackend(this.store, (method) => this.onCall(method)));
    const gate = createWriteProtection({ isOpen: changes.writable !== false, pinned: null });
    if (changes.capabilities !== undefined) this.cluster.setCapabilities(changes.capabilities);
    this.driver = withWriteGate(driver ?? { ...this.cluster, kv }, gate);
    const nothing = (): void => {};
    const effects = new EffectRunner({
      driver: this.driver,
      clusters,
      history: new LineHistory(null),
      dispatch: (message) => this.#console.dispatch(message),
      take: (message) => this.#console.take(message),
      state: () => this.state,
      clock: {
        now: () => this.state.now,
        wall: () => this.state.wall,
        after: (_, run) => this.#startTimer(run),
      },
      openEditor: async (text, key) => this.editor(text, key),
      navigator: new RecordingNavigator(this.#recording),
      quit: nothing,
      suspend: nothing,
      redraw: nothing,
      copy: nothing,
      lesson: nothing,
      record: nothing,
      openLesson: async () => '',
      playScenario: async () => '',
      saveRecording: async (file) => file ?? 'recording.ndjson',
    });

    const start = { ...consoleState(undefined, this.driver.status()), ...changes };
    this.#console = new Store(
      start,
      () => NO_PARTS,
      (effect) => {
        this.effects.push(effect);
        effects.carryOut(effect);
      },
    );
  }

  #startTimer(run: () => void): () => void {
    this.#timers.add(run);
    return () => this.#timers.delete(run);
  }

  /** Lets the timers of the effects expire. */
  async expireTimers(): Promise<string> {
    for (const run of [...this.#timers]) if (this.#timers.delete(run)) run();
    await new Promise((resolve) => setImmediate(resolve));
    return this.text;
  }

  /** From now on, the console sees each change of the fake cluster, and can pause its view. */
  followCluster(): void {
    const report = (): void => this.report(this.cluster.status(), this.state);
    this.cluster.onStatus(() => queueMicrotask(report));
    report();
  }

  report(status: ClusterStatus, { now, wall }: Pick<State, 'now' | 'wall'>): void {
    this.#recording.append(status, [], now, wall);
    this.take({ type: 'data', status, ownsNodes: true, events: [], dropped: 0, now, wall });
  }

  get state(): State {
    return this.#console.state;
  }

  get text(): string {
    return screenText(this.state);
  }

  /** Clicks on the first place at which the screen shows `text`. */
  async click(text: string): Promise<string> {
    const rows = this.text.split('\n');
    const y = rows.findIndex((row) => row.includes(text));
    if (y < 0) throw new Error(`"${text}" is not on the screen:\n${this.text}`);
    return this.send({
      type: 'click',
      x: rows[y]?.indexOf(text) ?? 0,
      y,
      now: this.state.now,
      wall: this.state.wall,
    });
  }

  /** Like `send`, without drawing the screen. */
  take(message: Message): void {
    this.#console.dispatch(message);
  }

  async send(message: Message): Promise<string> {
    this.#console.dispatch(message);
    await new Promise((resolve) => setImmediate(resolve));
    return this.text;
  }

  /** Presses keys 300 ms apart. The fake store answers within a turn. */
  press(...names: readonly string[]): Promise<string> {
    return this.pressApart(300, names);
  }

  async pressApart(gapMs: number, names: readonly string[]): Promise<string> {
    await this.type(names, () => gapMs);
    return this.text;
  }

  /** Without `nextGapMs`, the keys arrive in one chunk. */
  async type(names: readonly string[], nextGapMs: (() => number) | null): Promise<void> {
    for (const chunk of nextGapMs === null
      ? [keys(...names)]
      : keys(...names).map((key) => [key])) {
      const now = this.state.now + (nextGapMs?.() ?? 0);
      await this.#pauseUntil(now);
      const wall = this.state.wall + now - this.state.now;
      this.#console.dispatch(...chunk.map((key) => ({ type: 'key', key, now, wall }) as const));
      await new Promise((resolve) => setImmediate(resolve));
    }
    await this.#pauseUntil(Number.POSITIVE_INFINITY, true);
  }

  /**
   * Stands in for the console's timer for held letters. The pause after the last key takes no time.
   */
  async #pauseUntil(end: number, isLast = false): Promise<void> {
    for (
      let dueAt = typingDueAt(this.state);
      dueAt !== null && dueAt <= end;
      dueAt = typingDueAt(this.state)
    ) {
      const ms = isLast ? 0 : Math.max(0, dueAt - this.state.now);
      this.#console.dispatch({
        type: 'typing-pause',
        now: this.state.now + ms,
        wall: this.state.wall + ms,
      });
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
}
