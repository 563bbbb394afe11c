/**
 * Everything of the console that belongs to one cluster: its state, its effects, its recording and
 * its feeds. The session in run.tsx owns the terminal, and makes another screen after each `use`.
 * It calls `startPanes` before the first frame, then `startData`, and at the end `stop`.
 */

import { UsageError } from '../../base/usage-error.ts';
import { type ClusterDriver, capabilitiesOf } from '../../cluster/driver.ts';
import { ClusterRecording } from '../../cluster/recording/recording.ts';
import { saveClusterRecording } from '../../cluster/recording/recording-file.ts';
import type { LessonUserInput } from '../../lab/lesson/shown.ts';
import { type EffectContext, EffectRunner } from '../frame/effect-runner.ts';
import { frameIntervalMs, startFeed } from '../frame/feed.ts';
import { createState, type StateOptions } from '../frame/registry.ts';
import { type Screen, Store } from '../frame/store.ts';
import { PANES } from '../panes/all.ts';
import type { Message } from '../state/messages.ts';
import type { Timers } from '../state/pane.ts';
import { RecordingNavigator } from '../state/recording-navigator.ts';
import type { State } from '../state/state.ts';
import type { ClusterOptions, LessonController } from './options.ts';

/** What a screen needs from the session. */
export interface ScreenHost {
  readonly timers: Timers;
  readonly effects: Pick<
    EffectContext,
    'history' | 'clusters' | 'useCluster' | 'quit' | 'suspend' | 'redraw' | 'openEditor' | 'copy'
  >;
  readonly start: Pick<
    StateOptions,
    'size' | 'theme' | 'createdDir' | 'isColonRequired' | 'keymap'
  >;
  draw(state: State): Screen;
  frameCostMs(): number;
  /** Ends the console in order if `run` throws. */
  guarded(run: () => void): void;
}

export interface ScreenOptions extends ClusterOptions {
  readonly starter?: ClusterDriver | null;
  /** Adds what the state of the cluster before passes on. */
  readonly inherit?: (fresh: State) => State;
}

export class ClusterScreen {
  readonly driver: ClusterDriver;
  /** The driver that stops its nodes when the console quits, if any does. */
  readonly owner: ClusterDriver;
  readonly store: Store;
  readonly #host: ScreenHost;
  readonly #options: ScreenOptions;
  readonly #lessons: LessonController | undefined;
  readonly #recording: ClusterRecording;
  readonly #navigator: RecordingNavigator;
  readonly #effects: EffectRunner;
  readonly #cleanups: (() => void)[] = [];
  #isStopped = false;

  constructor(driver: ClusterDriver, options: ScreenOptions, host: ScreenHost) {
    this.driver = driver;
    this.owner = options.starter ?? driver;
    this.#host = host;
    this.#options = options;
    this.#lessons = options.lessons;
    this.#recording = options.replay?.recording ?? new ClusterRecording();
    this.#navigator = new RecordingNavigator(this.#recording);
    this.#effects = this.#createEffectRunner();

    const fresh = this.#createState();
    const start = options.inherit?.(fresh) ?? fresh;
    this.store = new Store(start, host.draw, (effect) => this.#effects.carryOut(effect));
  }

  #createState(): State {
    const { driver } = this;
    const { starter, replay, torture, writable, clusterFlags = {} } = this.#options;
    const { start, timers, effects } = this.#host;
    return createState(PANES, {
      ...start,
      status: driver.status(),
      capabilities: capabilitiesOf({ ...driver, detach: this.owner.detach }),
      ownsNodes: driver.ownsNodes?.() === true,
      startedCluster: starter?.status() ?? null,
      pinned: driver.gate?.pinned ?? null,
      replay: replay !== undefined,
      writable: writable !== false && torture === undefined,
      torture: torture === undefined ? null : { progress: null, end: null },
      clusterFlags,
      ...(replay && { metrics: replay.metrics, predictions: replay.predictions }),
      history: effects.history.lines,
      now: timers.now(),
      wall: timers.wall(),
    });
  }

