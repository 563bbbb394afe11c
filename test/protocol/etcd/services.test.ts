import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import protobuf from 'protobufjs';
import { describe, expect, it } from 'vitest';
import { GENERATED_FOLDER, generateFiles } from '../../../build/etcd-proto.ts';
import { decodeMessage, encodeMessage } from '../../../src/protocol/etcd/binary.ts';
import { messageFromJson, messageToJson, parseExactJson } from '../../../src/protocol/etcd/json.ts';
import { grpcMethod, methodOfGatewayPath } from '../../../src/protocol/etcd/services.ts';

const TXN = {
  compare: [{ result: 'NOT_EQUAL', target: 'MOD', key: 'YQ==', mod_revision: '0' }],
  success: [
    { request_put: { key: '/wA=', lease: '9223372036854775807', prev_kv: true } },
    {
      request_txn: {
        failure: [
          { request_range: { limit: '-1', revision: '4294967296', sort_order: 'DESCEND' } },
        ],
      },
    },
  ],
};

describe("etcd's definitions", () => {
  it('are generated from the installed .proto files', () => {
    for (const [name, text] of Object.entries(generateFiles())) {
      expect(readFileSync(new URL(name, GENERATED_FOLDER), 'utf8')).toBe(text);
    }
  });

  it('keep a message from JSON to bytes and back', () => {
    const { requestSerialize, requestDeserialize } = grpcMethod('Txn');
    expect(
      messageToJson(
        'TxnRequest',
        requestDeserialize(requestSerialize(messageFromJson('TxnRequest', TXN))),
      ),
    ).toEqual(TXN);
  });

  it('write the bytes that the .proto files describe', () => {
    const root = new protobuf.Root().loadSync(
      createRequire(import.meta.url).resolve('etcd3/proto/rpc.proto'),
      {
        keepCase: true,
      },
    );
    const type = root.lookupType('TxnRequest');
    const decoded = type.decode(encodeMessage('TxnRequest', messageFromJson('TxnRequest', TXN)));
    const { compare, success } = type.toObject(decoded, { longs: String, bytes: String });
    expect(compare).toEqual([{ result: 3, target: 2, key: 'YQ==', mod_revision: '0' }]);
    expect(success[0]).toEqual(TXN.success[0]);
  });

  it('fill in defaults, and use a bigint only where a number is not exact', () => {
    const bytes = encodeMessage('ResponseHeader', {
      cluster_id: 2n ** 64n - 1n,
      revision: 2 ** 53 - 1,
    });
    const header = {
      cluster_id: 2n ** 64n - 1n,
      member_id: 0,
      revision: 2 ** 53 - 1,
      raft_term: 0,
    };
    expect(decodeMessage('ResponseHeader', bytes)).toEqual(header);
  });

  it('read JSON as the gateway does', () => {
    expect(
      messageFromJson(
        'LeaseGrantRequest',
        parseExactJson('{"ID":4611686018427387905,"TTL":"5","x":1}'),
      ),
    ).toEqual({
      ID: 4611686018427387905n,
      TTL: 5,
    });

    expect(
      messageFromJson('RangeRequest', { rangeEnd: 'AA==', sort_target: 2, key: null }),
    ).toMatchObject({
      range_end: Buffer.of(0),
      sort_target: 'CREATE',
    });

    expect(messageFromJson('RangeRequest', { key: [null, 1], limit: 'null' })).toMatchObject({
      key: Buffer.of(0, 1),
      limit: 0,
    });
  });

  it.each([
    [{ key: 'hello' }, 'key must be base64'],
    [{ key: 'aw=' }, 'key must be base64'],
    [{ limit: 1.5 }, 'limit must be an integer'],
    [{ limit: '9223372036854775808' }, 'limit must be an integer'],
    [{ sort_order: 'toString' }, 'sort_order must be one of NONE, ASCEND, DESCEND'],
    [[], 'RangeRequest must be an object'],
  ])('refuse the JSON %j', (json, message) => {
    expect(() => messageFromJson('RangeRequest', json)).toThrow(message);
  });

  it('find a method by its path in the gateway', () => {
    const paths = [
      '/v3/kv/range',
      '/v3alpha/kv/lease/revoke',
      '/v3/maintenance/hash',
      '/v3/maintenance/hashkv',
      '/v2/keys',
    ];

    expect(paths.map(methodOfGatewayPath)).toEqual([
      'Range',
      'LeaseRevoke',
      'Hash',
      'HashKV',
      null,
    ]);
  });
});
