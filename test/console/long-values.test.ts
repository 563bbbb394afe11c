/** Reading and searching a long value, in every place that shows one. */

import { describe, expect, it } from 'vitest';
import { bytesToText } from '../../src/base/byte-text.ts';
import { UTF8_GLYPHS } from '../../src/console/drawing/theme.ts';
import { renderFrame } from '../../src/console/frame/frame.ts';
import type { State } from '../../src/console/state/state.ts';
import { buildKeymap } from '../../src/console/terminal/key-preferences.ts';
import { ConsoleSession } from '../support/console-session.ts';

/** It has 602 lines when it is indented. */
const settings = (last: string): string =>
  JSON.stringify(
    Object.fromEntries(
      Array.from({ length: 600 }, (_, i) => [`option_${i}`, i === 599 ? last : i % 250]),
    ),
  );

function withVersions(values: readonly string[], changes: Partial<State> = {}): ConsoleSession {
  const session = new ConsoleSession(changes);
  for (const value of values) session.store.put({ key: 'k', value });
  return session;
}

async function opened(
  values: readonly string[],
  changes?: Partial<State>,
): Promise<ConsoleSession> {
  const session = withVersions(values, changes);
  await session.press('4', 'enter');
  return session;
}

const markedTexts = ({ state }: ConsoleSession): readonly string[] =>
  renderFrame(state, UTF8_GLYPHS)
    .rows.flat()
    .flatMap(({ inverse, text }) => (inverse ? text : []));

/** Each has the two versions of `settings`, and shows the one that ends with "old". */
const PLACES: readonly (readonly [string, readonly string[]])[] = [
  ['an open key', ['4', 'enter', 'left']],
  ['the preview of a restore', ['4', 'enter', 'left', 'r']],
  ['the preview of a revert', [':', 'revert k', 'enter']],
  ['the answer of get', [':', 'get k --rev 1', 'enter']],
];

describe.each(PLACES)('%s', (place, keys) => {
  const isFolded = place.includes('preview');

  async function open(size = { columns: 80, rows: 24 }): Promise<ConsoleSession> {
    const session = withVersions([settings('old'), settings('new')], { size });
    await session.type(keys, () => 700);
    await session.type(Array<string>(2).fill('page-up'), () => 700);
    return session;
  }

  it.each([
    { columns: 80, rows: 24 },
    { columns: 120, rows: 40 },
  ])('skips no line between its pages at $columns columns', async (size) => {
    const session = await open(size);
    if (isFolded) await session.press('/', '"option_0', 'enter');
    const shown = (): readonly number[] =>
      Array.from(session.text.matchAll(/"option_(\d+)": /g), ([, number]) => Number(number));

    const first = shown();
    await session.press('page-down');
    expect(shown()[0]).toBe((first.at(-1) ?? 0) + 1);
    expect(session.text).toMatch(/lines \d+\.\.\d+ of 60\d/);

    await session.press('page-up');
    expect(shown()).toEqual(first);
  });

  it('finds a text anywhere, and takes its letters as text', async () => {
    const session = await open();
    expect(await session.press('/', 'fixyqn', 'enter')).toContain('no match');
    expect(await session.press('/', ': 249', 'enter')).toMatch(/match 1 of 2[\s\S]*"option_249"/);
    expect(markedTexts(session)).toContain(': 249');
    expect(await session.press('n')).toMatch(/match 2 of 2[\s\S]*"option_499"/);
    expect(await session.press('n')).toContain('match 1 of 2');
    expect(await session.press('N')).toContain('match 2 of 2');

    expect(await session.press('escape')).toContain(isFolded ? 'unchanged lines' : '"option_499"');
    expect(markedTexts(session)).not.toContain(': 249');
    expect(session.store.rows.get('k')?.value).toBe(settings('new'));
    expect(session.effects.filter(({ type }) => type === 'act' || type === 'quit')).toEqual([]);
  });
});

