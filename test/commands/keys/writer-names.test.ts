import { expect, it, vi } from 'vitest';
import type { ClusterDriver } from '../../../src/cluster/driver.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { connect } from '../../support/one-node-client.ts';
import { contextOf, fakeCluster } from '../fake-cluster.ts';

async function contextWith(usage: (session: number) => NonNullable<ClusterDriver['usage']>) {
  const { kv } = connect((serve) => serve());
  await kv.put('app/A', '1');
  await kv.delete('app/A');
  const session = (await kv.history('app/A')).versions[0]?.origin?.session ?? expect.unreachable();
  const replay: ClusterDriver['replay'] = async (_query, _options, onChange) => {
    onChange({
      type: 'delete',
      key: 'app/A',
      revision: (await kv.get('app/A')).revision,
      kv: null,
    });
    return true;
  };

  return { session, context: contextOf({ ...fakeCluster(), kv, replay, usage: usage(session) }) };
}

it('names the writer of a deleted key after the time, from the row of its folder', async () => {
  const { context, session } = await contextWith((session) => async (prefix) => {
    const row = {
      prefix: 'app/',
      keys: 1,
      bytes: 1,
      writes: 2,
      writers: [{ session, name: 'web', writes: 2 }],
    };
    return { keys: 1, rows: prefix === '' ? [row] : [], recentWrites: 2, since: 0 };
  });

  const { lines, json, table } = await runShellLine('history app/A', context);
  expect(lines[0]).toContain(`web (session ${session})`);
  expect(json).toMatchObject({ versions: [{ writer: 'web' }, { writer: 'web' }] });
  expect([table?.columns.slice(3), table?.rows[0]?.at(-1)]).toEqual([
    ['TIME', 'INDEX', 'SESSION', 'WRITER'],
    'web',
  ]);

  expect(await runShellLine('history --prefix app/', context)).toMatchObject({
    lines: [expect.stringMatching(/Z {2}web$/)],
    json: { changes: [{ writer: 'web' }] },
  });
});

it.each([
  ['is refused', () => Promise.reject(new Error('forbidden'))],
  ['does not answer', () => new Promise<never>(() => {})],
])('lists the history without names if usage %s', async (_, usage) => {
  const { context, session } = await contextWith(() => usage);
  const running = runShellLine('history app/A', context);
  await vi.advanceTimersByTimeAsync(2_000);
  const { lines, json } = await running;
  expect(lines[0]).toMatch(new RegExp(`\\d  session ${session}$`));
  expect(JSON.stringify(json)).not.toContain('writer');
});
