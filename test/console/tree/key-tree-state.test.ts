import { describe, expect, it } from 'vitest';
import { UTF8_GLYPHS } from '../../../src/console/drawing/theme.ts';
import type { ConsoleState } from '../../../src/console/state/state.ts';
import { parentKeyPrefix } from '../../../src/console/tree/key-tree-state.ts';
import { renderKeyTree } from '../../../src/console/tree/key-tree-view.ts';
import type { KeyStorageUsageByPrefix } from '../../../src/ops/cluster/driver.ts';
import { consoleState, type Played, press, send } from '../../support/console-state.ts';

const levelOf = (...prefixes: readonly string[]): KeyStorageUsageByPrefix => ({
  keys: 10 * prefixes.length,
  rows: prefixes.map((prefix) => ({ prefix, keys: 10, bytes: null, writes: 0, writers: [] })),
  recentWrites: 0,
  since: null,
});

/** Answers the newest question for a level. */
function answered({ effects, state }: Played, report: KeyStorageUsageByPrefix): ConsoleState {
  const asked = effects.findLast((effect) => effect.type === 'load-tree');
  if (asked?.type !== 'load-tree') throw new Error('no level was asked for');
  return send(state, { type: 'tree-level', id: asked.id, report, problem: null }).state;
}

const shown = ({ overlay }: ConsoleState): string => {
  if (overlay?.type !== 'tree') return '';
  return renderKeyTree(overlay, { width: 60, height: 10 }, UTF8_GLYPHS)
    .map((row) => row.map(({ text }) => text).join(''))
    .join('\n');
};

describe('the tree of keys', () => {
  it('begins below the filter, goes down and comes back to the same row', () => {
    const filtered = { ...consoleState(), keys: { ...consoleState().keys, prefix: '/registry/' } };
    const top = answered(press(filtered, ['4', 't']), levelOf('/registry/events/', '/registry/pods/'));
    const down = press(top, ['j', 'enter']);
    expect(down.effects).toContainEqual(expect.objectContaining({ type: 'load-tree', prefix: '/registry/pods/' }));
    const below = answered(down, levelOf('/registry/pods/a', '/registry/pods/b'));
    expect(shown(below)).toContain('▸ /registry/pods/a');
    const back = answered(press(below, ['h']), levelOf('/registry/events/', '/registry/pods/'));
    expect(shown(back)).toContain('▸ /registry/pods/');
  });

  it('lists a key, or all keys of a prefix', () => {
    const top = answered(press(consoleState(), ['4', 't']), levelOf('a/', 'plain'));
    expect(press(top, ['space']).state).toMatchObject({ overlay: null, keys: { prefix: 'a/' } });
    expect(press(top, ['j', 'enter']).state).toMatchObject({ overlay: null, keys: { prefix: 'plain' } });
  });

  it('forgets an answer that comes too late', () => {
    const asked = press(consoleState(), ['4', 't']);
    const closed = press(asked.state, ['escape']).state;
    expect(answered({ ...asked, state: closed }, levelOf('a/')).overlay).toBeNull();
  });
});

it.each([
  ['/registry/pods/', '/registry/'],
  ['/registry/', '/'],
  ['user:42:', 'user:'],
  ['user:', ''],
  ['a', ''],
])('above %s is %s', (prefix, parent) => {
  expect(parentKeyPrefix(prefix)).toBe(parent);
});
