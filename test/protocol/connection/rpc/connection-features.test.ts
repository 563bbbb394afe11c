import type { Duplex } from 'node:stream';
import { describe, expect, it } from 'vitest';
import type { WebSocket } from 'ws';
import { LIMITS } from '../../../../src/base/limits.ts';
import {
  CLIENT_FEATURE_HEADERS,
  connectionFeatures,
  findFrameSizeProblem,
  rememberConnectionFeatures,
  SERVER_FEATURE_HEADERS,
} from '../../../../src/protocol/connection/rpc/connection-features.ts';

function connectionWith(headers: Readonly<Record<string, string>>): WebSocket {
  const socket = {} as WebSocket;
  rememberConnectionFeatures(socket, {} as Duplex, headers);
  return socket;
}

describe('the size of a frame', () => {
  it('is the one that the node announces', () => {
    const socket = connectionWith(SERVER_FEATURE_HEADERS);
    expect(findFrameSizeProblem(socket, LIMITS.frameBytes)).toBe(null);
    expect(findFrameSizeProblem(socket, LIMITS.frameBytes + 1)).toContain(
      'a control character counts as 6; a node accepts at most 9699328',
    );
  });
});

it('shares progress only with a client that asks for it', () => {
  const all = [CLIENT_FEATURE_HEADERS, { 'x-raftkv-batch-calls': '32' }];
  expect(all.map((headers) => connectionFeatures(connectionWith(headers)).sharesNotices)).toEqual([
    true,
    false,
  ]);
});

describe('batches', () => {
  it('are sent only where they are accepted, and never exceed the limit of this program', () => {
    for (const headers of [
      SERVER_FEATURE_HEADERS,
      CLIENT_FEATURE_HEADERS,
      { 'x-raftkv-batch-calls': '1000' },
    ]) {
      expect(connectionFeatures(connectionWith(headers)).batchCalls).toBe(LIMITS.batchCalls);
    }

    for (const headers of [
      {},
      { 'x-raftkv-batch-calls': 'many' },
      { 'x-raftkv-batch-calls': '0' },
    ]) {
      expect(connectionFeatures(connectionWith(headers)).batchCalls).toBe(1);
    }
  });
});