describe('an open key', () => {
  it('opens at its first change, and so does the preview that restores it', async () => {
    const session = await opened([settings('old'), settings('new')]);
    expect(session.text).toMatch(/- +"option_599": "old".*\n.\+ +"option_599": "new"/);
    expect(await session.press('left', 'r')).toMatch(/- +"option_599": "new".*\n.\+ +"option_599"/);

    await session.press('enter');
    expect(session.store.rows.get('k')?.value).toBe(settings('old'));
  });

  it('names the two sides in the preview of a restore', async () => {
    const session = await opened(['old', 'new']);
    expect(await session.press('left', 'r')).toContain('- stored  + after the restore');
  });

  it('restores the exact value after letters were typed in the preview', async () => {
    const session = await opened(['old', 'new']);
    await session.press('left', 'r');
    await session.press('y', 'j', 'enter');
    expect(session.store.rows.get('k')?.value).toBe('old');
  });

  it('says that Esc keeps a draft once an old version is being edited', async () => {
    const session = await opened(['old', 'new']);
    expect(await session.press('left', 'r')).toContain('Esc close');
    expect(await session.press('right', 'x')).toContain('Esc keep draft');
    expect(await session.press('escape')).toContain('Your draft is kept.');
  });

  it.each([
    ['JSON', JSON.stringify({ items: Array(60_000).fill('fourteen bytes'), last: 'END' })],
    ['text', `${'拉萨'.repeat(170_000)}END`],
    ['bytes', bytesToText(Buffer.alloc(1_048_576, 0xff).fill('END', 1_048_573))],
  ])('reaches the end of 1 MiB of %s with End', async (kind, value) => {
    const session = await opened([value]);
    expect(session.text).not.toContain('END');
    expect(await session.press('end')).toMatch(new RegExp(`─ ${kind}  [\\s\\S]*END`));
    expect(await session.press('home')).not.toContain('END');
  });

  it('has the diff and the older versions of a value that fills a whole response', async () => {
    const session = await opened([...'12345'].map((end) => `${'x'.repeat(700_000)} end${end}`));
    expect(session.text).toMatch(/VERSION 5 of 5 .*change 1 of 1[\s\S]*end5/);
    expect(await session.press('v')).toMatch(/VERSIONS .*older versions[\s\S]*rev 2 /);
  });

  it('says how much of one long line has been shown', async () => {
    const session = await opened(['x'.repeat(100_000)]);
    expect(session.text).toContain('line 1 of 1, 1.2%');
    expect(await session.press('page-down')).toContain('line 1 of 1, 2.5%');
  });

  it("selects versions in their table with g, G and the user's own keys", async () => {
    const { keymap } = buildKeymap(new Map([['down', 'n']]));
    const session = await opened(['a', 'b', 'c'], { keymap });
    expect(await session.press('G')).toContain('VERSION 3 of 3');
    expect(await session.press('v', 'G')).toContain('VERSION 1 of 3');
    expect(await session.press('g', '/', 'c', 'enter')).toContain('/ Enter next match');
    expect(await session.press('n')).toContain('VERSION 2 of 3');
  });

  it('returns to its page if a search is cancelled', async () => {
    const session = await opened([settings('x')]);
    const [place] = /lines \d+\.\.\d+/.exec(await session.press('page-down')) ?? [];
    expect(await session.press('/', '_400')).toContain('"option_400"');
    expect(await session.press('escape')).toContain(place);
  });

  it('finds a word that continues in the next line of a hex dump', async () => {
    const session = await opened([bytesToText(Buffer.alloc(64, 0xff).fill('needle', 13, 19))]);
    expect(await session.press('/', 'needle', 'enter')).toContain('match 1 of 1');
  });

  it('neither shows nor searches a Secret, also in a diff', async () => {
    const secret = (data: string): string =>
      `{"kind":"Secret","apiVersion":"v1","metadata":{"name":"db"},"data":{"p":"${data}"}}`;
    const session = await opened([secret('hidden1'), secret('hidden2')]);
    expect(await session.press('/', 'hidde', 'enter')).toContain('no match');
    expect(session.text).not.toContain('hidden');
    expect(await session.press('escape', ':', 'get k', 'enter')).not.toContain('hidden');
  });

  it('opens the editor at the match, and saves every other byte as it was', async () => {
    const stored = settings('Lhasa').replace('option_1"', '\\u62C9"');
    const session = await opened([settings('Lhasa!'), stored]);
    await session.press('/', 'lhasa', 'enter', 'n', 'e');
    await session.press('in ', 'ctrl-s');
    expect(session.store.rows.get('k')?.value).toBe(stored.replace('Lhasa', 'in Lhasa'));
  });

  it.each([
    ['after escapes', String.raw`["\u62c9\ud83d\ude00 \\u00e9 \u202e ‸Lhasa"]`, 'lhasa'],
    ['at an escape', String.raw`{"a": "\u00e9",  "b": "‸\u62c9"}`, '拉'],
    ['in JSON that it does not indent', `{"a":"${'x'.repeat(70_000)}",‸"b":7}`, '"b": 7'],
    ['in JSON with other indentation', '{\r\n\t"a" : 1,\r\n\t‸"b" : 7\r\n}', '"b": 7'],
    ['after control characters', 'a\tb\x1b\u{e0001}\r\n\n \t‸ c', ' c'],
  ])('opens the editor at a match %s', async (_, marked, search) => {
    const session = await opened([marked.replace('‸', '')]);
    await session.press('/', search, 'enter', 'e');
    await session.press('‸', 'ctrl-s', 'enter');
    expect(session.store.rows.get('k')?.value).toBe(marked);
  });
});