  #createEffectRunner(): EffectRunner {
    const { timers, effects } = this.#host;
    return new EffectRunner({
      ...effects,
      driver: this.driver,
      dispatch: (message) => this.#dispatch(message),
      take: (message) => this.#unlessStopped(() => this.store.take(message)),
      clock: timers,
      lesson: (input) => this.#lesson(input),
      openLesson: (name) => this.#openLesson(name),
      previewPlay: async (kind, name) => (await this.#lessons?.preview(kind, name)) ?? null,
      playScenario: (name) => this.#playScenario(name),
      state: () => this.store.state,
      navigator: this.#navigator,
      record: (event) =>
        this.#recording.append(this.driver.status(), [event], timers.now(), timers.wall()),
      saveRecording: (file) => this.#saveRecording(file),
    });
  }

  /** The first frame must know of virtual time. */
  startPanes(): void {
    for (const { feed } of this.#options.replay === undefined ? PANES.all : []) {
      if (feed !== undefined) {
        this.#cleanups.push(feed(this.driver, this.store, this.#host.timers, this.#recording));
      }
    }
  }

  startData(): void {
    if (this.#options.replay === undefined) {
      this.#feed();
      return;
    }

    this.#reportRecordingStart();
    this.store.take({ type: 'trace', trace: this.#recording.messages });
    this.store.dispatch({ type: 'moment', move: 'end', moment: this.#navigator.go('end') });
  }

  startTraffic(): void {
    this.#effects.traffic.start();
  }

  /** Resolves once the traffic has deleted its keys. Results that arrive later are dropped. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#effects.cancel();
    this.#effects.stopPlaying();
    this.#effects.journeys.stop();
    for (const cleanup of this.#cleanups.splice(0).reverse()) cleanup();
    await this.#effects.traffic.stop();
  }

  #dispatch(message: Message): void {
    this.#unlessStopped(() => this.store.dispatch(message));
  }

  #unlessStopped(run: () => void): void {
    if (!this.#isStopped) this.#host.guarded(run);
  }

  #reportRecordingStart(): void {
    const time = this.#navigator.begins;
    if (time === null) return;
    const status = this.#recording.statusAt(this.#recording.frameAt(0));
    this.store.take({ type: 'recording-start', start: { time, status } });
  }

  #feed(): void {
    const record: ClusterRecording['append'] = (...frame) => {
      const { begins } = this.#navigator;
      this.#recording.append(...frame);
      if (this.#navigator.begins !== begins) this.#reportRecordingStart();
    };

    this.#cleanups.push(
      startFeed(
        this.driver,
        this.store,
        this.#host.timers,
        () => frameIntervalMs(this.#host.frameCostMs()),
        record,
      ),
    );

    const ends = [
      this.#options.narration?.((text) => this.#dispatch({ type: 'narration', text })),
      this.#lessons?.show((shown) => this.#dispatch({ type: 'lesson', shown })),
      this.#options.torture?.((run) => this.#dispatch({ type: 'torture', run })),
    ];

    this.#cleanups.push(...ends.filter((end) => end !== undefined));
  }

  #lesson(input: LessonUserInput | null): void {
    if (input === null) void this.#lessons?.leave();
    else this.#lessons?.input(input);
  }

  async #openLesson(name: string | null): Promise<string> {
    if (this.#lessons === undefined) {
      throw new UsageError('lessons are not available in this console', {
        next: 'raftkv-tui learn starts a lesson on its own cluster',
      });
    }
    if (name !== null) return this.#lessons.open(name);
    await this.#lessons.leave();
    return 'lesson ended';
  }

  async #playScenario(name: string | null): Promise<string> {
    if (this.#lessons !== undefined) return this.#lessons.playScenario(name);
    throw new UsageError('scenarios are not available in this console', {
      next: 'raftkv-tui scenario ls',
    });
  }

  async #saveRecording(file: string | null): Promise<string> {
    if (this.driver.debugger !== undefined) {
      throw new UsageError('virtual time is not recorded', { next: 'save-run writes a scenario' });
    }
    const { name } = this.store.state.status;
    const wall = this.#host.timers.wall();
    const stamp = new Date(wall).toISOString().slice(0, 19).replaceAll(':', '-');
    const path = file ?? `raftkv-${name}-${stamp}.ndjson`;
    await saveClusterRecording(this.#recording, path, name, wall);
    return path;
  }
}
