/** One key in depth: its versions, and what each node has of it. */
import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asRevision, asWallClockTime } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import type { HistoryPage, ReadOptions } from '../../../src/client/kv-client.ts';
import { plainText } from '../../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../../src/console/drawing/theme.ts';
import { keyPage } from '../../../src/console/panes/key/key.ts';
import { renderKeyDetailView } from '../../../src/console/panes/key/view.ts';
import { keyList } from '../../../src/console/panes/keys/pages.ts';
import {
  compareReplicas,
  type KeyDetail,
  keyDetail,
  type ReplicaAnswer,
  readDetail,
} from '../../../src/console/state/key-detail.ts';
import { ownState } from '../../../src/console/state/pane.ts';
import type { State } from '../../../src/console/state/state.ts';
import type { KeyVersion } from '../../../src/protocol/keys/history.ts';
import type { KeyValue } from '../../../src/protocol/keys/key-value.ts';
import {
  consoleState,
  finish,
  lastTask,
  type Played,
  press,
  send,
} from '../../support/console-state.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

const kvOf = (value: string, at: number): KeyValue => ({
  key: 'k',
  value,
  createRevision: asRevision(1),
  modRevision: asRevision(at),
  version: at,
});
const put = (value: string, at: number): KeyVersion => ({
  type: 'put',
  revision: asRevision(at),
  kv: kvOf(value, at),
  origin: { index: asLogIndex(at + 1), time: asWallClockTime(0), session: 9 },
});
const gone = (at: number): KeyVersion => ({
  type: 'delete',
  revision: asRevision(at),
  key: 'k',
  origin: { index: asLogIndex(at + 1), time: asWallClockTime(0), session: null },
});

function detailOf(
  versions: readonly KeyVersion[] | null,
  at: number,
  answers: Readonly<Record<string, ReplicaAnswer>>,
): KeyDetail {
  const history =
    versions === null
      ? null
      : { versions, more: false, compactedBelow: asRevision(0), revision: asRevision(at) };

  return {
    key: 'k',
    at: null,
    loading: null,
    loadedAt: 0,
    history,
    problem: null,
    answers: new Map(Object.entries(answers).map(([node, answer]) => [asNodeId(node), answer])),
  };
}
const verdicts = (detail: KeyDetail): Readonly<Record<string, string>> =>
  Object.fromEntries(compareReplicas(detail).map(({ node, verdict }) => [node, verdict]));

describe('what each node has', () => {
  it('is the same, behind, ahead, something else, or not known', () => {
    const detail = detailOf([put('b', 8), put('a', 4)], 10, {
      n1: { kv: kvOf('b', 8), revision: 10 },
      n2: { kv: kvOf('a', 4), revision: 6 },
      n3: { kv: kvOf('c', 12), revision: 12 },
      n4: { kv: kvOf('torn', 8), revision: 10 },
      n5: { problem: 'down' },
      n6: { kv: null, revision: 9 },
      n7: { kv: kvOf('b', 8), revision: 9 },
    });

    expect(verdicts(detail)).toEqual({
      n1: 'same',
      n2: 'behind',
      n3: 'ahead',
      n4: 'differs',
      n5: 'silent',
      n6: 'differs',
      n7: 'same',
    });

    expect(compareReplicas(detail)[1]).toMatchObject({
      text: 'rev 4  v4  has applied up to rev 6',
      other: { value: 'a' },
    });
  });

  it('is held against a deletion too', () => {
    const detail = detailOf([gone(9), put('a', 4)], 10, {
      n1: { kv: null, revision: 10 },
      n2: { kv: kvOf('a', 4), revision: 8 },
      n3: { kv: kvOf('a', 4), revision: 9 },
    });
    expect(verdicts(detail)).toEqual({ n1: 'same', n2: 'behind', n3: 'differs' });
  });

  it('is held against the newest answer when there is no history', () => {
    const detail = detailOf(null, 0, {
      n1: { kv: kvOf('a', 4), revision: 5 },
      n2: { kv: kvOf('b', 8), revision: 9 },
      n3: { problem: 'no answer' },
    });
    expect(verdicts(detail)).toEqual({ n1: 'behind', n2: 'same', n3: 'silent' });
  });
});

