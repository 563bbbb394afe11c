import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asRevision } from '../../../../src/base/brand.ts';
import { RpcError } from '../../../../src/base/errors.ts';
import type { State } from '../../../../src/console/state/state.ts';
import { anyCodePoint } from '../../../support/code-points.ts';
import { ConsoleSession } from '../../../support/console-session.ts';

async function onKey(value = 'original', changes: Partial<State> = {}): Promise<ConsoleSession> {
  const session = new ConsoleSession(changes);
  await session.store.call('lease.grant', { ttlMs: 60_000 }, {});
  await session.store.call('kv.put', { key: 'setting', value, lease: 1 }, {});
  await session.press('4');
  return session;
}

const stored = ({ store }: ConsoleSession) => store.rows.get('setting');

describe('an edit', () => {
  it('keeps the lease', async () => {
    const session = await onKey();
    await session.press('e');
    expect(await session.press('X', 'enter')).toContain('Saved setting');
    expect(stored(session)).toMatchObject({ value: 'originalX', lease: 1 });
  });

  it.each(['newer', 'original'])(
    'shows a conflict with a write of "%s", keeps the text, and overwrites only when asked',
    async (value) => {
      const session = await onKey();
      await session.press('e');
      session.store.put({ key: 'setting', value });
      const text = await session.press('X', 'enter');
      for (const part of ['CONFLICT', 'changed at rev 2', `- ${value}`, '+ originalX']) {
        expect(text).toContain(part);
      }
      expect(stored(session)?.value).toBe(value);
      await session.press('Y', 'enter');
      expect(stored(session)?.value).toBe('originalXY');
    },
  );

  it('does not bring a deleted key back unasked', async () => {
    const session = await onKey();
    await session.press('e');
    await session.driver.kv.revokeLease(1);
    expect(await session.press('X', 'enter')).toContain('was deleted');
    expect(stored(session)).toBeUndefined();
  });

  it('keeps the text when the write fails', async () => {
    const session = await onKey();
    session.onCall = () => {
      throw new RpcError('NO_QUORUM');
    };
    expect(await session.press('e', 'X', 'enter')).toContain('+ originalX');
    session.onCall = () => {};
    await session.press('enter');
    expect(stored(session)?.value).toBe('originalX');
  });

  it('asks first on a cluster whose changes are confirmed, and is refused in a read-only console', async () => {
    const asking = await onKey('original', { capabilities: new Set(['confirmed-changes']) });
    expect(await asking.press('e', 'X', 'enter')).toContain('Enter writes this value to demo');
    expect(stored(asking)?.value).toBe('original');
    expect(await (await onKey('original', { writable: false })).press('E')).toContain('Read-only');
  });

  it("opens a value in the user's editor, and returns to it with the text after a conflict", async () => {
    const session = await onKey('a\nb');
    session.editor = (text) => {
      session.store.put({ key: 'setting', value: 'newer' });
      return { text: `${text}\nc` };
    };
    expect(await session.press('E')).toContain('CONFLICT');
    session.editor = (text) => ({ text: `${text}\nd` });
    await session.press('ctrl-o');
    expect(stored(session)?.value).toBe('a\nb\nc\nd');
  });

  it("keeps a text that the user's editor has damaged, and does not save it", async () => {
    const session = await onKey();
    session.editor = () => ({ problem: 'It is not UTF-8.', draft: 'a long caf\ufffd' });
    const screen = await session.press('E');
    expect(screen).toContain('It is not UTF-8.');
    expect(screen).toContain('a long caf');
    expect(stored(session)?.value).toBe('original');
  });

  it('restores an old version after showing the difference', async () => {
    const session = await onKey();
    const old = stored(session);
    session.store.put({ key: 'setting', value: 'newer' });
    const versions = [stored(session), old].flatMap((kv) =>
      kv === undefined
        ? []
        : [{ type: 'put' as const, revision: asRevision(kv.modRevision), kv, origin: null }],
    );

    session.store.versions.set('setting', versions);
    expect(await session.press('enter', 'left', 'r')).toContain('+ original');
    expect(session.text).toContain('RESTORE setting');
    expect(stored(session)?.value).toBe('newer');
    await session.press('enter');
    expect(stored(session)).toMatchObject({ value: 'original', modRevision: 3 });
  });
});
it('adds the equivalent command to the shell', async () => {
  const session = new ConsoleSession();
  await session.driver.kv.put('greeting', 'hello');
  await session.press('4', 'e');
  expect(await session.press(' you', 'enter', '8')).toContain('> put greeting "hello you"');
});

const paste = (session: ConsoleSession, text: string): Promise<string> =>
  session.send({
    type: 'key',
    key: { type: 'paste', text },
    now: session.state.now,
    wall: session.state.wall,
  });

