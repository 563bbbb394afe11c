import { expect, it, onTestFinished, vi } from 'vitest';
import { HoldingNode } from '../../../src/cli/explore/holding-node.ts';
import { RequestInjector } from '../../../src/cli/explore/request-injector.ts';
import { ClusterClient } from '../../../src/client/cluster-client.ts';
import { parseFaults } from '../../../src/lab/explore/faults.ts';
import { bytes, tokenOf } from '../../store/net/etcd-api/nodes.ts';
import { shareOneNode } from './one-node.ts';

vi.setConfig({ testTimeout: 60_000 });
const node = shareOneNode();
const key = bytes('k');

async function inject(replay: string) {
  const { served, ...cluster } = await node();
  await cluster.admin.delete('k');
  const faults = parseFaults(replay, 'command') ?? expect.fail(replay);
  const injector = new RequestInjector({
    ...cluster,
    faults,
    prefix: null,
    isExempt: () => false,
    crash: null,
  });

  await injector.start();
  onTestFinished(() => injector.stop());
  const read = async (): Promise<string | undefined> => (await cluster.admin.get('k')).kv?.value;
  return { injector, read, served, client: served.client(), admin: cluster.admin };
}

it.each([
  ['lose-reply at write#1', 'v', /timed out/],
  ['lose-reply at put:k#1', 'v', /timed out/],
  ['lose-request at put:k#1', undefined, /timed out/],
  ['late-request at put:k#1', 'v', /timed out/],
  ['disconnect at put:k#1', 'v', /dropped|ECONNRESET/],
])('%s fails the call, and leaves the value %s', async (replay, value, error) => {
  const { client, injector, read } = await inject(replay);
  await expect(client.call('Put', { key, value: bytes('v') })).rejects.toThrow(error);
  await injector.stop();
  expect(await read()).toBe(value);
});

it('delivers a late write before the read that follows a newer write', async () => {
  const { client } = await inject('late-request at put:k#1');
  await expect(client.call('Put', { key })).rejects.toThrow();
  await client.call('Put', { key });
  expect((await client.call('Range', { key })).kvs).toMatchObject([{ version: 2 }]);
});

it('breaks a watch after an event, and compacts the history before it resumes', async () => {
  const { admin, client, served } = await inject('compact at watch-event:k#1');
  const watch = client.stream('Watch');
  watch.send({ create_request: { key } });
  await watch.next();
  const { revision } = await admin.put('k', 'v');
  expect((await watch.next()).events).toHaveLength(1);
  await expect(watch.next()).rejects.toThrow();
  const resumed = served.client().stream('Watch');
  resumed.send({ create_request: { key, start_revision: revision + 1 } });
  expect(await resumed.next().then(resumed.next)).toMatchObject({ canceled: true });
});

it.each(['disconnect', 'compact'])(
  '%s lets no event through just before it closes a watch',
  async (kind) => {
    const { admin, client, injector } = await inject(`${kind} at watch:k#1`);
    const { release } = HoldingNode.prototype;
    const spy = vi.spyOn(HoldingNode.prototype, 'release').mockImplementation(async function (
      this: HoldingNode,
      held,
      verdict,
    ) {
      if (verdict === 'close') {
        await admin.put('k', 'v');
        await vi.waitUntil(() => injector.requests.some(({ place }) => place === 'watch-event:k'), {
          timeout: 20_000,
        });
      }
      return release.call(this, held, verdict);
    });

    onTestFinished(() => spy.mockRestore());
    const watch = client.stream('Watch');
    watch.send({ create_request: { key } });
    expect(await watch.next()).toMatchObject({ created: true });
    await expect(watch.next()).rejects.toThrow(/dropped|ECONNRESET/);
  },
);

it('holds a renewal past its lease, while other connections continue', async () => {
  const { client, injector, served } = await inject('pause at lease-renew#1');
  const { ID } = await client.call('LeaseGrant', { TTL: 2 });
  const renewals = client.stream('LeaseKeepAlive');
  renewals.send({ ID });
  await expect.poll(() => injector.schedule.hits, { timeout: 20_000 }).toHaveLength(1);
  const renewed = renewals.next();
  expect(await Promise.race([renewed, served.client().call('Range', { key })])).toHaveProperty(
    'kvs',
  );
  expect(await renewed).toMatchObject({ TTL: 0 });
});

it('cuts off one connection after its reply', async () => {
  const { client, injector, read, served } = await inject('cut-off at lease-grant#1');
  await client.call('LeaseGrant', { TTL: 60 });
  const refused = expect(client.call('Put', { key, value: bytes('cut') })).rejects.toThrow();
  await served.client().call('Put', { key, value: bytes('other') });
  await expect.poll(() => injector.requests, { timeout: 20_000 }).toHaveLength(3);
  await injector.stop();
  await refused;
  expect(await read()).toBe('other');
});

it("sees the requests of this store's client, and lets a lost one reach its deadline", async () => {
  const { injector, served } = await inject('lose-request at get:k#1');
  const client = new ClusterClient({
    endpoints: [served.urlOf(0)],
    token: tokenOf('client'),
    defaultDeadlineMs: 30_000,
  });
  onTestFinished(() => client.close());
  await Promise.all([client.put('a/1', ''), client.put('a/2', '')]);
  await client.deleteRange({ prefix: 'a/' });
  await expect(client.get('k', { deadlineMs: 300 })).rejects.toThrow();
  expect(injector.writes.map(({ place }) => place)).toEqual(['put:a/', 'put:a/', 'txn-delete:a/']);
});

it("compacts the history under a watch of this store's client", async () => {
  const { served } = await inject('compact at watch:k#1');
  const client = new ClusterClient({
    endpoints: [served.urlOf(0)],
    token: tokenOf('client'),
    defaultDeadlineMs: 30_000,
  });
  onTestFinished(() => client.close());
  const events = client.watch({ key: 'k' }, { signal: AbortSignal.timeout(20_000) });
  await expect(events[Symbol.asyncIterator]().next()).rejects.toMatchObject({ kind: 'COMPACTED' });
});
