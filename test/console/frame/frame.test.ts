/**
 * The frame fits every terminal: never a row too many, never a cell too wide, never a byte that a
 * terminal obeys.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId } from '../../../src/base/brand.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import type { Size } from '../../../src/console/drawing/layout.ts';
import { plainText, rowWidth } from '../../../src/console/drawing/rows.ts';
import {
  ASCII_GLYPHS,
  type Glyphs,
  selectTheme,
  toAnsi,
  UTF8_GLYPHS,
} from '../../../src/console/drawing/theme.ts';
import { renderFrame } from '../../../src/console/frame/frame.ts';
import { VIEWS } from '../../../src/console/panes/all.ts';
import { type KeyList, keyList } from '../../../src/console/panes/keys/pages.ts';
import { logEntries } from '../../../src/console/state/logs.ts';
import type { State } from '../../../src/console/state/state.ts';
import { anyCodePoint } from '../../support/code-points.ts';
import { consoleState, press, send } from '../../support/console-state.ts';
import {
  FAKE_NOW,
  fakeClusterStatus,
  fakeEvent,
  fakeFault,
  fakeNode,
  fakeRows,
  fakeStatus,
  withNode,
} from '../../support/fake-picture.ts';
import { HOSTILE, SCENE_TERMS, sceneStatus } from '../../support/fake-scene.ts';
import { searchSize } from '../../support/search-size.ts';

const sizes = fc.record({
  columns: fc.integer({ min: 40, max: 220 }),
  rows: fc.integer({ min: 10, max: 70 }),
});
const anySize = fc.record({
  columns: fc.integer({ min: 1, max: 220 }),
  rows: fc.integer({ min: 1, max: 70 }),
});
const view = fc.constantFrom(...VIEWS.map(({ key }) => key));
/** What may lie over a view. */
const overlay = fc.constantFrom<readonly string[]>(
  [],
  ['f'],
  ['?'],
  [':', 'kill n1,n2'],
  ['enter'],
  ['/', 'x'],
  ['q'],
  ['R'],
  ['a', 'f', 'k'],
);

const kv = (key: string, value: string, i: number) => ({
  key,
  value,
  createRevision: 1,
  modRevision: i,
  version: 1,
});

function filled(state: State, texts: readonly string[]): State {
  const rows = texts.map((text, i) => kv(text, texts[texts.length - 1 - i] ?? '', i));
  const events = texts.map((text, i) =>
    fakeEvent(i + 1, text, { severity: (['info', 'warn', 'error'] as const)[i % 3] ?? 'info' }),
  );

  const data = {
    type: 'data',
    status: state.status,
    ownsNodes: true,
    events,
    dropped: 0,
    now: 1,
    wall: FAKE_NOW,
  } as const;

  const transcript = texts.map((line, id) => ({
    id,
    prompt: `${line}> `,
    line,
    result: { lines: [line, line], trailer: line, exit: id % 4 },
  }));

  const next = send(state, data).state;
  const listed = keyList.set(
    { ...next, transcript, history: texts },
    { rows: rows as unknown as KeyList['rows'], total: 1000, loadedAt: 0 },
  );

  return logEntries.set(listed, {
    loaded: new Map([[asNodeId('n1'), fakeRows(SCENE_TERMS).slice(1200)]]),
  });
}

function check(state: State, glyphs: Glyphs = UTF8_GLYPHS): readonly string[] {
  const { rows, cursor } = renderFrame(state, glyphs);
  expect(rows).toHaveLength(state.size.rows);
  expect(rows.filter((row) => rowWidth(row) > state.size.columns).map(plainText)).toEqual([]);
  if (cursor !== null) {
    expect(cursor.x).toBeLessThan(state.size.columns);
    expect(cursor.y).toBeLessThan(state.size.rows);
  }
  return rows.map(plainText);
}

function hostileStatus(texts: readonly string[]): ClusterStatus {
  const base = sceneStatus();
  const text = texts.join(' ');
  return {
    ...base,
    name: text,
    nodes: [
      ...base.nodes,
      fakeNode(text, fakeStatus(text, { leader: asNodeId(text) }), { url: text, state: 'paused' }),
    ],
    faults: [...base.faults, fakeFault(9, text, { owner: text, nodes: [asNodeId(text)] })],
  };
}

