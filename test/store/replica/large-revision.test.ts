import { describe, expect, it, vi } from 'vitest';
import {
  asClusterTime,
  asLogIndex,
  asMillis,
  asTerm,
  asWallClockTime,
} from '../../../src/base/brand.ts';
import { idOfDeadline } from '../../../src/protocol/keys/deadline.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { VersionedKeyStore } from '../../../src/store/kv/versions.ts';
import { ReplicaAppliedState } from '../../../src/store/replica/applied-state.ts';
import { SimReplicas } from '../../support/sim-replicas.ts';

const KEYS = 100;
const SLICE = 8;
const ALL = {
  start: '',
  end: null,
  prefix: null,
  limit: 0,
  reverse: false,
  keysOnly: false,
  countOnly: false,
};
const TRANSACTION = {
  type: 'transaction',
  compares: [],
  success: [],
  failure: [],
  request: null,
} as const;
const DEADLINE = asClusterTime(5_000);

const fillWith = (lease: number): KvCommand[] => [
  { type: 'grant-lease', ttlMs: 5_000, request: null },
  { type: 'raise-level', level: 7, request: null },
  {
    ...TRANSACTION,
    success: Array.from({ length: KEYS }, (_, at) => ({
      type: 'put',
      key: `${at}`,
      value: 'v',
      lease,
    })),
  },
];
const FILL = fillWith(1);

/**
 * A filled state in which `command` and a put are committed, and a machine that has applied them at
 * once.
 */
function withCommitted(command: KvCommand) {
  const options = {
    applySlice: SLICE,
    clock: { now: () => asMillis(0) },
    recovered: { commitHint: 0, snapshot: null },
  };

  const state = new ReplicaAppliedState(options as never, (index, upTo) => upTo - index);
  const entries = [
    ...(command.type === 'expire' ? fillWith(idOfDeadline(DEADLINE)) : FILL),
    command,
    { type: 'put', key: 'later', value: '', request: null } as const,
  ].map((each, at) => ({
    index: asLogIndex(at + 1),
    term: asTerm(1),
    time: asWallClockTime(0),
    kind: 'command' as const,
    data: encodeKvCommand(each),
  }));

  const replies: unknown[] = [];
  const turn = () => state.applySome((_, reply) => replies.push(reply));
  const drain = () => {
    for (let turns = 0; state.hasBacklog && turns < KEYS; turns += 1) turn();
  };

  state.addCommitted(entries.slice(0, FILL.length));
  drain();
  state.addCommitted(entries.slice(FILL.length));
  const reference = new KvMachine();
  const expected = entries.map(({ index, data, time }) => reference.applyEntry(index, data, time));
  return { state, turn, drain, replies, reference, expected };
}

describe.each<[string, KvCommand]>([
  ['a revocation', { type: 'revoke-lease', lease: 1, request: null }],
  ['an expiry', { type: 'expire', reading: DEADLINE, request: null }],
  ['a delete', { ...TRANSACTION, success: [{ type: 'delete', start: '', end: null }] }],
])('%s of more keys than fit into a turn', (_, command) => {
  it('deletes a slice in each turn, and reports the state before it until the end', () => {
    const { state, turn, replies } = withCommitted(command);
    const report = () => [state.hash(), state.checkpoints(), state.counts, replies.length];
    const before = report();
    using deletes = vi.spyOn(VersionedKeyStore.prototype, 'delete');
    for (let turns = 1; state.index === FILL.length && turns < KEYS; turns += 1) {
      expect(report()).toEqual(before);
      turn();
      expect(deletes.mock.calls.length).toBeLessThanOrEqual(turns * SLICE);
    }
    expect([state.index, state.machine.size]).toEqual([FILL.length + 1, 0]);
  });

  it.each<[string, (machine: KvMachine) => unknown, unknown]>([
    ['get', (machine) => machine.get('99'), null],
    ['range', (machine) => machine.range(ALL).count, 0],
    ['getAt', (machine) => machine.getAt('0', machine.revision)?.value, 'v'],
    ['rangeAt', (machine) => machine.rangeAt(ALL, machine.revision).count, KEYS],
    ['view', (machine) => machine.view(ALL, machine.revision).page('').kvs.length, KEYS],
    ['prefixUsage', (machine) => machine.prefixUsage({ prefix: '', separators: '/' }).keys, 0],
    [
      'readTransaction',
      (machine) => machine.readTransaction(TRANSACTION),
      expect.objectContaining({ revision: 2 }),
    ],
    ['parts', (machine) => machine.parts().versions.newest.size, 0],
  ])('is never half done for %s, and ends as if it were applied at once', (_, read, result) => {
    const { state, turn, drain, replies, reference, expected } = withCommitted(command);
    const hash = state.hash();
    for (let turns = 0; turns < 3; turns += 1) turn();
    expect(read(state.machine)).toEqual(result);
    expect([state.index, state.hash(), state.counts]).toEqual([
      FILL.length,
      hash,
      { revision: 1, keys: KEYS, leases: 1 },
    ]);

    drain();
    expect([replies, state.hash()]).toEqual([expected, reference.hash()]);
    expect(state.machine.history.changesOf(2)).toEqual(reference.history.changesOf(2));
  });

  it('is dropped when a snapshot is installed', () => {
    const { state, turn, replies, reference } = withCommitted(command);
    turn();
    const index = FILL.length + 2;
    state.install({ last: { index, term: 1 } } as never, reference);
    turn();
    expect([state.index, state.hash(), replies.length]).toEqual([
      index,
      reference.hash(),
      FILL.length,
    ]);
  });
});

it('begins a snapshot only after the unfinished revision, at its index', async () => {
  const world = new SimReplicas(1);
  const id = await world.elect();
  const replica = world.replica(id);
  for (let at = 0; at < 2_000; at += 1) {
    world.propose(id, encodeKvCommand({ type: 'put', key: `${at}`, value: '', request: null }));
  }

  await world.until('all keys', () => replica.machine.size === 2_000);
  const index = replica.appliedIndex + 1;
  world.propose(
    id,
    encodeKvCommand({ ...TRANSACTION, success: [{ type: 'delete', start: '', end: null }] }),
  );

  await world.until('the delete to begin', () => replica.machine.hasUnfinishedRevision);
  replica.requestSnapshot();
  await world.until('a snapshot', () => replica.coreStatus().snapshotIndex > 0);
  expect(replica.coreStatus().snapshotIndex).toBe(index);
});
