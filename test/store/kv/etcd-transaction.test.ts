/**
 * The commands of etcd's API in the log and in snapshots. What they do is compared with real etcd
 * in test/process.
 */
import { expect, it } from 'vitest';
import { asLogIndex, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import { StoreModel } from '../../../src/lab/sim/clients/store-model.ts';
import { decodeMessage, encodeMessage } from '../../../src/protocol/etcd/binary.ts';
import { rangeQueryOf } from '../../../src/protocol/keys/key-range.ts';
import { describeKvCommand } from '../../../src/store/kv/command-description.ts';
import { decodeKvCommand, encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type {
  EtcdStep,
  EtcdTransaction,
  KvCommand,
  KvCommandReply,
} from '../../../src/store/kv/commands.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { createSnapshotChunkSource, SnapshotRestorer } from '../../../src/store/kv/snapshot.ts';
import { SnapshotSummarizer } from '../../../src/store/kv/snapshot-summarizer.ts';
import { EtcdError } from '../../../src/store/net/etcd-api/errors.ts';
import { transactionOf } from '../../../src/store/net/etcd-api/requests.ts';
import { toProposal } from '../../../src/store/replica/proposal.ts';
import { EtcdRequests } from '../../support/etcd-requests.ts';
import { searchSize } from '../../support/search-size.ts';

/** The model orders keys as ASCII. */
class AsciiRequests extends EtcdRequests {
  override pick<Item>(items: readonly Item[]): Item {
    const isKeys = items.some((item) => Buffer.isBuffer(item) && item.toString() === 'a/1');
    return super.pick(isKeys ? items.filter((item) => ((item as Buffer)[0] ?? 0) < 0x80) : items);
  }
}

function drawCommand(draw: EtcdRequests, index: number): KvCommand | null {
  const grant = { type: 'grant-lease', ttlMs: 5_000, request: null } as const;
  if (draw.is(0.1)) {
    return draw.is(0.3)
      ? grant
      : { ...grant, alias: String(draw.is(0.2) ? index + 1 : draw.lease()) };
  }
  if (draw.is(0.2)) {
    return {
      type: 'revoke-lease',
      lease: Math.max(1, index - draw.pick([1, 2, 3, 10, 20])),
      request: null,
    };
  }

  try {
    const request = decodeMessage('TxnRequest', encodeMessage('TxnRequest', draw.txn(true)));
    return {
      type: 'etcd-transaction',
      ...transactionOf(request),
      request: { session: 1, sequence: index, acknowledged: 0 },
    };
  } catch (error) {
    if (error instanceof EtcdError) return null;
    throw error;
  }
}

function copyOf(machine: KvMachine): KvMachine {
  using source = createSnapshotChunkSource(machine, 100);
  const restorer = new SnapshotRestorer();
  const summary = new SnapshotSummarizer();
  for (let chunk = source.next(); chunk !== null; chunk = source.next()) {
    for (const reader of [restorer, summary]) reader.add(Buffer.from(chunk));
  }
  expect(summary.finish().stateHash).toBe(machine.recomputedHash());
  return restorer.finish(source.counts);
}

const transaction = (parts: Partial<EtcdTransaction>): KvCommand => ({
  type: 'etcd-transaction',
  compares: [],
  success: [],
  failure: [],
  ...parts,
  request: null,
});
const put = (key: string): EtcdStep => ({ type: 'put', key, value: '', lease: null });

it("gives the replies of the simulator's model, also after a snapshot", () => {
  for (let seed = 1; seed <= searchSize(30); seed += 1) {
    const draw = new AsciiRequests(createSeededRandom(seed));
    const model = new StoreModel(true);
    let machine = new KvMachine();
    for (let index = 1; index < 200; index += 1) {
      const command =
        index === 1
          ? ({ type: 'open-session' } as const)
          : (drawCommand(draw, index) ?? transaction({}));
      const data = encodeKvCommand(command);
      expect(decodeKvCommand(data)).toEqual(command);
      if (index > 1) expect(decodeKvCommand(data.slice(0, draw.pick([-1, -2, -5, -9])))).toBeNull();
      model.apply({
        index: asLogIndex(index),
        term: asTerm(1),
        time: asWallClockTime(0),
        kind: 'command',
        data,
      });
      expect(
        machine.apply(asLogIndex(index), data).reply,
        `seed ${seed}: ${describeKvCommand(data, 300)}`,
      ).toEqual(model.replyAt(index));
      draw.revision = machine.revision;
      if (draw.is(0.03)) machine = copyOf(machine);
    }
    expect(copyOf(machine).hash()).toBe(machine.hash());
  }
});

it('shows a lease under another id if a client has chosen its number', () => {
  const machine = new KvMachine();
  machine.apply(
    asLogIndex(1),
    encodeKvCommand({ type: 'grant-lease', ttlMs: 1_000, alias: '2', request: null }),
  );

  machine.apply(
    asLogIndex(2),
    encodeKvCommand({ type: 'grant-lease', ttlMs: 1_000, request: null }),
  );

  const { leaseIds } = machine;
  expect([leaseIds.find('2'), leaseIds.find('1'), leaseIds.find(leaseIds.publicIdOf(2))]).toEqual([
    1,
    null,
    2,
  ]);
});

it('refuses to compare or sort more keys than its limit', () => {
  const machine = new KvMachine();
  let index = 0;
  const apply = (parts: Partial<EtcdTransaction>): KvCommandReply =>
    machine.apply(asLogIndex(++index), encodeKvCommand(transaction(parts))).reply;
  const count = LIMITS.etcdTransactionRows / 100;
  apply({ success: Array.from({ length: count }, (_, at) => put(`k${at}`)) });
  const compares = Array.from(
    { length: 100 },
    () => ({ key: 'k', end: null, target: 'version', result: 'equal', operand: 1 }) as const,
  );

  expect(apply({ compares })).toMatchObject({ succeeded: true });
  const read = { type: 'range', query: rangeQueryOf({ limit: 1 }) } as const;
  expect(apply({ compares, success: [put('x'), read] })).toMatchObject({
    reason: 'reads-too-large',
  });

  expect(apply({ compares: [...compares, ...compares], failure: [put('x')] })).toMatchObject({
    reason: 'reads-too-large',
  });

  expect(machine.get('x')).toBeNull();
});

it('fits the largest value with the longest key into a log record', () => {
  const key = 'k'.repeat(LIMITS.keyBytes);
  const value = '\udcff'.repeat(LIMITS.etcdValueBytes);
  const compares = [{ key, target: 'mod-revision', result: 'equal', operand: 2 ** 40 } as const];
  const failure = [
    { type: 'range', query: rangeQueryOf({ start: key, end: `${key}\0` }) } as const,
  ];
  expect(
    toProposal(
      transaction({ compares, success: [{ type: 'put', key, value, lease: null }], failure }),
    ).data,
  ).toMatch(/^e /);
});
