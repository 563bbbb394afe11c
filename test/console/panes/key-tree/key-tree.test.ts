import { describe, expect, it } from 'vitest';
import { parentKeyPrefix } from '../../../../src/console/panes/key-tree/key-tree.ts';
import { keyList } from '../../../../src/console/panes/keys/pages.ts';
import type { State } from '../../../../src/console/state/state.ts';
import type { KeyStorageUsageByPrefix } from '../../../../src/ops/cluster/driver.ts';
import { consoleState, finish, lastTask, type Played, press, screenText } from '../../../support/console-state.ts';

const levelOf = (...prefixes: readonly string[]): KeyStorageUsageByPrefix => ({
  keys: 10 * prefixes.length,
  rows: prefixes.map((prefix) => ({ prefix, keys: 10, bytes: null, writes: 0, writers: [] })),
  recentWrites: 0,
  since: null,
});

/** Answers the newest question for a level. */
function answered({ effects, state }: Played, report: KeyStorageUsageByPrefix): State {
  return finish(state, lastTask(effects, 'tree'), report).state;
}

describe('the tree of keys', () => {
  it('begins below the filter, goes down and comes back to the same row', () => {
    const filtered = keyList.set(consoleState(), { prefix: '/registry/' });
    const top = answered(press(filtered, ['4', 't']), levelOf('/registry/events/', '/registry/pods/'));
    const down = press(top, ['j', 'enter']);
    expect(screenText(down.state)).toMatch(/TREE OF KEYS.* \/registry\/pods\/ /);
    const below = answered(down, levelOf('/registry/pods/a', '/registry/pods/b'));
    expect(screenText(below)).toContain('▸ /registry/pods/a');
    const back = answered(press(below, ['h']), levelOf('/registry/events/', '/registry/pods/'));
    expect(screenText(back)).toContain('▸ /registry/pods/');
  });

  it('lists a key, or all keys of a prefix', () => {
    const top = answered(press(consoleState(), ['4', 't']), levelOf('a/', 'plain'));
    const listed = [['space'], ['j', 'enter']].map((keys) => press(top, keys).state);
    expect(listed.map((state) => [state.overlay, keyList.get(state).prefix])).toEqual([
      [null, 'a/'],
      [null, 'plain'],
    ]);
  });

  it('lets the keys of other views through', () => {
    expect(press(consoleState(), ['4', 't', '1']).state).toMatchObject({ view: 'overview', overlay: null });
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
