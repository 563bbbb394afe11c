/**
 * The examples of the JSON-RPC 2.0 specification (§7), with parameters by name, which is what this
 * protocol uses.
 */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import type { RpcHandler } from '../../../src/protocol/connection/rpc/rpc-handler.ts';
import { FakeNode, TOKENS } from '../../support/fake-node.ts';

let node: FakeNode;
let socket: WebSocket;
const answers: unknown[] = [];

beforeEach(async () => {
  const subtract = (params: unknown): number => {
    const { minuend, subtrahend } = params as { minuend: number; subtrahend: number };
    return minuend - subtrahend;
  };

  node = await FakeNode.start({
    handlers: new Map([
      ['subtract', subtract],
      ['last', () => 'last'],
    ] as readonly (readonly [string, RpcHandler])[]),
  });

  socket = new WebSocket(node.url, { headers: { Authorization: `Bearer ${TOKENS.client}` } });
  socket.on('message', (data) => answers.push(JSON.parse(String(data))));
  await new Promise((resolve) => socket.once('open', resolve));
});

afterEach(async () => {
  socket.terminate();
  answers.length = 0;
  await node.stop();
});

/** What is answered to `text`; two calls one after the other show that nothing more comes. */
async function answered(text: string): Promise<unknown> {
  socket.send(text);
  for (const id of ['first', 'last']) {
    socket.send(JSON.stringify({ jsonrpc: '2.0', method: 'last', id }));
    while (!answers.some((each) => (each as { id?: unknown }).id === id)) {
      await new Promise((resolve) => socket.once('message', resolve));
    }
  }
  const ours = answers.filter(
    (each) => !['first', 'last'].includes(String((each as { id?: unknown }).id)),
  );
  return ours.length === 0 ? 'nothing' : ours[0];
}

const result = (id: unknown, value: unknown) => ({ jsonrpc: '2.0', id, result: value });
const error = (id: unknown, code: number) => ({
  jsonrpc: '2.0',
  id,
  error: expect.objectContaining({ code }),
});

describe('the examples of JSON-RPC 2.0', () => {
  it.each([
    [
      'a call',
      '{"jsonrpc":"2.0","method":"subtract","params":{"subtrahend":23,"minuend":42},"id":3}',
      result(3, 19),
    ],
    [
      'a notification',
      '{"jsonrpc":"2.0","method":"subtract","params":{"subtrahend":1,"minuend":2}}',
      'nothing',
    ],
    ['a notification of no known method', '{"jsonrpc":"2.0","method":"foobar"}', 'nothing'],
    [
      'a notification with wrong parameters',
      '{"jsonrpc":"2.0","method":"subtract","params":[1]}',
      'nothing',
    ],
    ['no known method', '{"jsonrpc":"2.0","method":"foobar","id":"1"}', error('1', -32601)],
    ['no JSON', '{"jsonrpc":"2.0","method":"foobar,"params":"bar","baz]', error(null, -32700)],
    ['no valid request', '{"jsonrpc":"2.0","method":1,"params":"bar"}', error(null, -32600)],
    [
      'a batch that is no JSON',
      '[{"jsonrpc":"2.0","method":"sum","id":"1"},{"jsonrpc":"2.0","method"]',
      error(null, -32700),
    ],
    ['an empty batch', '[]', error(null, -32600)],
    ['a batch of one that is not valid', '[1]', [error(null, -32600)]],
    [
      'a batch of three that are not valid',
      '[1,2,3]',
      [error(null, -32600), error(null, -32600), error(null, -32600)],
    ],
    [
      'a batch of notifications',
      '[{"jsonrpc":"2.0","method":"subtract","params":{"subtrahend":1,"minuend":2}},{"jsonrpc":"2.0","method":"foobar"}]',
      'nothing',
    ],
  ])('%s', async (_, text, expected) => {
    expect(await answered(text)).toEqual(expected);
  });

  it('a batch of all kinds: each call is answered, in any order, a notification never', async () => {
    const batch = `[{"jsonrpc":"2.0","method":"subtract","params":{"minuend":42,"subtrahend":23},"id":"2"},
      {"jsonrpc":"2.0","method":"subtract","params":{"minuend":7,"subtrahend":0}},
      {"foo":"boo"},
      {"jsonrpc":"2.0","method":"foo.get","params":{"name":"myself"},"id":"5"},
      {"jsonrpc":"2.0","method":"last","id":"9"}]`;

    const got = (await answered(batch)) as unknown[];
    expect(got).toHaveLength(4);
    for (const one of [
      result('2', 19),
      error(null, -32600),
      error('5', -32601),
      result('9', 'last'),
    ]) {
      expect(got).toContainEqual(one);
    }
  });
});
