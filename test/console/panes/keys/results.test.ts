import { describe, expect, it, vi } from 'vitest';
import { asRevision } from '../../../../src/base/brand.ts';
import { keyList } from '../../../../src/console/panes/keys/pages.ts';
import { ConsoleSession } from '../../../support/console-session.ts';
import { fakeClusterStatus, withNode } from '../../../support/fake-picture.ts';

async function inKeys(): Promise<ConsoleSession> {
  const session = new ConsoleSession();
  for (let i = 0; i < 2_100; i += 1) {
    session.store.put({ key: `user:${1_000 + i}`, value: `value ${i}` });
  }
  session.store.put({ key: 'zone/Oslo', value: '{"name":"Ann","email":"ann@example.org"}' });
  session.store.put({ key: 'user:1500', value: 'v' });
  await session.press('4');
  return session;
}

it('finds words in names and values beyond the first page, shows why, and Esc ends the search', async () => {
  const session = await inKeys();
  expect(await session.press('/', 'ann@', 'enter')).toMatch(
    /1 match in 2,101 keys(.|\n)*zone\/(.|\n)*Oslo.*…ail":"ann@/,
  );
  expect(await session.press('escape', 's', 'oslo', 'enter')).toContain('KEYS 1 of 1');
  expect(await session.press('escape')).toContain('+ user: (2,100)');
});

it('says when there are more matches than it shows, and lists all keys of a prefix', async () => {
  const session = await inKeys();
  expect(await session.press('/', 'user:', 'enter')).toContain(
    '2,100 matches in 2,101 keys · 1,000 shown',
  );
  expect(await session.press('/', '*', 'enter')).toContain('KEYS 1 of 2,100');
});

it('orders by size and by last change', async () => {
  const session = await inKeys();
  expect(await session.press('o')).toContain('▸ zone/Oslo');
  expect(await session.press('o')).toContain('▸ user:1500');
});

it.each([[['o']], [['/', 'u']]])('stops %j at Esc, and keeps what it has found', async (keys) => {
  const session = await inKeys();
  let reads = 0;
  session.onCall = () => {
    reads += 1;
    if (reads === 2) {
      queueMicrotask(() =>
        session.take({ type: 'key', key: { type: 'key', name: 'escape' }, now: 0, wall: 0 }),
      );
    }
  };

  expect(await session.press(...keys)).toContain('Stopped after 1,000 of 2,101 keys');
  expect(keyList.get(session.state).rows).toHaveLength(1_000);
});

it('acts on all matches in a folder, even those that are not listed', async () => {
  const session = new ConsoleSession();
  for (let i = 0; i < 1_001; i += 1) session.store.put({ key: `a/${i}`, value: 'v' });
  expect(await session.press('4', '/', 'v', 'enter', 'k', 'x')).toMatch(/DELETE 1,001 keys/);
});

describe('between two scans', () => {
  /** The list would be read again by then, but a scan of this store is not due yet. */
  async function passSecond(session: ConsoleSession): Promise<string> {
    const { now, wall } = session.state;
    const status = withNode(fakeClusterStatus(3), 'n1', {}, { revision: asRevision(9_999) });
    session.report(status, { now: now + 1_000, wall: wall + 1_000 });
    return session.expireTimers();
  }

  it('shows the present values of the found keys, and copies and edits those', async () => {
    const session = await inKeys();
    await session.type(['/', 'user:100', 'enter'], null);
    await passSecond(session);
    session.store.put({ key: 'user:1000', value: 'first' });
    session.store.put({ key: 'user:1002', value: 'third' });
    session.store.delete('user:1001');
    const { revision } = keyList.get(session.state);

    expect(await passSecond(session)).toMatch(/1000 .* first .*\n.*1002 .* third/);
    expect(keyList.get(session.state).revision).toBe(revision);

    await session.press('y');
    expect(session.effects).toContainEqual({ type: 'copy', text: 'first' });
    await session.press('e');
    await session.press('!', 'enter');
    expect(session.store.rows.get('user:1000')?.value).toBe('first!');
  });

  it('keeps the found key while a save repeats the scan', async () => {
    const session = await inKeys();
    await session.press('/', 'user:1500', 'enter');
    await session.press('e');

    // The store reports the save while the scan waits for its first page.
    const { call } = session.store;
    const pageRead = Promise.withResolvers<void>();
    vi.spyOn(session.store, 'call').mockImplementation(async (method, params, options) => {
      if (method === 'kv.range' && 'limit' in params) await pageRead.promise;
      options.signal?.throwIfAborted();
      return call(method, params, options);
    });
    await session.press('!', 'ctrl-s');
    await passSecond(session);
    pageRead.resolve();

    expect(await session.expireTimers()).toMatch(/1 match in 2,101 keys[\s\S]*Saved/);
    expect(keyList.get(session.state).failure).toBeNull();
  });
});

it('offers to search the values when a pattern matches no name', async () => {
  const session = await inKeys();
  expect(await session.press('/', '*@example.org', 'enter')).toContain('matches only names');
  expect(await session.press('enter')).toContain('1 match in 2,101 keys');
});
