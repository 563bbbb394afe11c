import { describe, expect, it } from 'vitest';
import { plainText } from '../../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../../src/console/drawing/theme.ts';
import { renderFrame } from '../../../src/console/frame/frame.ts';
import type { State } from '../../../src/console/state/state.ts';
import { consoleState, press, screenText, send } from '../../support/console-state.ts';
import { fakeChecks } from '../../support/fake-checks.ts';

const screen = (state: State): string =>
  renderFrame(state, UTF8_GLYPHS).rows.map(plainText).join('\n');
const rowsWith = (state: State, pattern: RegExp): number =>
  screen(state)
    .split('\n')
    .filter((row) => pattern.test(row)).length;

describe('/', () => {
  it('filters nodes by name, role and fault, in every view that lists them', () => {
    const { state } = press(consoleState(), ['/', 'follower', 'enter']);
    expect(screen(state)).toContain('filter follower');
    expect(screen(state).match(/○ follower/g)?.length).toBe(2);
    expect(rowsWith(state, /● LEADER|✕ down/)).toBe(0);
    expect(rowsWith(press(state, ['3']).state, /^.{3}[●✕◐] n\d/)).toBe(0);
    expect(rowsWith(press(consoleState(), ['/', 'isolate', 'enter']).state, /pre-vote/)).toBe(1);
  });

  it('keeps the cursor on a node that can be seen, so that no key acts on a hidden one', () => {
    const { state } = press(consoleState(), ['/', 'n3', 'enter']);
    expect(state.nodeCursor).toBe('n3');
    expect(press(state, ['j', 'j']).state.nodeCursor).toBe('n3');
    expect(press(state, ['f']).state.overlay?.type).toBe('menu');
  });

  it('filters faults, and heals the one that is shown', () => {
    const { state } = press(consoleState(), ['7', '/', 'isolate', 'enter']);
    expect(screen(state)).not.toContain('kill n4   ');
    expect(press(state, ['x']).effects).toContainEqual(expect.objectContaining({ line: 'heal 3' }));
  });

  it('filters invariants', () => {
    const { state } = press({ ...consoleState(), checks: fakeChecks() }, [
      '9',
      '/',
      'vote',
      'enter',
    ]);
    expect(screen(state)).toContain('one vote');
    expect(screen(state)).not.toContain('log matching');
  });

  it('says when nothing matches, and Esc shows all again', () => {
    const none = press(consoleState(), ['/', 'nothing', 'enter']).state;
    expect(screen(none)).toContain('No node matches. Esc clears the filter.');
    expect(none.nodeCursor).toBeNull();
    const all = press(none, ['escape']).state;
    expect(screen(all).match(/○ follower/g)?.length).toBe(2);
    expect(all.nodeCursor).toBe('n1');
  });

  it('follows a role that changes', () => {
    const { state } = press(consoleState(), ['/', 'leader', 'enter']);
    const nodes = state.status.nodes.map((node) =>
      node.status === null
        ? node
        : {
            ...node,
            status: { ...node.status, role: node.id === 'n2' ? 'leader' : 'follower' } as const,
          },
    );

    const data = {
      type: 'data',
      status: { ...state.status, nodes },
      ownsNodes: true,
      events: [],
      dropped: 0,
      now: 9,
      wall: 9,
    } as const;

    expect(send(state, data).state.nodeCursor).toBe('n2');
  });
});

it('goes to both ends and by pages in every list', () => {
  expect(press(consoleState(), ['G']).state.nodeCursor).toBe('n5');
  expect(press(consoleState(), ['G', 'gg']).state.nodeCursor).toBe('n1');
  expect(press(consoleState(), ['ctrl-d']).state.nodeCursor).toBe('n5');
  expect(press(consoleState(), ['ctrl-d', 'ctrl-u']).state.nodeCursor).toBe('n1');
  expect(screenText(press(consoleState(), ['7', 'G']).state)).toContain('▸ 3 ');
});
