import { afterEach, describe, expect, it } from 'vitest';
import { realClock } from '../../../../src/base/clock.ts';
import { RpcError } from '../../../../src/base/errors.ts';
import { LIMITS } from '../../../../src/base/limits.ts';
import { dialWebSocket } from '../../../../src/protocol/connection/connect.ts';
import { connectionFeatures } from '../../../../src/protocol/connection/rpc/connection-features.ts';
import type { RpcHandler } from '../../../../src/protocol/connection/rpc/rpc-handler.ts';
import { RpcSocket } from '../../../../src/protocol/connection/rpc/rpc-socket.ts';
import { buildRpcErrorResponse } from '../../../../src/protocol/connection/rpc/wire-errors.ts';
import {
  CallAdmission,
  DEFAULT_ADMISSION_LIMITS,
} from '../../../../src/store/net/call-admission.ts';
import { systemClock } from '../../../../src/store/node/process/real-clock.ts';
import { FakeNode, type FakeNodeOptions, TOKENS } from '../../../support/fake-node.ts';
import { frame, OPCODE, RawClient } from '../../../support/raw-client.ts';

const nodes: FakeNode[] = [];

async function serve(
  handlers: Readonly<Record<string, RpcHandler>>,
  rpcLimits: FakeNodeOptions['rpcLimits'] = {},
  options: Pick<FakeNodeOptions, 'admission'> = {},
): Promise<FakeNode> {
  const node = await FakeNode.start({
    handlers: new Map(Object.entries(handlers)),
    rpcLimits,
    ...options,
  });
  nodes.push(node);
  return node;
}

afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

/** A handler that answers when it is told to. */
function held(): {
  readonly handler: RpcHandler;
  readonly release: () => void;
  readonly called: () => number;
} {
  const gate = Promise.withResolvers<void>();
  let calls = 0;
  const handler: RpcHandler = async () => {
    calls += 1;
    await gate.promise;
    return {};
  };
  return { handler, release: gate.resolve, called: () => calls };
}

const closed = (node: FakeNode): Promise<void> =>
  new Promise((resolve) => node.accepted[0]?.whenClosed(resolve));

describe('a request', () => {
  const method = 'slow';

  it('has an unknown outcome when no response comes in time', async () => {
    const { handler, release } = held();
    const client = await (await serve({ [method]: handler })).client();
    await expect(client.request(method, {}, 20)).rejects.toMatchObject({ kind: 'UNKNOWN_OUTCOME' });
    expect(client.pendingRequests).toBe(0);
    release();
    // The late response belongs to no call any more and harms nothing.
    await expect(client.request('none', {})).rejects.toMatchObject({ kind: 'METHOD_NOT_FOUND' });
    await expect(client.request('kv.cas', {})).rejects.toMatchObject({ kind: 'METHOD_NOT_FOUND' });
  });

  it('has an unknown outcome when the connection closes after sending', async () => {
    const node = await serve({ [method]: (_params, { connection }) => connection.terminate() });
    await expect((await node.client()).request(method, {})).rejects.toMatchObject({
      kind: 'UNKNOWN_OUTCOME',
    });
  });

  it('fails definitely when the connection was already closed', async () => {
    const node = await serve({});
    const client = await node.client();
    const gone = new Promise<void>((resolve) => client.whenClosed(resolve));
    client.terminate();
    await gone;
    await expect(client.request(method, {})).rejects.toMatchObject({
      kind: 'NO_QUORUM',
      outcome: 'definite',
    });
  });

  it('is refused, definite, above the bound of waiting requests', async () => {
    const { handler, release } = held();
    const node = await serve({ [method]: handler });
    const client = await node.client();
    const waiting = Array.from({ length: LIMITS.pendingRequests }, () =>
      client.request(method, {}),
    );
    for (const one of waiting) one.catch(() => {});
    await expect(client.request(method, {})).rejects.toMatchObject({ kind: 'OVERLOADED' });
    release();
    client.terminate();
  });

  it('is refused, definite, above the size of a frame, and the connection lives on', async () => {
    const client = await (await serve({ [method]: (params) => params })).client();
    const large = client.request(method, { text: 'é'.repeat(LIMITS.frameBytes / 2) });
    await expect(large).rejects.toMatchObject({ kind: 'TOO_LARGE' });
    expect(await client.request(method, { text: 'x' })).toEqual({ text: 'x' });
  });
});

