import { describe, expect, it } from 'vitest';
import { createWriteProtection } from '../../src/cluster/write-gate.ts';
import type { CommandContext } from '../../src/commands/command.ts';
import type { PreparedCommand } from '../../src/commands/gate.ts';
import { COMMAND_REGISTRY, findCommand } from '../../src/commands/registry.ts';
import { parseShellLineToCommand, runShellLine } from '../../src/shell/run-line.ts';
import { clusterStatusOf, contextOf, type FakeCluster, fakeCluster } from './fake-cluster.ts';

function prepare(line: string, context: CommandContext): PreparedCommand {
  const prepared = parseShellLineToCommand(line, { ...context, surface: 'console' });
  if (!prepared.ok) throw new Error(prepared.problem.lines.join());
  return prepared.command;
}

async function filled(): Promise<FakeCluster> {
  const cluster = fakeCluster(clusterStatusOf(3), ['member-changes', 'process-faults']);
  for (const key of ['a1', 'a2', 'b', 'c']) await cluster.kv.put(key, 'v');
  Object.defineProperty(cluster.kv, 'hasTransactions', { value: true });
  return cluster;
}

describe('a command that cannot be undone', () => {
  it.each([
    ['del --all', 'deletes 4 keys ("a1", "a2", "b", ...)'],
    ['2 del --prefix a', 'deletes 2 keys ("a1", "a2")'],
    ["txn 'del b --from-key'", 'deletes 2 keys ("b", "c")'],
    ['compact 3', 'revisions before 3'],
    ['member remove n3', 'n3 leaves'],
    ['lease revoke 7', 'cannot be undone'],
  ])('%s asks at a prompt, and not on the command line', async (line, text) => {
    const { question } = prepare(line, contextOf(await filled()));
    expect((await question('prompt'))?.text).toContain(text);
    expect(await question('argv')).toBeNull();
  });

  it('does not run unasked after its preview has refused it', async () => {
    const cluster = await filled();
    const { question, run } = prepare('del --prefix ""', contextOf(cluster));
    expect([await question('prompt'), (await run()).exit, cluster.store.size]).toEqual([
      null,
      2,
      4,
    ]);
  });

  it.each(['del b', 'put b 1', "txn 'del b'", 'member', 'lease', 'scenario stop', 'lesson'])(
    'is not %s',
    async (line) => {
      expect(await prepare(line, contextOf(await filled())).question('prompt')).toBeNull();
    },
  );
});

it.each(['put k v', 'del --all', 'kill n1', 'member add', 'scenario figure-8', 'lesson cap'])(
  'refuses %s on a read-only cluster without a question',
  async (line) => {
    const cluster = await filled();
    const gate = createWriteProtection({ isOpen: true, pinned: 'test' });
    for (const context of [
      contextOf(cluster, { readOnlyReason: 'read-only' }),
      contextOf({ ...cluster, gate }),
    ]) {
      const { question, run } = prepare(line, context);
      expect(await question('prompt')).toBeNull();
      expect((await run()).lines[0]).toContain('read-only');
    }
    expect([cluster.store.size, cluster.actions]).toEqual([4, []]);
  },
);

it.each(['confirmed-changes', 'process-faults'] as const)(
  'sends a removal that stops writes only with --force (%s)',
  async (kind) => {
    const cluster = fakeCluster(clusterStatusOf(3, { states: { n3: 'down' } }), [
      'member-changes',
      kind,
    ]);
    expect(await runShellLine('member remove n2', contextOf(cluster))).toMatchObject({
      exit: 1,
      json: { error: { kind: 'MEMBERSHIP_REFUSED' } },
    });
    expect(cluster.actions).toEqual([]);
    await runShellLine('member remove n2 --force', contextOf(cluster));
    expect(cluster.actions).toHaveLength(1);
  },
);

it('says where each command works that the shell lacks', async () => {
  const context = contextOf(fakeCluster({ ...clusterStatusOf(3), dir: '/home/demo' }));
  for (const { name } of COMMAND_REGISTRY.filter(
    ({ name, isHidden }) => findCommand(name) === null && isHidden !== true,
  )) {
    expect((await runShellLine(name, context)).lines[0]).toContain(`${name} works `);
  }
  expect((await runShellLine('backup "a $b"', context)).lines[1]).toBe(
    "  raftkv-tui backup 'a $b' --cluster demo --home /home",
  );
});

it.each(['kill n1', 'stop'])('refuses %s at a past moment for that reason', async (line) => {
  const context = contextOf(fakeCluster(clusterStatusOf(3), []), {
    wall: 1,
    readOnlyReason: 'a past moment',
  });
  expect((await runShellLine(line, context)).lines).toEqual([
    `(error) ${line.split(' ')[0]} needs the live cluster. a past moment`,
    `  see help ${line.split(' ')[0]}`,
  ]);
});

it.each(['member remove n3', 'kill n2'])('does not begin %s after Ctrl-C', async (line) => {
  const cluster = await filled();
  const result = await runShellLine(line, contextOf(cluster, { signal: AbortSignal.abort() }));
  expect(result).toMatchObject({
    exit: 1,
    lines: [expect.stringContaining('nothing was changed')],
  });
  expect(cluster.actions).toEqual([]);
});
