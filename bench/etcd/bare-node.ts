/**
 * One of three processes that do the least that a replicated store must do. A put goes from the
 * leader to both followers over ws, and is acknowledged when two of the three have synced it. A get
 * is one round trip to one follower. Nothing is parsed, checked or applied. Arguments: FILE, `loop`
 * or `thread` (which of them writes), and for the leader the ports of the followers.
 */
import { once } from 'node:events';
import { constants, openSync, write, writeSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { WebSocket, WebSocketServer } from 'ws';

const LOG_BYTES = 16 * 1_024 * 1_024;
const SYNCED = 'synced';
const GET = 'get';
const VALUE = 'x'.repeat(256);

const [file = '', writer, ...ports] = process.argv.slice(2);
const log = openSync(file, constants.O_WRONLY | constants.O_CREAT | constants.O_DSYNC);
// With zeros written ahead, a sync does not change the size of the file.
writeSync(log, Buffer.alloc(LOG_BYTES));
let position = 0;

/** A write that is under way, and those that arrived meanwhile. They share the next one. */
let queue: { readonly bytes: Buffer; readonly done: () => void }[] | null = null;

function sync(bytes: Buffer, done: () => void): void {
  if (queue !== null) {
    queue.push({ bytes, done });
    return;
  }

  const at = position;
  position = (position + bytes.length) % (LOG_BYTES / 2);
  if (writer === 'loop') {
    writeSync(log, bytes, 0, bytes.length, at);
    done();
    return;
  }

  queue = [];
  write(log, bytes, 0, bytes.length, at, (error) => {
    if (error !== null) throw error;
    const next = queue ?? [];
    queue = null;
    done();
    if (next.length === 0) return;
    sync(Buffer.concat(next.map((each) => each.bytes)), () => {
      for (const each of next) each.done();
    });
  });
}

function follow(leader: WebSocket): void {
  leader.on('message', (bytes: Buffer) =>
    bytes.length === GET.length ? leader.send(GET) : sync(bytes, () => leader.send(SYNCED)),
  );
}

const followers = ports.map((port) => new WebSocket(`ws://127.0.0.1:${port}`));
await Promise.all(followers.map((follower) => once(follower, 'open')));
let client: WebSocket | null = null;
/** Number of puts that each of the three has synced. */
const synced = [0, 0, 0];
let acknowledged = 0;

function count(node: number): void {
  synced[node] = (synced[node] ?? 0) + 1;
  if (synced.filter((puts) => puts > acknowledged).length < 2) return;
  acknowledged += 1;
  client?.send(SYNCED);
}

function lead(socket: WebSocket): void {
  client = socket;
  socket.on('message', (bytes: Buffer) => {
    if (bytes.length === GET.length) return followers[0]?.send(GET);
    for (const follower of followers) follower.send(bytes);
    sync(bytes, () => count(0));
  });
}

for (const [i, follower] of followers.entries()) {
  follower.on('message', (bytes: Buffer) =>
    bytes.length === GET.length ? client?.send(VALUE) : count(i + 1),
  );
}
const server: WebSocketServer = new WebSocketServer({ host: '127.0.0.1', port: 0 }, () =>
  process.send?.((server.address() as AddressInfo).port),
);
server.on('connection', followers.length === 0 ? follow : lead);
process.on('disconnect', () => process.exit());
