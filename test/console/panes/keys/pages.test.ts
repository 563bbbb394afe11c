/** The window onto the keys: driven by the reducer alone, answered by a store in memory. */

import { describe, expect, it } from 'vitest';
import { asRevision } from '../../../../src/base/brand.ts';
import { ClusterRecording } from '../../../../src/cluster/recording/recording.ts';
import { EffectRunner } from '../../../../src/console/frame/effect-runner.ts';
import { update } from '../../../../src/console/frame/update.ts';
import { keyList } from '../../../../src/console/panes/keys/pages.ts';
import type { Effect, Message } from '../../../../src/console/state/messages.ts';
import { RecordingNavigator } from '../../../../src/console/state/recording-navigator.ts';
import type { State } from '../../../../src/console/state/state.ts';
import { LineHistory } from '../../../../src/shell/line-history.ts';
import { consoleState, keys } from '../../../support/console-state.ts';
import { FakeDriver } from '../../../support/fake-driver.ts';
import { FAKE_NOW, fakeClusterStatus, withNode } from '../../../support/fake-picture.ts';

/**
 * A reducer with real effects over a fake store; `settle` waits until nothing is asked any more.
 */
class Bench {
  readonly driver = new FakeDriver(fakeClusterStatus(3));
  state: State;
  asked = 0;
  #open = 0;
  #idle: (() => void)[] = [];
  readonly #effects: EffectRunner;

  constructor(count: number) {
    for (let i = 0; i < count; i += 1) {
      this.driver.kv.set(`key-${String(i).padStart(6, '0')}`, `v${i}`);
    }

    this.state = consoleState({ columns: 80, rows: 24 }, this.driver.status());
    const env = {
      driver: this.driver,
      history: new LineHistory(null),
      quit: () => {},
      suspend: () => {},
      redraw: () => {},
      take: () => {},
      openEditor: () => Promise.resolve({ text: '' }),
      clock: { now: () => this.state.now, wall: () => FAKE_NOW, after: () => () => {} },
      copy: () => {},
      playScenario: () => Promise.resolve(''),
      lesson: () => {},
      openLesson: () => Promise.resolve(''),
      state: () => this.state,
      navigator: new RecordingNavigator(new ClusterRecording()),
      record: () => {},
      saveRecording: () => Promise.resolve('recording.ndjson'),
    };

    this.#effects = new EffectRunner({ ...env, dispatch: (message) => this.#answer(message) });
  }

  send(message: Message): void {
    const step = update(this.state, message);
    this.state = step.state;
    for (const effect of step.effects) this.#carryOut(effect);
  }

  async press(...names: string[]): Promise<void> {
    for (const key of keys(...names)) {
      this.send({ type: 'key', key, now: this.state.now + 300, wall: FAKE_NOW });
      await this.settle();
    }
  }

  /** Without waiting for what is asked. */
  pressAtOnce(...names: string[]): void {
    for (const key of keys(...names)) {
      this.send({ type: 'key', key, now: this.state.now + 300, wall: FAKE_NOW });
    }
  }

  settle(): Promise<void> {
    return this.#open === 0
      ? Promise.resolve()
      : new Promise((resolve) => this.#idle.push(resolve));
  }

  #carryOut(effect: Effect): void {
    if (effect.type === 'task' && effect.name === 'keys') {
      this.#open += 1;
      this.asked += 1;
    }
    this.#effects.carryOut(effect);
  }

  #answer(message: Message): void {
    this.send(message);
    if (message.type !== 'task-done' || message.task.name !== 'keys') return;
    this.#open -= 1;
    if (this.#open === 0) for (const resolve of this.#idle.splice(0)) resolve();
  }

  get cursorKey(): string | undefined {
    return keyList.get(this.state).rows[
      keyList.get(this.state).cursor - keyList.get(this.state).first
    ]?.key;
  }
}