describe('a value of several lines', () => {
  it('is edited in place, and keeps its line ends', async () => {
    const session = await onKey('名前: a\r\n\tport: 80\r\n');
    expect(await session.press('e')).toMatch(
      /1 名前: a(.|\n)*2 \\tport: 80(.|\n)*CRLF(.|\n)*Ctrl-S save/,
    );
    await session.press('down', 'end', '80', 'enter', 'tab', 'x', 'ctrl-s');
    expect(stored(session)?.value).toBe('名前: a\r\n\tport: 8080\r\n\tx\r\n');
  });

  it('keeps pasted CRLF, says that the line ends are mixed, and ends new lines as the stored value does', async () => {
    const session = await onKey('a\nb\n');
    await session.press('e');
    expect(await paste(session, 'x\r\n')).toContain('LF and CRLF are mixed; new lines end with LF');
    await session.press('y', 'enter', 'ctrl-s');
    expect(stored(session)?.value).toBe('x\r\ny\na\nb\n');
  });

  it('gets its lines back from a terminal that pastes them with CR', async () => {
    const session = await onKey('');
    await session.press('e');
    await paste(session, 'a: 1\rb: 2\r');
    await session.press('ctrl-s');
    expect(stored(session)?.value).toBe('a: 1\nb: 2\n');
  });

  it('is stored with exactly what was pasted into it', async () => {
    const pieces = fc.constantFrom(
      '\n',
      '\r\n',
      '\r',
      '\t',
      '\x1b[2J',
      '\0',
      '"',
      '\\',
      '漢',
      '👨‍👩‍👧',
      'e\u0301',
      ' ',
    );

    const text = fc.string({
      unit: fc.oneof(pieces, fc.string({ unit: anyCodePoint, maxLength: 2 })),
    });

    await fc.assert(
      fc.property(text, text, async (rest, pasted) => {
        const session = await onKey(`first\n${rest}`);
        await session.press('e', 'down');
        expect(await paste(session, `${pasted}\n`)).not.toMatch(/[^\P{Cc}\n]/u);
        await session.press('page-up', 'page-up', 'page-up', 'home', 'delete', 'F', 'ctrl-s');
        expect(stored(session)?.value).toBe(`First\n${pasted}\n${rest}`);
      }),
      { numRuns: 30 },
    );
  });
});

it('warns before it saves broken JSON in place of valid JSON', async () => {
  const session = await onKey('{"a":1}');
  expect(await session.press('e', 'ctrl-end', 'backspace', 'ctrl-s')).toContain('yours is not');
  expect(stored(session)?.value).toBe('{"a":1}');
  await session.press('enter');
  expect(stored(session)?.value).toBe('{\n  "a": 1\n');
});

it('shows a pasted list of commands, and runs it until a command fails', async () => {
  const session = new ConsoleSession();
  await session.press(':');
  expect(await paste(session, 'put a "1\r2"\rput b 2\rnonsense\rput c 3\r')).toMatch(
    /these 4 commands.*discards them\.(.|\n)*4 {2}put c 3/,
  );
  expect(session.store.rows.size).toBe(0);
  expect(await session.press('enter')).toContain('1 command of the list did not run');
  expect([...session.store.rows.values()].map(({ value }) => value)).toEqual(['1\n2', '2']);
});

it('edits compact JSON formatted, and stores it compact', async () => {
  const session = await onKey('{"on":false,"id":12345678901234567890,"s":"\\u00e9, x"}');
  expect(await session.press('e')).toContain('2   "on": false,');
  await session.press('down', 'end', 'alt-left', 'alt-d', 'true', 'ctrl-s');
  expect(stored(session)?.value).toBe('{"on":true,"id":12345678901234567890,"s":"\\u00e9, x"}');
});

it.each(['escape', 'ctrl-c'])(
  'keeps a draft at %s, and shows its conflict each time',
  async (key) => {
    const session = await onKey();
    expect(await session.press('e', 'X', key, 'q')).toContain('discards 1 unsaved draft');
    session.store.put({ key: 'setting', value: 'newer' });
    expect(await session.press('n', 'e', 'enter')).toContain('CONFLICT');
    expect(await session.press(key, ':', 'edit setting', 'enter', 'enter')).toMatch(
      /CONFLICT(.|\n)*\+ originalX/,
    );
    expect(await session.press('ctrl-x', 'n', 'e')).not.toContain('originalX');
    expect(stored(session)?.value).toBe('newer');
  },
);

it('asks at Ctrl-X as nano does, and saves with y', async () => {
  const session = await onKey();
  expect(await session.press('e', 'ctrl-x')).toContain('The edit was discarded.');
  expect(await session.press('e', 'X', 'ctrl-x', 'ctrl-x')).toMatch(
    /originalX.*Save your changes\?/s,
  );
  await session.press('escape', 'Y', 'ctrl-x', 'y');
  expect(stored(session)?.value).toBe('originalXY');
});

it('does not take a repeated Ctrl-S as the answer to a warning or a conflict', async () => {
  const session = await onKey('{"a":1}');
  expect(await session.press('e', 'X', 'ctrl-s', 'ctrl-s')).toContain('Enter saves it anyway');
  session.store.put({ key: 'setting', value: 'newer' });
  expect(await session.press('enter', 'ctrl-s')).toContain('Enter overwrite');
  expect(stored(session)?.value).toBe('newer');
  expect(await session.press('enter')).toContain('Saved setting');
});

it('returns to the open key at the same line when an edit is left', async () => {
  const session = await onKey(Array.from({ length: 200 }, (_, i) => `row ${i}.`).join('\n'));
  const rowsOf = (text: string) => text.match(/row \d+\./g);
  const page = rowsOf(await session.press('enter', 'page-down', 'page-down'));
  expect(page).not.toContain('row 0.');

  expect(await session.press('e')).toContain('EDIT');
  expect(rowsOf(await session.press('escape'))).toEqual(page);
  const withDraft = await session.press('e', 'X', 'escape');
  expect([rowsOf(withDraft), withDraft]).toEqual([page, expect.stringContaining('draft is kept')]);
});
