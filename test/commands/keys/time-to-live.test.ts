/** The commands on keys that have a deadline. */
import { expect, it } from 'vitest';
import type { KvClient } from '../../../src/client/kv-client.ts';
import type { CommandContext, CommandResult } from '../../../src/commands/command.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { driverWithHistory } from '../../support/driver-with-history.ts';
import { inCluster } from '../../support/in-cluster.ts';
import { contextOf } from '../fake-cluster.ts';

interface Typed extends CommandResult {
  readonly text: string;
}

/** Types a line at a prompt, and checks that the screen shows no id of a deadline. */
async function type(
  kv: KvClient,
  line: string,
  more: Partial<CommandContext> = {},
): Promise<Typed> {
  const context = contextOf(driverWithHistory(kv, 1_000), { isInteractive: true, ...more });
  const result = await runShellLine(line, context);
  const text = [...result.lines, result.trailer ?? ''].join('\n');
  expect(text).not.toMatch(/\d{16}/);
  return { ...result, text };
}

const leaseOf = async (kv: KvClient, key: string): Promise<number | undefined> =>
  ((await kv.get(key)).kv ?? expect.fail(`${key} is missing`)).lease;

it.each([
  'put k v --ttl 30s',
  'setex k 30 v',
  'set k v ex 30',
  'set k v nx px 30000',
  'cas k v --absent --ttl 30',
  "txn 'put k v --ttl 30s'",
])('gives a key a deadline without a lease: %s', (line) =>
  inCluster(async ({ kv, pause }) => {
    expect((await type(kv, line)).exit).toBe(0);
    await pause(500);
    expect((await type(kv, 'get k')).text).toContain('has a TTL, 29s left');
    expect((await type(kv, 'lease ls')).lines).toEqual(['(empty)']);
  }),
);

it('reports an id that lease ttl takes, and that cannot be renewed or revoked', () =>
  inCluster(async ({ kv, pause }) => {
    const { json, text } = await type(kv, 'put k v --ttl 30s');
    const lease = await leaseOf(kv, 'k');
    expect(json).toMatchObject({ lease });
    expect(text).toContain('expires in 30s');

    await pause(500);
    expect((await type(kv, `lease ttl ${lease}`)).lines).toEqual(['29s left, 1 key']);
    for (const action of ['revoke', 'keep-alive']) {
      expect(await type(kv, `lease ${action} ${lease}`)).toMatchObject({
        exit: 3,
        text: expect.stringMatching(/cannot be renewed or revoked.*lease grant/),
      });
    }
    expect(await leaseOf(kv, 'k')).toBe(lease);
  }));

it('keeps the deadline in a copy, a rename and a revert, and needs --no-lease after it', () =>
  inCluster(async ({ kv, pause }) => {
    await kv.put('a', 'v', { ttlMs: 30_000 });
    const lease = await leaseOf(kv, 'a');
    await pause(500);
    expect((await type(kv, 'copy a b')).text).toContain('1 copy will expire in 29s.');
    await type(kv, 'rename b c');
    await type(kv, 'del a');
    expect((await type(kv, 'revert a')).text).toContain('1 key will expire in 29s.');
    expect([await leaseOf(kv, 'a'), await leaseOf(kv, 'c')]).toEqual([lease, lease]);

    await pause(31_000);
    expect((await type(kv, 'history a')).exit).toBe(0);
    expect((await type(kv, 'revert a')).text).toContain('its TTL or lease has expired');
    await type(kv, 'revert a --no-lease');
    expect(await leaseOf(kv, 'a')).toBeUndefined();
  }));

it('shows an expired key as deleted in diff', () =>
  inCluster(async ({ kv, pause }) => {
    const { revision } = await kv.put('a', 'v', { ttlMs: 1_000 });
    await pause(2_000);
    expect(await type(kv, `diff a --rev ${revision}`)).toMatchObject({
      exit: 3,
      lines: ['- a  "v"'],
    });
  }));

it('grants a lease for put --ttl while a member runs the last release', () =>
  inCluster(
    async ({ kv }) => {
      const { json } = await type(kv, 'put k v --ttl 30s');
      const id = await leaseOf(kv, 'k');
      expect(json).toMatchObject({ lease: id });
      expect((await kv.listLeases()).leases).toMatchObject([{ id, ttlMs: 30_000, keyCount: 1 }]);
    },
    { beginsOld: true },
  ));

it('sends the time left, and not the deadline, in a copy from another cluster', () =>
  inCluster(async ({ kv, pause }) => {
    await kv.put('a', 'v', { ttlMs: 30_000 });
    await pause(10_000);
    const sent: unknown[] = [];
    const target = kv.wrap((call) => (method, params, options) => {
      if (method === 'kv.txn') sent.push(params);
      return call(method, params, options);
    });
    const source = driverWithHistory(kv, 0);
    const clusters: CommandContext['clusters'] = {
      listNames: async () => [],
      survey: async () => [],
      openToRead: async () => ({
        ...source,
        status: () => ({ ...source.status(), nodes: [] }),
        close: async () => {},
      }),
    };

    expect((await type(target, 'copy a b --from-cluster staging', { clusters })).exit).toBe(0);
    const step = { type: 'put', key: 'b', value: 'v', ttlMs: expect.closeTo(20_000, -2) };
    expect(sent.at(-1)).toHaveProperty('success', [step]);
  }));
