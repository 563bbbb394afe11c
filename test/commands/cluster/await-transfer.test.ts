import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { asLogIndex, asMillis, asNodeId } from '../../../src/base/brand.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import type { CommandContext } from '../../../src/commands/command.ts';
import { prepareCommand } from '../../../src/commands/gate.ts';
import { COMMAND_REGISTRY } from '../../../src/commands/registry.ts';
import type { MemberStatus } from '../../../src/protocol/status/status.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';
import { contextOf, fakeCluster } from '../fake-cluster.ts';

const n2 = asNodeId('n2');

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function ledBy(
  name: string,
  change: Partial<MemberStatus> = {},
  silent: readonly string[] = [],
): ClusterStatus {
  const base = fakeClusterStatus(3);
  const leader = asNodeId(name);
  return {
    ...base,
    leader: silent.includes(name) ? null : leader,
    nodes: base.nodes.map((node) => ({
      ...node,
      silence: silent.includes(node.id) ? 'it does not answer' : undefined,
      status: node.status && {
        ...node.status,
        leader,
        role: node.id === leader ? 'leader' : 'follower',
        ...change,
      },
    })),
  };
}

const withTarget = (heardAgoMs: number): ClusterStatus =>
  ledBy('n1', {
    peers: [
      {
        id: n2,
        state: 'replicate',
        matchIndex: asLogIndex(0),
        nextIndex: asLogIndex(1),
        inflight: 1,
        heardAgoMs: asMillis(heardAgoMs),
      },
    ],
  });

/**
 * Runs `transfer n2` on a cluster in which the transfer is pending for 2 s, and which then has the
 * status `end`.
 */
async function transfer(
  end: ClusterStatus,
  context: Partial<CommandContext> = { surface: 'argv', clusterFlags: { cluster: 'prod' } },
) {
  const startedAt = Date.now();
  const cluster = fakeCluster();
  cluster.status = () => (Date.now() - startedAt < 2_000 ? ledBy('n1', { transferTo: n2 }) : end);
  const spec = COMMAND_REGISTRY.find(({ name }) => name === 'transfer') ?? expect.unreachable();
  const args = { values: new Map([['node', 'n2']]), rest: [], flags: {} };
  const result = prepareCommand(
    spec,
    args,
    contextOf(cluster, { commands: COMMAND_REGISTRY, ...context }),
  ).run();

  await vi.runAllTimersAsync();
  return { ...(await result), elapsedMs: Date.now() - startedAt };
}

it.each([
  ['all nodes answer', []],
  ['only the former leader answers', ['n2', 'n3']],
])('waits until the target leads if %s', async (_, silent) => {
  expect(await transfer(ledBy('n2', {}, silent))).toEqual({
    lines: ['did transfer', 'n2 is now the leader'],
    json: { done: 'did transfer', fault: null },
    exit: 0,
    elapsedMs: 2_000,
  });
});

it.each([
  ['n2 is still catching up', withTarget(10)],
  ['n2 does not answer n1', withTarget(9_000)],
  ['n3 is the leader', ledBy('n3')],
])('fails as soon as the transfer has ended and %s', async (cause, end) => {
  const error = {
    message: expect.stringContaining(cause),
    next: expect.stringContaining('--cluster prod'),
  };
  expect(await transfer(end)).toMatchObject({ exit: 1, json: { error }, elapsedMs: 2_000 });
});

it.each([
  ['no node answers', ledBy('n2', {}, ['n1', 'n2', 'n3'])],
  ['the transfer stays pending', ledBy('n1', { transferTo: n2 })],
])('reports an unknown outcome if %s', async (_, end) => {
  expect(await transfer(end)).toMatchObject({ exit: 4, json: { error: { outcome: 'unknown' } } });
});

it('stops waiting at Ctrl-C', async () => {
  const stop = new AbortController();
  const result = transfer(ledBy('n2'), { surface: 'argv', signal: stop.signal });
  stop.abort();
  expect(await result).toMatchObject({
    exit: 4,
    json: { error: { outcome: 'unknown' } },
    elapsedMs: 0,
  });
});

it('does not wait at a prompt', async () => {
  expect(await transfer(ledBy('n1'), {})).toMatchObject({
    exit: 0,
    lines: ['did transfer'],
    elapsedMs: 0,
  });
});