describe('asking for a key', () => {
  it('names the sessions that usage knows', async () => {
    const driver = new FakeDriver(fakeClusterStatus(3));
    driver.kv.versions.set('k', [
      { ...put('1', 1), origin: { index: asLogIndex(1), time: asWallClockTime(0), session: 7 } },
    ]);

    const rows = [
      {
        prefix: 'k',
        keys: 1,
        bytes: 1,
        writes: 1,
        writers: [{ session: 7, name: 'web', writes: 1 }],
      },
    ];

    const usage = async () => ({ keys: 1, rows, recentWrites: 1, since: 0 });
    expect((await readDetail({ ...driver, usage }, 'k', null)).writers).toEqual(
      new Map([[7, 'web']]),
    );
  });

  it('asks each running node alone, and the cluster for the history', async () => {
    const driver = new FakeDriver(withNode(fakeClusterStatus(3), 'n3', { state: 'down' }));
    driver.kv.set('k', '1');
    driver.kv.versions.set('k', [put('1', 1)]);
    const asked: ReadOptions[] = [];
    const get = driver.kv.get.bind(driver.kv);
    driver.kv.get = (key: string, options?: ReadOptions) => {
      asked.push(options ?? {});
      return options?.node === asNodeId('n2')
        ? Promise.reject(new RpcError('NO_QUORUM'))
        : get(key);
    };

    const { history, problem, answers } = await readDetail(driver, 'k', null);
    expect(asked.map(({ node, consistency }) => [node, consistency])).toEqual([
      ['n1', 'stale'],
      ['n2', 'stale'],
    ]);

    expect([...answers]).toEqual([
      ['n1', { kv: expect.objectContaining({ value: '1' }), revision: 1 }],
      ['n2', { problem: 'no answer' }],
      ['n3', { problem: 'down' }],
    ]);

    expect([history?.versions.length, problem]).toEqual([1, null]);
  });

  it('asks for what was, at a moment of the past', async () => {
    const driver = new FakeDriver(fakeClusterStatus(3));
    driver.kv.set('k', '1');
    driver.kv.versions.set('k', [put('2', 2), put('1', 1)]);
    const asked: (ReadOptions & { readonly before?: number })[] = [];
    driver.kv.get = async (_key: string, options: ReadOptions = {}) => {
      asked.push(options);
      if (options.node === asNodeId('n2')) throw new RpcError('COMPACTED');
      return { kv: kvOf('1', 1), revision: 99 };
    };

    for (let i = 0; i < 10; i += 1) driver.kv.set('other', '');
    const call = driver.kv.call.bind(driver.kv);
    driver.kv.call = (method, params, options) => {
      asked.push(params as HistoryPage);
      return call(method, params, options);
    };

    const nodes = [
      { id: asNodeId('n1'), state: 'up', revision: 7 },
      { id: asNodeId('n2'), state: 'up', revision: 8 },
      { id: asNodeId('n3'), state: 'paused', revision: 6 },
      { id: asNodeId('n4'), state: 'up', revision: null },
    ] as const;

    const { history, answers } = await readDetail(driver, 'k', { revision: 8, nodes });
    expect(asked.map(({ node, revision: at, before }) => [node, at ?? before])).toEqual([
      ['n1', 7],
      ['n2', 8],
      [undefined, 9],
    ]);

    expect(history?.revision).toBe(8);
    expect([...answers]).toEqual([
      ['n1', { kv: expect.objectContaining({ value: '1' }), revision: 7 }],
      ['n2', { problem: 'compacted' }],
      ['n3', { problem: 'paused' }],
      ['n4', { problem: 'not known' }],
    ]);
  });

  it('happens when it is opened, again after writes, and one question at a time', () => {
    const asked = opened();
    expect(keyDetail.get(asked.state)).toMatchObject({ key: 'k', loading: expect.any(Number) });
    expect(
      lastTask(
        send(asked.state, { type: 'clock', now: asked.state.now + 5_000, wall: 0 }).effects,
        'key',
      ),
    ).toBeUndefined();

    const state = answered(asked, [put('b', 2), put('a', 1)]);
    expect(keyDetail.get(state)).toMatchObject({
      loading: null,
      history: { versions: { length: 2 } },
    });

    // A late answer changes nothing.
    expect(keyDetail.get(answered({ ...asked, state }, []))).toEqual(keyDetail.get(state));
  });
});

