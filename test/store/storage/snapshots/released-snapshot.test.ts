/** Release c33900a made the snapshot and the hash below from this log. */
import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../../src/base/brand.ts';
import { encodeKvCommand } from '../../../../src/store/kv/command-text.ts';
import { KvMachine } from '../../../../src/store/kv/machine.ts';
import { createSnapshotChunkSource, SnapshotRestorer } from '../../../../src/store/kv/snapshot.ts';
import {
  encodeSnapshotFooter,
  encodeSnapshotFrame,
  encodeSnapshotHeader,
  SnapshotParser,
} from '../../../../src/store/storage/snapshots/snapshot-format.ts';

const LOG = [
  'o',
  'p 1 1 0 1 aone',
  'p 0 0 0 2 ézwei',
  'p 1 2 1 1 athree',
  'o',
  'c 5 1 0 2 - 😀😀',
  'c 5 2 0 1 5 athreefour',
  'c 5 3 0 1 5 athreefive',
  'p 0 0 0 1 b',
  'd 1 3 2 b',
  'p 0 0 0 1 \uffff\0"',
  'd 0 0 0 none',
];
const STATE_HASH = 7_645_963_574_602_523;
const CLUSTER_ID = '0123456789abcdef0123456789abcdef';
const SNAPSHOT = Buffer.from(
  [
    'M1JTToZ8Zf8CAAAAAAAAAAwAAAAAAOC0AwAAAAAA4LQAaOXPiwHgtAEjRWeJq83vASNFZ4mrze8AAAAAAAAAAO0AAAAlVFdEAQgAAAAAAAMFAAAAAAAIAAAAAAAAAAAAAAAE',
    'AQAAAAAAOwAAAHsidHlwZSI6ImNhcyIsInN3YXBwZWQiOnRydWUsImN1cnJlbnQiOiLwn5iAIiwicmV2aXNpb24iOjR9BAIAAAAAADsAAAB7InR5cGUiOiJjYXMiLCJzd2Fw',
    'cGVkIjp0cnVlLCJjdXJyZW50IjoiZm91ciIsInJldmlzaW9uIjo1fQQDAAAAAAA8AAAAeyJ0eXBlIjoiY2FzIiwic3dhcHBlZCI6ZmFsc2UsImN1cnJlbnQiOiJmb3VyIiwi',
    'cmV2aXNpb24iOjV9iAAAACWe3NADAQAAAAAACgAAAAAAAgAAAAAABAMAAAAAAC0AAAB7InR5cGUiOiJkZWxldGUiLCJkZWxldGVkIjp0cnVlLCJyZXZpc2lvbiI6N30CAQAA',
    'AAAABQAAAAAAAwAAAAAAAQAEAAAAYWZvdXICAgAAAAAAAgAAAAAAAQAAAAAAAwADAAAAw6l6d2VpPwAAAMVlbqwCCAAAAAAACAAAAAAAAQAAAAAAAwACAAAA77+/ACICBAAA',
    'AAAABAAAAAAAAQAAAAAABAAEAAAA8J+YgPCfmIDrAACArQwOiXsiaW5kZXgiOjEyLCJ0ZXJtIjozLCJ0aW1lIjoxNzAwMDAwMDAwMDAwLCJjb25maWd1cmF0aW9uIjp7InZv',
    'dGVycyI6WyJuMSIsIm4yIiwibjMiXSwib3V0Z29pbmciOltdLCJsZWFybmVycyI6W119LCJrZXlzIjo0LCJzZXNzaW9ucyI6Miwic3RhdGUiOjc2NDU5NjM1NzQ2MDI1MjMs',
    'Imhhc2giOiIxODc4YzIzYmQ4OGU0MDA0NTc2NTFhYTI2ZThkMmMzMDRkNTA0ZmFkM2ZhZGNlZjUzYjEyMjhhMzUzY2E3MGMyIn0=',
  ].join(''),
  'base64',
);

const applied = (): KvMachine => {
  const machine = new KvMachine();
  for (const [i, text] of LOG.entries()) machine.apply(asLogIndex(i + 1), text);
  return machine;
};

function snapshotOf(machine: KvMachine): Buffer {
  const configuration = { voters: ['n1', 'n2', 'n3'].map(asNodeId), outgoing: [], learners: [] };
  const head = {
    last: { index: asLogIndex(LOG.length), term: asTerm(3) },
    time: asWallClockTime(1_700_000_000_000),
    configuration,
  };

  using cut = createSnapshotChunkSource(machine, 120);
  let { bytes, chain } = encodeSnapshotHeader(head, CLUSTER_ID);
  for (let chunk = cut.next(); chunk !== null; chunk = cut.next()) {
    const frame = encodeSnapshotFrame(chunk, chain);
    bytes = Buffer.concat([bytes, frame.bytes]);
    ({ chain } = frame);
  }

  const hash = createHash('sha256').update(bytes).digest('hex');
  return Buffer.concat([
    bytes,
    encodeSnapshotFooter({ ...head, counts: cut.counts, hash }, chain).bytes,
  ]);
}

function open(bytes: Buffer): KvMachine {
  const restorer = new SnapshotRestorer();
  const parser = new SnapshotParser(CLUSTER_ID, (chunk) => restorer.add(chunk));
  parser.push(bytes);
  return restorer.finish(parser.end().counts);
}

describe('a store that never used transactions, leases or binary values', () => {
  it('has the state hash of release c33900a and writes its snapshots, byte for byte', () => {
    const machine = applied();
    expect(machine.hash()).toBe(STATE_HASH);
    expect(snapshotOf(machine).equals(SNAPSHOT)).toBe(true);
  });

  it('opens what release c33900a wrote, and may use them from then on', () => {
    const machine = open(SNAPSHOT);
    expect([machine.hash(), machine.recomputedHash()]).toEqual([STATE_HASH, STATE_HASH]);

    expect(snapshotOf(machine).equals(SNAPSHOT)).toBe(true);
    const success = [{ type: 'put' as const, key: 'new', value: '\udcff', lease: null }];
    const transaction = encodeKvCommand({
      type: 'transaction',
      compares: [],
      success,
      failure: [],
      request: null,
    });

    machine.apply(asLogIndex(13), transaction);
    const copy = open(snapshotOf(machine));
    expect([copy.hash(), copy.get('new')?.value]).toEqual([machine.hash(), '\udcff']);
  });
});
