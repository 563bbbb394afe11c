import { expect, it } from 'vitest';
import type { WebSocket } from 'ws';
import { realClock } from '../../../../src/base/clock.ts';
import { onClientWork } from '../../../../src/protocol/connection/long-turn.ts';
import {
  FrameWriter,
  flushQueuedWebSocketFrames,
} from '../../../../src/protocol/connection/rpc/frame-writer.ts';

it('sends frames beyond the size of a turn in later turns, in order, and counts them as buffered', async () => {
  const sent: string[] = [];
  const socket = {
    readyState: 1,
    OPEN: 1,
    bufferedAmount: 0,
    send: (text: string) => void sent.push(text),
  } as WebSocket;

  const writer = new FrameWriter(socket, realClock, 4);
  for (const text of ['aa', 'bbb', 'ccccc', 'd']) writer.write(text);
  flushQueuedWebSocketFrames();
  expect([sent, writer.bufferedBytes]).toEqual([['aa', 'bbb'], 6]);
  writer.write('e');
  await new Promise(setImmediate);
  expect(sent).toEqual(['aa', 'bbb', 'ccccc']);
  await new Promise(setImmediate);
  expect([sent.slice(3), writer.bufferedBytes]).toEqual([['d', 'e'], 0]);
});

it('sends to peers first, also in the middle of sending to many clients', () => {
  const sent: string[] = [];
  const socket = {
    readyState: 1,
    OPEN: 1,
    bufferedAmount: 0,
    send: (text: string) => void sent.push(text),
  } as WebSocket;

  const peer = new FrameWriter(socket, realClock, Number.POSITIVE_INFINITY, true);
  for (const text of ['a', 'b', 'c']) new FrameWriter(socket, realClock).write(text);
  peer.write('append');
  const stop = onClientWork(() => {
    if (sent.at(-1) !== 'b') return;
    peer.write('heartbeat');
    flushQueuedWebSocketFrames();
  });

  flushQueuedWebSocketFrames();
  stop();
  expect(sent).toEqual(['append', 'a', 'b', 'heartbeat', 'c']);
});
