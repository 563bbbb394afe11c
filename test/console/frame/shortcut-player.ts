/** Presses keys in virtual time on a cluster that answers slowly, and lists what they change. */

import { afterEach, beforeEach, vi } from 'vitest';
import { KvClient } from '../../../src/client/kv-client.ts';
import type { ClusterAction, ClusterActionResult } from '../../../src/cluster/actions.ts';
import { typingDueAt } from '../../../src/console/frame/typing.ts';
import type { State } from '../../../src/console/state/state.ts';
import { ConsoleSession } from '../../support/console-session.ts';
import { keys } from '../../support/console-state.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { FakeStore, fakeBackend } from '../../support/fake-kv.ts';

/** The console learns of a fault with its next frame, which may follow the answer. */
const FRAME_MS = 100;

/** Each test file that uses the player calls this once. */
export function setUpVirtualTime(): void {
  beforeEach(() => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] });
    // The traffic starts and stops, but writes nothing.
    vi.stubGlobal('setInterval', () => undefined);
  });
  afterEach(() => {
    vi.useRealTimers();
    vi.unstubAllGlobals();
  });
}

export class ShortcutPlayer {
  readonly session: ConsoleSession;
  readonly #cluster = new FakeDriver();
  readonly #store = new FakeStore();
  readonly #changes: string[] = [];
  readonly #began = Date.now();
  #answerMs = 0;
  #pause: NodeJS.Timeout | undefined;

  private constructor(start: Partial<State>) {
    const backend = fakeBackend(this.#store, () => {});
    const call: typeof backend.call = async (...args) => {
      await this.#awaitAnswer();
      const before = new Map(this.#store.rows);
      const result = await backend.call(...args);
      for (const key of before.keys()) {
        if (!this.#store.rows.has(key)) this.#changes.push(`deleted ${key}`);
      }
      for (const [key, kv] of this.#store.rows) {
        if (kv !== before.get(key)) this.#changes.push(`wrote ${key}=${kv.value}`);
      }
      return result;
    };

    const kv = new KvClient({ ...backend, call });
    this.session = new ConsoleSession(start, {
      ...this.#cluster,
      kv,
      act: (action) => this.#act(action),
    });
  }

  /** The store has the keys a to f, and the cluster the faults that `lines` inject. */
  static async open(
    start: Partial<State>,
    answerMs = 0,
    lines: readonly string[] = [],
  ): Promise<ShortcutPlayer> {
    vi.clearAllTimers();
    const player = new ShortcutPlayer(start);
    for (const key of 'abcdef') player.#store.put({ key, value: 'red' });
    player.#report();
    for (const line of lines) {
      player.session.take({ type: 'key', key: { type: 'text', text: ':' }, ...player.#stamp() });
      player.session.take({ type: 'key', key: { type: 'paste', text: line }, ...player.#stamp() });
      await player.press(0, 'enter');
    }

    await player.pass(5_000);
    player.#changes.length = 0;
    player.#answerMs = answerMs;
    return player;
  }

  get state(): State {
    return this.session.state;
  }

  get hasQuit(): boolean {
    return this.session.effects.some(({ type }) => type === 'quit');
  }

  get changes(): readonly string[] {
    const quit = this.session.effects.find((effect) => effect.type === 'quit');
    return quit === undefined
      ? this.#changes
      : [...this.#changes, quit.detach ? 'detached' : 'quit'];
  }

  /** Lets `gapMs` pass before each key. */
  async press(gapMs: number, ...names: readonly string[]): Promise<void> {
    for (const key of keys(...names)) {
      if (gapMs > 0) await this.pass(gapMs);
      if (!this.hasQuit) this.session.take({ type: 'key', key, ...this.#stamp() });
      this.#awaitPause();
    }
    await this.#settle();
  }

  async pass(ms: number): Promise<void> {
    const end = Date.now() + ms;
    setTimeout(() => this.session.take({ type: 'clock', ...this.#stamp() }), ms);
    await this.#settle();
    while (Date.now() < end) {
      vi.advanceTimersToNextTimer();
      await this.#settle();
    }
  }

  async #settle(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    const wasRunning =
      this.#changes.findLast((each) => each.startsWith('traffic')) === 'traffic on';
    if (this.state.traffic.isRunning !== wasRunning) {
      this.#changes.push(wasRunning ? 'traffic off' : 'traffic on');
    }
  }

  #stamp(): { readonly now: number; readonly wall: number } {
    const now = Date.now() - this.#began;
    return { now, wall: this.state.wall + now - this.state.now };
  }

  #awaitPause(): void {
    clearTimeout(this.#pause);
    const dueAt = typingDueAt(this.state);
    if (dueAt === null) return;
    this.#pause = setTimeout(() => {
      this.session.take({ type: 'typing-pause', ...this.#stamp() });
      this.#awaitPause();
    }, dueAt - this.state.now);
  }

  async #awaitAnswer(): Promise<void> {
    if (this.#answerMs === 0) return;
    await new Promise((resolve) => setTimeout(resolve, this.#answerMs));
    this.session.take({ type: 'clock', ...this.#stamp() });
  }

  async #act(action: ClusterAction): Promise<ClusterActionResult> {
    await this.#awaitAnswer();
    const before = this.#cluster.status().faults;
    const result = this.#cluster.act(action);
    const healed = before.filter((fault) => !this.#cluster.status().faults.includes(fault));
    if (action.type === 'heal' || action.type === 'undo') {
      this.#changes.push(...healed.map(({ command }) => `healed ${command}`));
    } else {
      this.#changes.push((await result).text);
    }
    setTimeout(() => this.#report(), FRAME_MS);
    return result;
  }

  #report(): void {
    this.session.report(this.#cluster.status(), this.#stamp());
  }
}