describe('a handler', () => {
  const method = 'bad';
  it.each([
    [
      'throws',
      () => {
        throw new Error('secret /path/to/file');
      },
    ],
    ['rejects', () => Promise.reject(new TypeError('secret /path/to/file'))],
    [
      'throws no error at all',
      () => {
        throw 'secret';
      },
    ],
    ['rejects with nothing', () => Promise.reject(undefined)],
    ['answers what cannot be written', () => ({ loop: 1n })],
  ])('that %s returns an error without details', async (_, handler) => {
    const node = await serve({ [method]: handler });
    const client = await node.client();
    const error: RpcError = await client.request(method, {}).then(
      () => expect.unreachable(),
      (caught) => caught,
    );
    expect(error).toBeInstanceOf(RpcError);
    expect(error.outcome).toBe('unknown');
    expect(JSON.stringify([error.message, error.data])).not.toContain('secret');
    expect(node.bugs).toHaveLength(1);
  });

  it('answers with errors of the table, data included', async () => {
    const client = await (
      await serve({
        [method]: () => {
          throw new RpcError('OVERLOADED', { retryAfterMs: 30 });
        },
      })
    ).client();
    await expect(client.request(method, {})).rejects.toMatchObject({
      kind: 'OVERLOADED',
      data: { retryAfterMs: 30 },
    });
  });
});

it('a call is answered under the id it came with, and not at all without one', async () => {
  const method = 'echo';
  const seen: unknown[] = [];
  const node = await serve({ [method]: (params) => void seen.push(params) });
  const raw = await RawClient.upgraded(node.server.port);
  const call = (members: object): Buffer =>
    frame({ payload: JSON.stringify({ jsonrpc: '2.0', method, ...members }) });
  raw.write(
    Buffer.concat([
      call({ params: { n: 0 } }),
      call({ id: 'a"\u{1F600}', params: { n: 1 } }),
      call({ id: -7 }),
    ]),
  );

  await raw.until('"id":-7');
  expect(seen).toEqual([{ n: 0 }, { n: 1 }, undefined]);
  const answers = [
    ...Buffer.from(raw.text, 'latin1')
      .toString()
      .matchAll(/\{"jsonrpc".*?"result":null\}/g),
  ].map(([text]) => JSON.parse(text));

  expect(answers).toEqual([
    { jsonrpc: '2.0', id: 'a"\u{1F600}', result: null },
    { jsonrpc: '2.0', id: -7, result: null },
  ]);

  raw.destroy();
});