describe('get', () => {
  it.each([
    [':', JSON.stringify({ url: `${'x'.repeat(95)}END`, pool: 5 })],
    ['8', JSON.stringify({ url: `${'x'.repeat(95)}END`, pool: 5 })],
    [':', `${'拉'.repeat(54)}END`],
    ['8', `${'拉'.repeat(54)}END`],
  ])('wraps its lines after %s', async (key, value) => {
    expect(await withVersions([value]).press(key, 'get k', 'enter')).toContain('END');
  });

  it('says in the shell how to read the lines that it omits', async () => {
    const session = withVersions([JSON.stringify([...Array(2_000).fill(1), 'END'])]);
    expect(await session.press('8', 'get k', 'enter')).toContain('press Esc and type :get k');
    expect(await session.press('escape', ':', 'get k', 'enter', 'end')).toContain('"END"');
  });

  it('shows the JSON of -w json as it is', async () => {
    expect(await withVersions(['[1]']).press(':', 'get k -w json', 'enter')).toContain('"key"');
  });
});

it('unfolds the line of a list that has a match in its hidden part', async () => {
  const session = new ConsoleSession();
  for (const key of 'abcd') session.store.put({ key, value: `${'x'.repeat(90)}${key}-end` });
  expect(await session.press(':', 'range', 'enter')).not.toContain('c-end');
  expect(await session.press('/', 'c-e', 'enter')).toContain('c-end');
});

describe('JSON with escapes', () => {
  function withCities(): ConsoleSession {
    const session = new ConsoleSession();
    session.store.put({ key: 'escaped', value: '{"city": "\\u62c9\\u8428"}' });
    session.store.put({ key: 'other', value: '{"city": "Ulm"}' });
    session.store.put({ key: 'plain', value: '{"city": "拉萨"}' });
    return session;
  }

  it.each(['拉萨', '\\u62c9\\u8428'])(
    'is found by %s, in the list and in the value',
    async (word) => {
      const session = withCities();
      expect(await session.press('4', '/', word, 'enter')).toMatch(/2 matches[\s\S]*escaped.*拉萨/);
      expect(await session.press('enter', '/', word, 'enter')).toMatch(
        /1 of 1[\s\S]*"city": "拉萨"/,
      );
    },
  );

  it.each([
    ['拉萨', ['other']],
    ['!拉萨', ['escaped', 'plain']],
  ])('is deleted exactly if the search for %s lists it', async (search, left) => {
    const session = withCities();
    await session.type(['4', '/', search, 'enter', 'a', 'x', 'enter'], () => 700);
    expect([...session.store.rows.keys()]).toEqual(left);
  });

  it('is decoded by get, and is not by the command search', async () => {
    const session = withCities();
    expect(await session.press('8', 'get escaped', 'enter')).toContain('"city": "拉萨"');
    expect(await session.press('search 拉萨', 'enter')).toContain('1 of 3 keys');
  });
});