/** The keys view with one key, which is opened. */
function opened(size = { columns: 120, rows: 40 }): Played {
  const state = keyList.set(consoleState(size, fakeClusterStatus(3)), {
    rows: [kvOf('b', 2)],
    total: 1,
    loadedAt: 0,
    revision: 2,
  });
  return press({ ...state, view: 'keys' }, ['enter']);
}

function answered({ state, effects }: Played, versions: readonly KeyVersion[]): State {
  const { history, answers } = detailOf(versions, 2, {
    n1: { kv: kvOf('b', 2), revision: 2 },
    n2: { kv: kvOf('a', 1), revision: 1 },
  });
  return finish(state, lastTask(effects, 'key'), { history, problem: null, answers }).state;
}

describe('a key that is open', () => {
  const shown = (state: State): string => {
    const own = ownState(state, keyPage);
    if (own === null) return expect.fail('no key is open');
    const area = { width: state.size.columns, height: state.size.rows - 5 };
    return renderKeyDetailView(state, own, area, UTF8_GLYPHS).map(plainText).join('\n');
  };
  const loaded = (size?: { columns: number; rows: number }): State => {
    const state = opened(size);
    return answered(state, [put('{"a": 1, "b": 3}', 3), put('{"a": 1, "b": 2}', 2), gone(1)]);
  };

  it.each([
    [80, 24],
    [120, 40],
    [200, 60],
  ])(
    'shows the version, what it changed, and the node that is behind, at %d x %d',
    (columns, rows) => {
      const text = shown(loaded({ columns, rows }));
      expect(text).toContain('VERSION 3 of 3');
      expect(text).toMatch(/rev 3 .*session 9/);
      expect(text).toMatch(/^- +"b": 2$/m);
      expect(text).toMatch(/^\+ +"b": 3$/m);
      expect(text).toMatch(/n1 .*behind/i);
      expect(text.split('\n').length).toBeLessThanOrEqual(rows - 5);
    },
  );

  it.each([80, 120, 200])(
    'shows the date of each version that is not from today, in %d columns',
    (columns) => {
      const versions = ['2026-03-02', '2026-01-01', '2025-03-02'].map((day, i) => ({
        ...put('a', 3 - i),
        origin: {
          index: asLogIndex(4 - i),
          time: asWallClockTime(Date.parse(`${day}T09:30:00`)),
          session: 9,
        },
      }));

      const text = shown({
        ...press(answered(opened({ columns, rows: 40 }), versions), ['v']).state,
        wall: Date.parse('2026-03-02T12:00:00'),
      });

      expect(text).toMatch(/v3 +09:30:00/);
      expect(text).toMatch(/v2 +Jan 01 09:30:00/);
      expect(text).toMatch(/v1 +Mar 02 2025 09:30:00/);
    },
  );

  it('goes from version to version', () => {
    const state = loaded();
    const older = press(state, ['left', 'h', 'left']).state;
    expect(shown(older)).toContain('VERSION 1 of 3');
    expect(shown(older)).toContain('The key was deleted.');
    expect(shown(press(older, ['right']).state)).toContain('VERSION 2 of 3');
    expect(shown(press(older, ['page-down']).state)).toBe(shown(older));
    expect(press(older, ['escape']).state.overlay).toBeNull();
  });
});
