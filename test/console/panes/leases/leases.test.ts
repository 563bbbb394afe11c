import { expect, it } from 'vitest';
import { ConsoleSession } from '../../../support/console-session.ts';

async function inLeases(): Promise<ConsoleSession> {
  const session = new ConsoleSession();
  const { kv } = session.driver;
  for (const key of ['ann', 'bob', 'cy']) {
    await kv.put(key, 'v', { lease: await kv.grantLease(60_000) });
  }
  await session.press('4', 'L');
  return session;
}

it('revokes the lease under the cursor after a question that names its keys, and stays in the list', async () => {
  const session = await inLeases();
  expect(await session.press('j', 'x')).toContain('revokes lease 3 and deletes 1 key ("bob")');
  expect(session.store.rows.has('bob')).toBe(true);
  expect(await session.press('y')).toContain('LEASES');
  expect([...session.store.rows.keys()]).toEqual(['ann', 'cy']);
});

it('filters by key, and Esc clears the filter before it closes the list', async () => {
  const session = await inLeases();
  expect(await session.press('/', 'cy', 'enter')).toMatch(/LEASES 1 of 1 (.|\n)*▸ +5 /);
  expect(await session.press('escape')).toContain('of 3');
  expect(await session.press('escape')).toContain('KEYS 1 of 3');
});

it('does not edit the key that the list hides', async () => {
  expect(await (await inLeases()).press('e')).toContain('This works in the list of keys');
});

it('keeps the row of a lease that is gone, instead of jumping to the first one', async () => {
  const session = await inLeases();
  await session.press('j', 'j');
  await session.driver.kv.revokeLease(5);

  const { now, wall } = session.state;
  expect(await session.send({ type: 'clock', now: now + 5_000, wall })).toContain('LEASES 2 of 2');
});
