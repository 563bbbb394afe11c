import { expect, it, onTestFinished, vi } from 'vitest';
import { asLogIndex, asNodeId } from '../../../src/base/brand.ts';
import { RaftKvClient } from '../../../src/cli/client-library.ts';
import { ExploreRun, type RunResult } from '../../../src/lab/explore/explore-run.ts';
import type { Fault } from '../../../src/lab/explore/faults.ts';
import { currentProgram } from '../../../src/lab/explore/globals.ts';
import { RpcSocket } from '../../../src/protocol/connection/rpc/rpc-socket.ts';

const NODE = asNodeId('n1');
const LISTENER = { onEvent: () => {}, onRecords: () => {}, onEnd: () => {} };

type Use = (client: RaftKvClient) => unknown;
type Method = {
  [Name in keyof RaftKvClient]: RaftKvClient[Name] extends (...args: never[]) => unknown
    ? Name
    : never;
}[keyof RaftKvClient];

const first = async (stream: AsyncIterable<unknown>): Promise<void> => {
  for await (const _ of stream) return;
};

/** A new method of the client does not compile without an entry. */
const USES: Readonly<Record<Method & string, Use>> = {
  put: (client) => client.put('k', 'v'),
  get: (client) => client.get('k'),
  getBytes: (client) => client.getBytes('k'),
  delete: (client) => client.delete('k'),
  cas: (client) => client.cas('k', null, 'v'),
  range: (client) => client.range({}),
  entries: (client) => first(client.entries()),
  history: (client) => client.history('k'),
  watch: (client) =>
    client.put('k', '').then(() => first(client.watch({ key: 'k', fromRevision: 1 }))),
  mirror: (client) => client.mirror(''),
  transaction: (client) => client.transaction({ success: [{ delete: 'k' }] }),
  deleteRange: (client) => client.deleteRange({ prefix: 'k' }),
  update: (client) => client.update('k', () => 'v'),
  compact: (client) => client.put('k', '').then(() => client.compact(1)),
  retryUnknown: (client) => client.get('k').then(() => client.retryUnknown()),
  grantLease: (client) => client.grantLease(2_000),
  revokeLease: (client) => client.revokeLease(9),
  keepLeasesAlive: (client) => client.keepLeasesAlive([9]),
  leaseTimeToLive: (client) => client.leaseTimeToLive(9),
  listLeases: (client) => client.listLeases(),
  lease: (client) =>
    client.lease({ ttlMs: 2_000 }).then(() => new Promise((resolve) => setTimeout(resolve, 1_000))),
  lock: (client) => client.lock('name').then((lock) => lock.release()),
  tryLock: (client) => client.tryLock('name'),
  election: (client) =>
    client.election('name').lead('me', () => first(client.election('name').observe())),
  status: (client) => client.status(NODE),
  members: (client) => client.members(NODE),
  logRows: (client) => client.logRows(NODE, asLogIndex(1), 1),
  usage: (client) => client.usage(NODE, ''),
  subscribe: (client) => client.subscribe(NODE, ['status'], LISTENER),
  trace: (client) => client.trace(NODE, { isDetailed: false, after: 0 }, LISTENER),
  admin: (client) => client.admin(NODE, 'fault.clear', {}),
  call: (client) => client.call('kv.get', { key: 'k' }),
  wrap: (client) => client.wrap((call) => call).get('k'),
  openSession: (client) => client.openSession({}),
  replaceMembers: (client) =>
    client.members(NODE).then((members) => client.replaceMembers(members)),
  close: (client) => client.lock('name').then(() => client.close()),
  end: (client) => client.lock('name').then(() => client.end()),
};

function run(use: Use, faults: readonly Fault[]): Promise<RunResult> {
  const main = async (client: unknown): Promise<unknown> => use(client as RaftKvClient);
  return new ExploreRun(
    {
      test: (world) => world.spawn('app', (client) => main(client).catch(() => null)),
      createClient: (options) => new RaftKvClient(options),
      seed: 1,
      timeoutMs: 60_000,
      outageMs: undefined,
    },
    faults,
  ).run(false);
}

it.each(Object.entries(USES))(
  'can lose every request that %s sends',
  { timeout: 60_000 },
  async (_, use) => {
    const sent: string[] = [];
    const { request } = RpcSocket.prototype;
    const spy = vi.spyOn(RpcSocket.prototype, 'request').mockImplementation(function (
      this: RpcSocket,
      ...call
    ) {
      if (currentProgram.getStore() !== undefined) sent.push(call[0]);
      return request.apply(this, call);
    });

    onTestFinished(() => spy.mockRestore());
    const losses = (await run(use, [])).schedule.openings
      .map(({ fault }) => fault)
      .filter(({ kind }) => kind === 'lose-request');

    expect(losses, sent.join(' ')).toHaveLength(sent.length);
    expect((await run(use, losses.slice(-1))).schedule.hits).toHaveLength(1);
  },
);
