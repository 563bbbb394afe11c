import { Buffer } from 'node:buffer';
import { afterEach, describe, expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { LIMITS } from '../../../../src/base/limits.ts';
import type { RpcSocket } from '../../../../src/protocol/connection/rpc/rpc-socket.ts';
import { FakeNode } from '../../../support/fake-node.ts';

const nodes: FakeNode[] = [];

afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

async function startWithStore(): Promise<{ readonly node: FakeNode; readonly client: RpcSocket }> {
  const node = await FakeNode.start();
  nodes.push(node);
  return { node, client: await node.client() };
}

const BYTES = Buffer.from([0, 0xff, 0x80]).toString('base64');

describe('a transaction on the wire', () => {
  it('may have all lists full, with every field given', async () => {
    const { client } = await startWithStore();
    const range = {
      type: 'range',
      start: '',
      end: 'z',
      prefix: '',
      limit: 1,
      reverse: true,
      keysOnly: true,
      countOnly: true,
    };

    const success = Array(LIMITS.transactionOperations).fill(range);
    const compare = Array(LIMITS.transactionComparisons).fill({
      key: 'a',
      target: 'value',
      result: 'less',
      value: '',
    });

    expect(await client.request('kv.txn', { compare, success, failure: success })).toMatchObject({
      succeeded: false,
    });
  });

  it('is refused if another kind of write has used its sequence', async () => {
    const { client } = await startWithStore();
    await client.request('session.open', {});
    const params = { key: 'a', session: 1, sequence: 1 };
    await client.request('kv.delete', params);
    await expect(client.request('kv.put', { ...params, base64: BYTES })).rejects.toMatchObject({
      kind: 'INVALID_PARAMS',
    });
  });

  it('carries out one of its lists, and answers for each operation', async () => {
    const { client } = await startWithStore();
    const create = {
      compare: [{ key: 'lock', target: 'version', operand: 0 }],
      success: [{ type: 'put', key: 'lock', value: 'ann' }],
      failure: [{ type: 'range', key: 'lock' }],
    };

    expect(await client.request('kv.txn', create)).toEqual({
      succeeded: true,
      revision: 1,
      results: [{ type: 'put' }],
    });

    const kv = { key: 'lock', value: 'ann', createRevision: 1, modRevision: 1, version: 1 };
    expect(await client.request('kv.txn', create)).toEqual({
      succeeded: false,
      revision: 1,
      results: [{ type: 'range', kvs: [kv], count: 1, more: false }],
    });

    await client.request('kv.txn', {
      success: ['a', 'ab', 'b'].map((key) => ({ type: 'put', key, value: '' })),
    });

    const clear = {
      success: [
        { type: 'delete', prefix: 'a' },
        { type: 'delete', key: 'b' },
        { type: 'range', countOnly: true },
      ],
    };

    expect(await client.request('kv.txn', clear)).toMatchObject({
      revision: 3,
      results: [{ deleted: 2 }, { deleted: 1 }, { count: 1 }],
    });
  });

  it('that only reads is no entry in the log, and any node answers it', async () => {
    const { client, node } = await startWithStore();
    await client.request('kv.put', { key: 'a', value: '1' });
    const paths: unknown[] = [];
    node.service.read = async (_, path) => void paths.push(path);
    node.service.known = { id: asNodeId('n2'), url: 'ws://127.0.0.1:1' };
    const compare = [{ key: 'a', target: 'value', value: '1' }];
    const reads = {
      success: [
        { type: 'range', key: 'a' },
        { type: 'range', countOnly: true },
      ],
      failure: [{ type: 'range' }],
    };

    expect(await client.request('kv.txn', { compare, ...reads })).toMatchObject({
      succeeded: true,
      revision: 1,
      results: [{ kvs: [{ value: '1' }] }, { count: 1 }],
    });

    expect([paths, node.service.proposed.length]).toEqual([['here'], 1]);
  });

  it('takes and gives values of any bytes', async () => {
    const { client, node } = await startWithStore();
    expect(await client.request('kv.put', { key: 'a', base64: BYTES })).toEqual({
      revision: 1,
      index: 1,
      term: 1,
    });

    const kv = {
      key: 'a',
      value: '',
      base64: BYTES,
      createRevision: 1,
      modRevision: 1,
      version: 1,
    };

    expect(await client.request('kv.get', { key: 'a' })).toMatchObject({ kv });
    expect(await client.request('kv.range', {})).toMatchObject({ kvs: [kv] });
    expect(await client.request('kv.history', { key: 'a' })).toMatchObject({ versions: [{ kv }] });
    expect(await client.request('kv.cas', { key: 'a', expect: null, value: '' })).toEqual({
      swapped: false,
      current: '',
      base64: BYTES,
      revision: 1,
    });

    const compare = [{ key: 'a', target: 'value', base64: BYTES }];
    expect(await client.request('kv.txn', { compare, success: [{ type: 'range' }] })).toMatchObject(
      { results: [{ kvs: [kv] }] },
    );

    // Text needs no transaction, however it is written.
    await client.request('kv.put', { key: 'a', base64: Buffer.from('text').toString('base64') });
    expect(node.service.proposed.at(-1)).toMatchObject({ type: 'put', value: 'text' });
  });

  it('says why it was refused', async () => {
    const { client } = await startWithStore();
    const twice = {
      success: [1, 2].map((value) => ({ type: 'put', key: 'a', value: `${value}` })),
    };

    await expect(client.request('kv.txn', twice)).rejects.toMatchObject({
      kind: 'INVALID_PARAMS',
      outcome: 'definite',
    });

    await expect(client.request('kv.put', { key: 'a', value: '', lease: 7 })).rejects.toMatchObject(
      { kind: 'LEASE_NOT_FOUND' },
    );

    await expect(client.request('kv.compact', { revision: 9 })).rejects.toMatchObject({
      kind: 'INVALID_PARAMS',
    });

    await client.request('kv.put', { key: 'a', value: '1' });
    expect(await client.request('kv.compact', { revision: 1 })).toEqual({
      compactedBelow: 1,
      revision: 1,
    });

    await expect(client.request('kv.compact', { revision: 1 })).rejects.toMatchObject({
      kind: 'COMPACTED',
    });
  });
});