describe('the frame', { timeout: 30_000 }, () => {
  it('fits every size, in every view, with anything lying over it', async () => {
    await fc.assert(
      fc.property(sizes, view, overlay, (size, key, over) => {
        const { state } = press(filled(consoleState(size), HOSTILE), [key, ...over]);
        check(state);
      }),
      { numRuns: searchSize(200) },
    );
  });

  it('fits sizes that are too small for anything', async () => {
    await fc.assert(
      fc.property(anySize, view, (size, key) => void check(press(consoleState(size), [key]).state)),
      { numRuns: searchSize(200) },
    );
  });

  it('fits clusters of one to nine nodes, with and without a leader', async () => {
    await fc.assert(
      fc.property(
        sizes,
        view,
        fc.integer({ min: 1, max: 9 }),
        fc.boolean(),
        (size, key, count, led) => {
          const status = {
            ...fakeClusterStatus(count, [1, 1, 2]),
            ...(led ? {} : { leader: null }),
          };
          check(press(consoleState(size, status), [key]).state, ASCII_GLYPHS);
        },
      ),
      { numRuns: searchSize(200) },
    );
  });

  it('stays inside after any resize and any keys', async () => {
    const key = fc.constantFrom(
      'j',
      'k',
      'h',
      'l',
      'g',
      'G',
      'f',
      '?',
      ':',
      '/',
      'enter',
      'escape',
      'space',
      'tab',
      'R',
      'u',
      'H',
      'a',
      'x',
      'e',
      'page-down',
      'ctrl-u',
      '{',
      '}',
      'F',
      '-',
      'y',
      'n',
      'left',
      'backspace',
      'ctrl-w',
    );

    await fc.assert(
      fc.property(
        sizes,
        sizes,
        fc.array(fc.oneof(key, view), { maxLength: 30 }),
        (before, after: Size, pressed) => {
          const { state } = press(filled(consoleState(before), HOSTILE), pressed);
          check(state);
          check(send(state, { type: 'resize', size: after }).state);
        },
      ),
      { numRuns: searchSize(200) },
    );
  });

  it('lets no control, bidi or invisible character through, wherever it came from', async () => {
    const unsafe = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/u;
    await fc.assert(
      fc.property(
        sizes,
        view,
        overlay,
        fc.array(fc.oneof(fc.constantFrom(...HOSTILE), fc.string({ unit: anyCodePoint })), {
          minLength: 1,
          maxLength: 8,
        }),
        (size, key, over, texts) => {
          const state = filled(consoleState(size, hostileStatus(texts)), texts);
          for (const line of check(press(state, [key, ...over]).state)) {
            expect(unsafe.test(line), JSON.stringify(line)).toBe(false);
          }
        },
      ),
      { numRuns: searchSize(100) },
    );
  });

  it('paints with SGR sequences and nothing else', () => {
    for (const { key } of VIEWS) {
      const { rows } = renderFrame(
        press(filled(consoleState(), HOSTILE), [key]).state,
        UTF8_GLYPHS,
      );
      for (const row of rows) {
        for (const theme of [selectTheme('dark', false), selectTheme('dark', true)]) {
          // biome-ignore lint/suspicious/noControlCharactersInRegex: the only sequence that may appear
          expect(toAnsi(row, theme).replace(/\x1b\[[0-9;]*m/g, '')).toBe(plainText(row));
        }
      }
    }
  });

  it('shows the cursor row without any colour', () => {
    const { rows } = renderFrame(consoleState(), ASCII_GLYPHS);
    const row = rows.find((line) => plainText(line).includes('>n1')) ?? [];
    expect(toAnsi(row, selectTheme('dark', true))).not.toMatch(/\[[0-9;]*(?:3|4|9)[0-7]/);
    expect(plainText(row)).toMatch(/^#= >n1/);
  });
});

it('cuts no digit of a place in a long log', () => {
  const commitIndex = asLogIndex(123_456_789);
  const status = withNode(fakeClusterStatus(5), 'n1', {}, { commitIndex, lastIndex: commitIndex });
  const { rows } = renderFrame(consoleState({ columns: 80, rows: 24 }, status), UTF8_GLYPHS);
  expect(rows.map(plainText).join('\n')).toMatch(/n1 .*commit 123456789/);
});

it('offers in a console that only looks what works there, and the key that changes that', () => {
  const footer = (state: State): string =>
    plainText(renderFrame(state, UTF8_GLYPHS).rows.at(-1) ?? []);
  const broken = { ...consoleState(), writable: false };
  expect(footer(broken)).toContain('W allow changes');
  expect(footer(broken)).not.toMatch(/fault|undo|heal|restart/);
  expect(footer({ ...broken, view: 'links' })).not.toMatch(/cut|undo|heal/);
  expect(footer(consoleState())).toMatch(/f fault.*u undo/);
  expect(footer({ ...broken, replay: true })).not.toContain('may change');
});

// The bug: healthy members of etcd, which are asked only now and then, were said not to answer.
it('shows the age of the status of a running node, once its answer is later than the driver asks', () => {
  const shown = (polling: ClusterStatus['polling'], ageMs: number): string => {
    const status = { ...fakeClusterStatus(3), ...(polling === undefined ? {} : { polling }) };
    const state = {
      ...consoleState({ columns: 200, rows: 60 }, status),
      now: (status.nodes[0]?.seenAt ?? 0) + ageMs,
    };
    return renderFrame(state, UTF8_GLYPHS).rows.map(plainText).join('\n');
  };

  const polled = { requestsPerSecond: 1, isSlowedDown: false };
  expect(shown(undefined, 3_000)).toMatch(/NO CONTACT 3s(.|\n)*status is 3s old/);
  expect(shown(polled, 3_000)).not.toMatch(/status is|no answer|NO CONTACT/);
  expect(shown(polled, 11_000)).toMatch(/NO CONTACT 11s(.|\n)*status is 11s old/);
});