describe('the list of keys', () => {
  it('holds a small window of a large store', async () => {
    const bench = new Bench(5_000);
    await bench.press('4');
    expect(keyList.get(bench.state).total).toBe(5_000);
    for (let i = 0; i < 60; i += 1) await bench.press('page-down');
    expect(keyList.get(bench.state).rows.length).toBeLessThanOrEqual(400);
    const { cursor } = keyList.get(bench.state);
    expect(bench.cursorKey).toBe(`key-${String(cursor).padStart(6, '0')}`);
    for (let i = 0; i < 60; i += 1) await bench.press('page-up');
    expect(bench.cursorKey).toBe('key-000000');
    expect(keyList.get(bench.state).first).toBe(0);
  });

  it('reaches the same key at any paging speed', async () => {
    const patient = new Bench(5_000);
    const hasty = new Bench(5_000);
    await patient.press('4');
    await hasty.press('4');
    for (let i = 0; i < 40; i += 1) await patient.press('page-down');
    hasty.pressAtOnce(...Array.from({ length: 40 }, () => 'page-down'));
    await hasty.settle();
    expect(hasty.cursorKey).toBe(patient.cursorKey);
    hasty.pressAtOnce(...Array.from({ length: 38 }, () => 'page-up'), 'k');
    await hasty.settle();
    for (let i = 0; i < 38; i += 1) await patient.press('page-up');
    await patient.press('k');
    expect(hasty.cursorKey).toBe(patient.cursorKey);
    expect(keyList.get(hasty.state)).toMatchObject({ pendingCursor: null });
    expect(keyList.get(hasty.state).rows.length).toBeLessThanOrEqual(400);
  });

  it('jumps to the end and shows its position', async () => {
    const bench = new Bench(5_000);
    await bench.press('4', 'G');
    expect(keyList.get(bench.state).cursor).toBe(4_999);
    expect(bench.cursorKey).toBe('key-004999');
    await bench.press('k', 'k');
    expect(bench.cursorKey).toBe('key-004997');
    await bench.press('g');
    expect(bench.cursorKey).toBe('key-000000');
  });

  it('filters by prefix', async () => {
    const bench = new Bench(1_000);
    await bench.press('4', '/', 'key-00012', 'enter');
    expect(keyList.get(bench.state).total).toBe(10);
    await bench.press('G');
    expect(bench.cursorKey).toBe('key-000129');
    await bench.press('escape');
    expect(keyList.get(bench.state).total).toBe(1_000);
  });

  it('reloads once a second after writes, and keeps the cursor on its key', async () => {
    const bench = new Bench(50);
    await bench.press('4', 'j', 'j');
    const before = bench.asked;
    bench.driver.kv.set('a-new-first-key', 'x');
    const status = fakeClusterStatus(3);
    const nodes = status.nodes.map((node) =>
      node.status === null
        ? node
        : { ...node, status: { ...node.status, revision: asRevision(51) } },
    );

    const data = {
      type: 'data',
      status: { ...status, nodes },
      ownsNodes: true,
      events: [],
      dropped: 0,
      wall: FAKE_NOW,
    } as const;

    bench.send({ ...data, now: bench.state.now + 10 });
    await bench.settle();
    expect(bench.asked).toBe(before);
    bench.send({ ...data, now: bench.state.now + 1_500 });
    await bench.settle();
    expect(bench.asked).toBe(before + 1);
    expect(keyList.get(bench.state).total).toBe(51);
    expect(bench.cursorKey).toBe('key-000002');
  });

  it('returns to a deleted key that is created again, unless the cursor was moved', async () => {
    const bench = new Bench(5);
    const change = async (write: () => unknown): Promise<string | undefined> => {
      await write();
      const status = withNode(fakeClusterStatus(3), 'n1', {}, { revision: asRevision(1_000) });
      bench.send({
        type: 'data',
        status,
        ownsNodes: true,
        events: [],
        dropped: 0,
        wall: FAKE_NOW,
        now: bench.state.now + 1_500,
      });

      await bench.settle();
      return bench.cursorKey;
    };

    const remove = () => bench.driver.kv.delete('key-000002');
    const create = () => bench.driver.kv.set('key-000002', 'again');
    await bench.press('4', 'j', 'j');
    expect(await change(remove)).toBe('key-000003');
    expect(await change(() => {})).toBe('key-000003');
    expect(await change(create)).toBe('key-000002');
    await change(remove);
    await bench.press('j');
    expect(await change(create)).toBe('key-000004');
  });

  it.each([
    ['before', { end: 'key-000700' }, 'key-000999'],
    ['in', { start: 'key-000300' }, 'key-000299'],
  ])('counts again when keys %s the loaded rows are deleted', async (_, range, last) => {
    const bench = new Bench(1_000);
    await bench.press('4', 'G');
    await bench.driver.kv.deleteRange(range);
    const status = withNode(fakeClusterStatus(3), 'n1', {}, { revision: asRevision(1_001) });
    bench.send({
      type: 'data',
      status,
      ownsNodes: true,
      events: [],
      dropped: 0,
      wall: FAKE_NOW,
      now: bench.state.now + 1_500,
    });

    await bench.settle();
    expect(keyList.get(bench.state)).toMatchObject({ total: 300, keyCount: 300, cursor: 299 });
    expect(bench.cursorKey).toBe(last);
  });

  it('sends no request while another view is open', async () => {
    const bench = new Bench(10);
    await bench.press('5', 'j', '2', 'h');
    expect(bench.asked).toBe(0);
  });
});
