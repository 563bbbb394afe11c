/**
 * Encodes Raft messages as the frames of a connection between two peers, and decodes them. A text
 * frame has one JSON-RPC 2.0 notification, or a batch of them. A binary frame has a piece of a
 * snapshot: its notification without `data`, a line feed, and the bytes.
 */

import type { NodeId } from '../../base/brand.ts';
import { exceedsJsonBytes } from '../../base/json-size.ts';
import { LIMITS } from '../../base/limits.ts';
import { type JsonRpcRequest, PEER_FRAME_LIMITS, parseRpcFrame } from '../calls/guard.ts';
import type { LogEntry } from './log-entry.ts';
import type { AppendRequest, InstallSnapshot, RaftMessage } from './messages.ts';
import {
  decodeRaftMessage,
  type EncodedLogEntry,
  encodeLogEntry,
  encodeRaftMessage,
  isRaftMethodName,
  type RaftMessageDecodeResult,
} from './raft-codec.ts';

export type RaftFrameDecodeResult =
  | { readonly ok: true; readonly messages: readonly RaftMessage[] }
  | { readonly ok: false; readonly problem: string };

export function encodeRaftFrame(message: RaftMessage): string {
  if (message.type === 'append-request' && message.entries.length > 0) {
    return encodeAppendFrame(message);
  }
  return JSON.stringify({ jsonrpc: '2.0', ...encodeRaftMessage(message) });
}

/** Never throws. `peer` must be the sender of each message, and `self` the receiver. */
export function decodeRaftFrame(text: string, peer: NodeId, self: NodeId): RaftFrameDecodeResult {
  const frame = parseRpcFrame(text, PEER_FRAME_LIMITS);
  if (frame.type === 'refused') return { ok: false, problem: frame.detail };
  if (frame.type === 'replies') return { ok: false, problem: 'unexpected response' };

  const [problem] = frame.refused ?? [];
  if (problem !== undefined) return { ok: false, problem: problem.detail };

  const messages: RaftMessage[] = [];
  for (const call of frame.calls) {
    // Unknown notifications from a peer are ignored: it may run a later release that sends new
    // kinds of Raft messages.
    if (call.id === undefined && !isRaftMethodName(call.method)) continue;
    const decoded = decodeNotification(call, peer, self);
    if (!decoded.ok) return decoded;
    messages.push(decoded.message);
  }

  return { ok: true, messages };
}

const LINE_FEED = 0x0a;
/** It passes the check of the notification in place of the piece's bytes. */
const STAND_IN_DATA = 'AA==';

export function encodePieceFrame(message: InstallSnapshot): Buffer {
  const { method, params } = encodeRaftMessage({ ...message, data: Buffer.alloc(0) });
  const head = JSON.stringify({ jsonrpc: '2.0', method, params: { ...params, data: undefined } });
  return Buffer.concat([Buffer.from(`${head}\n`), message.data]);
}

/** Like `decodeRaftFrame`, for a binary frame. The piece shares its memory. */
export function decodePieceFrame(frame: Buffer, peer: NodeId, self: NodeId): RaftFrameDecodeResult {
  const refusal = { ok: false, problem: 'a binary frame is not a piece of a snapshot' } as const;
  const headEnd = frame.indexOf(LINE_FEED);
  const data = frame.subarray(headEnd + 1);
  if (headEnd < 0 || data.length === 0 || data.length > LIMITS.snapshotPieceBytes) return refusal;

  const head = parseRpcFrame(frame.toString('utf8', 0, headEnd), PEER_FRAME_LIMITS);
  const call = head.type === 'calls' && !head.batch ? head.calls[0] : undefined;
  if (call?.method !== 'raft.installSnapshot') return refusal;

  const params = { ...call.params, data: STAND_IN_DATA };
  const decoded = decodeNotification({ ...call, params }, peer, self);
  if (!decoded.ok) return decoded;
  return { ok: true, messages: [{ ...(decoded.message as InstallSnapshot), data }] };
}

function decodeNotification(
  { id, method, params }: JsonRpcRequest,
  peer: NodeId,
  self: NodeId,
): RaftMessageDecodeResult {
  if (id !== undefined) return { ok: false, problem: 'peers send notifications, and no requests' };
  return decodeRaftMessage(method, params, peer, self);
}

interface EncodedBatch {
  readonly entries: readonly LogEntry[];
  readonly roomBytes: number;
  readonly text: string;
}

/**
 * A leader fills one follower's window before the next. A window holds this many batches of large
 * entries.
 */
const CACHED_BATCHES = LIMITS.inflightBytes / LIMITS.appendBytes;
const recent: EncodedBatch[] = [];

/**
 * Encodes a leader's AppendEntries request. It usually sends the same entries to all followers, so
 * their JSON text is cached.
 */
function encodeAppendFrame(message: AppendRequest): string {
  const { method, params } = encodeRaftMessage({ ...message, entries: [] });
  const { entries: _, ...rest } = params;
  const head = JSON.stringify({ jsonrpc: '2.0', method, params: rest });
  const roomBytes = LIMITS.peerFrameBytes - head.length - ',"entries":'.length;
  return `${head.slice(0, -'}}'.length)},"entries":${encodeEntries(message.entries, roomBytes)}}}`;
}

function encodeEntries(entries: readonly LogEntry[], roomBytes: number): string {
  const known = recent.findLast(
    (batch) =>
      batch.roomBytes === roomBytes &&
      batch.entries.length === entries.length &&
      batch.entries.every((entry, at) => entry === entries[at]),
  );
  if (known !== undefined) return known.text;
  const text = JSON.stringify(entries.map((entry) => encodeToFit(entry, roomBytes)));
  if (recent.push({ entries, roomBytes, text }) > CACHED_BATCHES) recent.shift();
  return text;
}

/**
 * An entry above `appendBytes` travels alone. It becomes base64
 * only if nothing else fits.
 */
function encodeToFit(entry: LogEntry, roomBytes: number): EncodedLogEntry {
  const { term, time, data } = entry;
  const fits =
    data.length <= LIMITS.appendBytes ||
    !exceedsJsonBytes(data, roomBytes - `[[${term},${time},""]]`.length);
  return fits
    ? encodeLogEntry(entry)
    : [term, time, Buffer.from(data).toString('base64'), 'base64'];
}
