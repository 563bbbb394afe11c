import { expect, it } from 'vitest';
import { runShellLine } from '../../../src/shell/run-line.ts';

it('names the writers of each prefix, and counts one key as one', async () => {
  const writers = [{ session: 2, name: 'billing', writes: 1 }];
  const usage = async () => ({
    keys: 1,
    rows: [{ prefix: 'user:', keys: 1, bytes: 10, writes: 1, writers }],
    recentWrites: 1,
    since: 0,
  });

  const { lines } = await runShellLine('usage', {
    driver: { usage, status: () => ({}) },
    wall: 3_000,
  } as never);

  expect(lines[1]).toMatch(/^"user:" .* 100 % +100 % +billing \(session 2\)$/);
  expect(lines[2]).toMatch(/^1 key; writes: the newest 1, from the last 3s$/);
});

it('aligns prefixes with wide characters', async () => {
  const rows = ['用户:', 'user:'].map((prefix) => ({
    prefix,
    keys: 1,
    bytes: 10,
    writes: 0,
    writers: [],
  }));
  const usage = async () => ({ keys: 2, rows, recentWrites: 0, since: null });
  const { lines } = await runShellLine('usage', { driver: { usage, status: () => ({}) } } as never);
  expect(lines[1]?.replace('用户', 'user')).toBe(lines[2]);
});

it('labels the row that counts all further prefixes', async () => {
  const rows = [{ prefix: 'user:', keys: 900, bytes: 10, writes: 0, writers: [] }];
  const usage = async () => ({ keys: 900, rows, recentWrites: 0, since: null });
  const { lines } = await runShellLine('usage user:', {
    driver: { usage, status: () => ({}) },
  } as never);
  expect(lines[1]).toMatch(/^\(all others\) +900 /);
});