describe('a batch', () => {
  it('is answered by an array, of one answer too, and not at all when it only notifies', async () => {
    const node = await serve({ echo: (params) => params });
    const raw = await RawClient.upgraded(node.server.port);
    raw.write(frame({ payload: '[{"jsonrpc":"2.0","method":"echo","params":{"n":0}}]' }));
    raw.write(frame({ payload: '[{"jsonrpc":"2.0","id":1,"method":"echo","params":{"n":1}}]' }));
    await raw.until('"id":1');
    expect(raw.text).toContain('[{"jsonrpc":"2.0","id":1,"result":{"n":1}}]');
    expect(raw.text).not.toContain('"n":0');
    raw.write(
      frame({
        payload:
          '[{"jsonrpc":"2.0","id":2,"method":"echo"},{"jsonrpc":"2.0","id":3,"method":"none"}]',
      }),
    );

    await raw.until('"id":3');
    expect(raw.text).toMatch(
      /\[\{"jsonrpc":"2.0","id":2,"result":null\},\{"jsonrpc":"2.0","id":3,"error":\{"code":-32601/,
    );

    raw.destroy();
  });
});

describe('the calls of one turn', () => {
  it('leave in one frame, and each is answered as soon as possible', async () => {
    const { handler, release } = held();
    const node = await serve({ slow: handler, echo: (params) => params });
    const client = await node.client();
    const slow = client.request('slow', {});
    const quick = Array.from({ length: 2 * LIMITS.batchCalls }, (_, n) =>
      client.request('echo', { n }),
    );
    expect(await Promise.all(quick)).toEqual(quick.map((_, n) => ({ n })));
    expect(client.pendingRequests).toBe(1);
    release();
    expect(await slow).toEqual({});
  });

  it('never share a frame with a notification', async () => {
    const node = await serve({
      echo: (params) => params,
      event: (params, { connection }) => {
        connection.notify('told', { n: 1 });
        return params;
      },
    });

    const told: unknown[] = [];
    const client = await node.client(
      'client',
      new Map([['told', (params: unknown) => void told.push(params)]]),
    );

    const calls = ['echo', 'event', 'echo'].map((method, n) => client.request(method, { n }));
    expect(await Promise.all(calls)).toEqual([{ n: 0 }, { n: 1 }, { n: 2 }]);
    expect(told).toEqual([{ n: 1 }]);
  });

  it('are answered in few frames if the client accepts that, and otherwise one by one', async () => {
    const node = await serve({ echo: (params) => params });
    const calls = Buffer.concat(
      [1, 2, 3].map((id) =>
        frame({ payload: JSON.stringify({ jsonrpc: '2.0', id, method: 'echo', params: { id } }) }),
      ),
    );

    const answer = (id: number): string => `{"jsonrpc":"2.0","id":${id},"result":{"id":${id}}}`;
    const ours = await RawClient.upgraded(node.server.port, { 'X-Raftkv-Batch-Calls': '2' });
    ours.write(calls);
    await ours.until(answer(3));
    expect(ours.text).toContain(`[${answer(1)},${answer(2)}]`);
    const other = await RawClient.upgraded(node.server.port);
    other.write(calls);
    await other.until(answer(3));
    expect(other.text).toContain(answer(2));
    expect(other.text).not.toContain('[{');
    ours.destroy();
    other.destroy();
  });
});

describe('overload', () => {
  const call = (id: number): string => JSON.stringify({ jsonrpc: '2.0', id, method: 'slow' });

  it('pauses reading above the limit, and resumes at half of it', async () => {
    const { handler, release, called } = held();
    const node = await serve({ slow: handler, echo: (params) => params }, { inflightCalls: 4 });
    const client = await node.client();
    const other = await node.client();
    const first = Array.from({ length: 5 }, () => client.request('slow', {}));

    // What was sent before this came back has been read, if it was read at all.
    await other.request('echo', {});
    const sixth = client.request('slow', {});
    await other.request('echo', {});
    await other.request('echo', {});
    expect(called()).toBe(5);
    release();
    await Promise.all([...first, sixth]);
    expect(called()).toBe(6);
  });

  it('closes a connection with twice as many calls, and only that one', async () => {
    const { handler, release } = held();
    const node = await serve({ slow: handler, echo: (params) => params }, { inflightCalls: 4 });
    const raw = await RawClient.upgraded(node.server.port);
    raw.write(Buffer.concat(Array.from({ length: 9 }, (_, id) => frame({ payload: call(id) }))));
    await raw.closed;
    expect(raw.closeCode).toBe(1013);
    expect(await (await node.client()).request('echo', {})).toEqual({});
    release();
  });

  it('takes one frame of any legal size, but closes a connection that continues above twice as many bytes', async () => {
    const { handler, release, called } = held();
    const node = await serve({ slow: handler }, { inflightBytes: 1_000 });
    const raw = await RawClient.upgraded(node.server.port);
    const call = frame({
      payload: JSON.stringify({
        jsonrpc: '2.0',
        id: 1,
        method: 'slow',
        params: { text: 'x'.repeat(2_000) },
      }),
    });

    raw.write(Buffer.concat([call, call]));
    await expect.poll(() => raw.closeCode).toBe(1013);
    expect(called()).toBe(1);
    release();
    raw.destroy();
  });

  it('refuses with a hint when the node is full, and still serves a quiet connection', async () => {
    const { handler, release, called } = held();
    const admission = new CallAdmission(
      { ...DEFAULT_ADMISSION_LIMITS, calls: [4, 4], reservedCalls: 1, maxWaitMs: 5 },
      systemClock,
    );

    const node = await serve({ slow: handler, echo: (params) => params }, {}, { admission });
    const flood = await node.client();
    const quiet = await node.client();
    const taken = Array.from({ length: 4 }, () => flood.request('slow', {}));

    // A frame is begun whole, and what is asked in one turn shares one.
    expect(await quiet.request('echo', { first: true })).toEqual({ first: true });
    const refused = Array.from({ length: 6 }, () => flood.request('slow', {}));
    expect(await quiet.request('echo', { asked: true })).toEqual({ asked: true });
    for (const answer of await Promise.allSettled(refused)) {
      expect(answer).toMatchObject({
        status: 'rejected',
        reason: { kind: 'OVERLOADED', data: { retryAfterMs: 50 } },
      });
    }

    expect([called(), admission.calls]).toEqual([4, 4]);
    release();
    expect(await Promise.all(taken)).toEqual([{}, {}, {}, {}]);
    expect(await flood.request('echo', { again: true })).toEqual({ again: true });
    expect([admission.calls, admission.waitingFrames]).toEqual([0, 0]);
  });

  it('refuses a call in the same words, however it is spelled, and no notification', async () => {
    const limits = {
      ...DEFAULT_ADMISSION_LIMITS,
      calls: [0, 0],
      reservedCalls: 0,
      maxWaitMs: 0,
    } as const;

    const node = await serve({}, {}, { admission: new CallAdmission(limits, systemClock) });
    const raw = await RawClient.upgraded(node.server.port);
    const ids = [0, 999_999_999_999_999, Number.MAX_SAFE_INTEGER, -1];
    const others = [
      '{"jsonrpc":"2.0","method":"slow"}',
      '{"method":"slow","id":7,"jsonrpc":"2.0"}',
    ];

    raw.write(Buffer.concat([...ids.map(call), ...others].map((payload) => frame({ payload }))));
    const refusal = (id: number): string =>
      JSON.stringify(buildRpcErrorResponse(id, 'OVERLOADED', { retryAfterMs: 50 }));
    await raw.until(refusal(7));
    expect(raw.text.match(/\{"jsonrpc".*?\}\}\}/g)).toEqual([...ids, 7].map(refusal));
    raw.destroy();
  });

  it('refuses each call of a long run once and in order, also around one that must be parsed', async () => {
    const limits = {
      ...DEFAULT_ADMISSION_LIMITS,
      calls: [0, 0],
      reservedCalls: 0,
      maxWaitMs: 0,
    } as const;

    const admission = new CallAdmission(limits, systemClock);
    const node = await serve({}, {}, { admission });
    const raw = await RawClient.upgraded(node.server.port);
    const ids = Array.from({ length: 1_000 }, (_, id) => (id === 300 ? -id : id));
    raw.write(Buffer.concat(ids.map((id) => frame({ payload: call(id) }))));
    await raw.until('"id":999,');
    expect([...raw.text.matchAll(/"id":(-?\d+)/g)].map(([, id]) => Number(id))).toEqual(ids);
    expect(admission.overloads.countsOf('admission').refused).toBe(ids.length);
    raw.destroy();
  });

  it('closes a connection when a frame that had to wait turns out not to be text', async () => {
    const { handler, release, called } = held();
    const admission = new CallAdmission(
      { ...DEFAULT_ADMISSION_LIMITS, calls: [2, 2], reservedCalls: 1, maxWaitMs: 5 },
      systemClock,
    );

    const node = await serve({ slow: handler }, {}, { admission });
    const raw = await RawClient.upgraded(node.server.port);
    const calls = Array.from({ length: 3 }, (_, id) => frame({ payload: call(id) }));
    raw.write(Buffer.concat([...calls, frame({ payload: Buffer.from([0x22, 0xff, 0x22]) })]));
    await raw.closed;
    expect([raw.closeCode, called()]).toEqual([1007, 2]);
    release();
  });

  it('disconnects a client that sends calls and does not read', async () => {
    const text = 'x'.repeat(1_048_576);
    const node = await serve({ big: () => ({ text }) });
    const raw = await RawClient.upgraded(node.server.port);
    const gone = closed(node);
    raw.socket.pause();
    const asks = Array.from({ length: 100 }, (_, id) =>
      frame({ payload: JSON.stringify({ jsonrpc: '2.0', id, method: 'big' }) }),
    );
    raw.write(Buffer.concat(asks));
    await gone;
    raw.destroy();
  });
});

describe('pings', () => {
  it('are sent, and silence ends the connection', async () => {
    const node = await serve({}, { pingMs: 10 });
    const raw = await RawClient.upgraded(node.server.port);
    // It never answers a ping.
    await Promise.all([raw.closed, closed(node)]);
  });

  it('measure the round trip', async () => {
    const node = await serve({}, { pingMs: 5 });
    const client = await node.client();
    const raw = await RawClient.upgraded(node.server.port);
    raw.write(frame({ opcode: OPCODE.pong }));
    await raw.closed;
    // By now the honest client has answered several.
    expect(client.isOpen).toBe(true);
    expect(node.accepted[0]?.rttMs).toBeGreaterThan(0);
  });
});

it('counts a response as progress, unless its call has timed out', async () => {
  const { handler, release } = held();
  const node = await serve({ slow: handler });
  const { client, socket } = await dialWebSocket(
    { url: node.url, token: TOKENS.client },
    (opened) => ({
      client: new RpcSocket(opened, {
        role: 'server',
        clock: realClock,
        handlers: new Map(),
        log: () => {},
      }),
      socket: opened,
    }),
  );

  await expect(client.request('slow', {}, 1)).rejects.toMatchObject({ kind: 'UNKNOWN_OUTCOME' });
  release();
  await new Promise((resolve) => socket.on('message', resolve));
  expect(client.stalledMs).toBe(Number.POSITIVE_INFINITY);
  await client.request('slow', {});
  expect(client.stalledMs).toBeLessThan(Number.POSITIVE_INFINITY);
  client.terminate();
});

it('tells a client that its call is still arriving', async () => {
  const node = await serve({});
  const { client, stream } = await dialWebSocket(
    { url: node.url, token: TOKENS.client },
    (socket) => {
      const rpc = new RpcSocket(socket, {
        role: 'server',
        clock: realClock,
        handlers: new Map(),
        log: () => {},
      });
      return { client: rpc, stream: connectionFeatures(socket).stream };
    },
  );

  expect(client.stalledMs).toBe(Number.POSITIVE_INFINITY);
  stream?.write(frame({ opcode: OPCODE.text, payload: 'x'.repeat(10_000) }).subarray(0, 100));
  const sendMore = (): number => {
    stream?.write('x');
    return client.stalledMs;
  };

  await expect.poll(sendMore, { timeout: 4_000 }).toBeLessThan(Number.POSITIVE_INFINITY);
  client.terminate();
});

it('sends many small messages of one turn as a frame each, in order', async () => {
  const node = await serve({});
  const socket = await dialWebSocket({ url: node.url, token: TOKENS.client }, (opened) => opened);
  const received: unknown[] = [];
  socket.on('message', (data) => received.push(JSON.parse(data.toString()).params));
  // The lengths cross the one from which a frame has a longer header.
  const sent = Array.from({ length: 200 }, (_, length) => ({ text: `é😀${'x'.repeat(length)}` }));
  for (const params of sent) node.accepted[0]?.notify('note', params);
  await expect.poll(() => received).toEqual(sent);
  socket.terminate();
});
