import { describe, expect, it, vi } from 'vitest';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { contextOf, fakeCluster } from '../fake-cluster.ts';

async function letters() {
  const cluster = fakeCluster();
  for (const key of ['a1', 'a2', 'b1', 'c1']) await cluster.kv.put(key, 'v');
  return cluster;
}

describe('del', () => {
  it.each([
    ['del a1', 1, ['a2', 'b1', 'c1']],
    ['del --prefix a', 2, ['b1', 'c1']],
    ['del a --prefix', 2, ['b1', 'c1']],
    ['del --from a2 --to c', 2, ['a1', 'c1']],
    ['del --from b', 2, ['a1', 'a2']],
    ['del b --from-key', 2, ['a1', 'a2']],
    ['del --to b', 2, ['b1', 'c1']],
    ['del --all', 4, []],
    ['del --all --in-batches', 4, []],
    ['del --prefix a --in-batches', 2, ['b1', 'c1']],
    ['del --prefix x', 0, ['a1', 'a2', 'b1', 'c1']],
  ])('%s deletes %i keys', async (line, count, left) => {
    const cluster = await letters();
    const result = await runShellLine(line, contextOf(cluster));
    expect(result).toMatchObject({ lines: [`(integer) ${count}`], exit: count > 0 ? 0 : 3 });
    expect([...cluster.store.keys()]).toEqual(left);
  });

  it('keeps a key that was changed since it was read', async () => {
    const cluster = await letters();
    await cluster.kv.put('a1', 'new');
    const refused = await runShellLine('del a1 --if-revision 1', contextOf(cluster));
    expect(refused).toMatchObject({ exit: 3, json: { deleted: false, modRevision: 5 } });
    expect(refused.lines).toEqual(['(unchanged) the key was changed at rev 5']);
    expect((await runShellLine('del none --if-revision 0', contextOf(cluster))).lines).toEqual([
      '(unchanged) there is no such key',
    ]);

    expect(await runShellLine('del a1 --if-revision 5', contextOf(cluster))).toMatchObject({
      exit: 0,
      json: { deleted: true },
    });

    expect(cluster.store.has('a1')).toBe(false);
  });

  it.each([
    ['del', 'needs KEY'],
    ['del --prefix ""', 'del --all'],
    ['del --from ""', 'del --all'],
    ['del a1 --prefix a', 'a key or a range'],
    ['del a1 --all', 'a key or a range'],
    ['del --all --prefix a', '--all cannot be combined with a range'],
    ['del --prefix a --if-revision 3', 'for one key'],
    ['del a1 --in-batches', 'for a range'],
    ['del a1 b1', 'del --from A --to B'],
  ])('refuses %s and deletes nothing', async (line, text) => {
    const cluster = await letters();
    const result = await runShellLine(line, contextOf(cluster));
    expect(result.exit).toBe(2);
    expect(result.lines.join('\n')).toContain(text);
    expect(cluster.store.size).toBe(4);
  });

  it('deletes more keys than one revision changes in batches only', async () => {
    const cluster = fakeCluster();
    for (let i = 0; i <= 10_000; i += 1) await cluster.kv.put(`k${i}`, '');
    expect((await runShellLine('del --all', contextOf(cluster))).lines.join('\n')).toContain(
      '--in-batches',
    );
    expect(cluster.store.size).toBe(10_001);
    const progress = { update: vi.fn(), end: vi.fn() };
    const context = contextOf(cluster, { startProgress: () => progress });
    expect((await runShellLine('del --all --in-batches', context)).lines).toEqual([
      '(integer) 10001',
    ]);
    expect(progress.update.mock.calls.flat().slice(-3)).toMatchObject([
      { noun: 'keys found', total: null },
      { done: 5_000, total: 10_001 },
      { done: 10_000, total: 10_001 },
    ]);
    expect(progress.end).toHaveBeenCalledTimes(2);
    expect(cluster.store.size).toBe(0);
  });
});
