/**
 * A recording of the cluster status and events, bounded in bytes. Any recorded moment can be
 * restored.
 */

import { LIMITS } from '../../base/limits.ts';
import type { ClusterEvent, ClusterStatus, EndedFault } from '../driver.ts';
import { addEndedFaults, findBriefFault, findEndedFaults } from '../faults/ended-faults.ts';
import type { SafetyChecks } from '../safety-checks.ts';
import {
  EMPTY_MESSAGE_TRACE,
  MessageLog,
  type MessageTrace,
  recordsOf,
} from '../trace/message-log.ts';
import { ChecksRecorder, decodeRecordedChecks } from './checks-recorder.ts';
import { FrameEncoder } from './frame-encoder.ts';
import type { RecordingFrame } from './read-frame.ts';
import { applyRecordingFrame, parseRecordingFrame } from './read-frame.ts';

/**
 * Number of frames from one key frame of a recording to the next: at most this many frames are read
 * to restore a moment.
 */
const KEY_EVERY = 64;

interface StoredFrame {
  readonly time: number;
  readonly line: string;
  readonly key: boolean;
  readonly checks: boolean;
  readonly events: readonly ClusterEvent[];
  /** They are not in `line`. For a file, they follow from the earlier frames. */
  readonly endedFaults: readonly EndedFault[];
}

/** Frames are numbered from the first one ever recorded. */
export interface RecordedClusterEvent {
  readonly event: ClusterEvent;
  readonly frame: number;
}

export class ClusterRecording {
  readonly #limitBytes: number;
  readonly #writer = new FrameEncoder();
  readonly #checks = new ChecksRecorder();
  #frames: StoredFrame[] = [];
  /**
   * Number of the oldest frame that the recording still holds. Older ones were discarded to limit
   * its size.
   */
  #first = 0;
  #bytes = 0;
  #sinceKey = KEY_EVERY;
  #events: readonly RecordedClusterEvent[] | null = null;
  #decoded: { readonly frame: number; readonly status: ClusterStatus } | null = null;
  readonly #loaded = new MessageLog();
  /** The Raft messages. They have bounds of their own, so that they never shorten the recording. */
  messages: MessageTrace = EMPTY_MESSAGE_TRACE;

  constructor(limitBytes: number = LIMITS.recordingBytes) {
    this.#limitBytes = limitBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get newestEvents(): readonly ClusterEvent[] {
    return this.#frames.at(-1)?.events ?? [];
  }

  /** Wall-clock times of the recording's oldest and newest frame; null if it has no frames. */
  get span(): { readonly from: number; readonly to: number } | null {
    const first = this.#frames[0];
    const last = this.#frames.at(-1);
    return first === undefined || last === undefined ? null : { from: first.time, to: last.time };
  }

  /**
   * Records the changes since the last call, and the new events. Discards the oldest frames at the
   * size limit.
   */
  append(
    status: ClusterStatus,
    events: readonly ClusterEvent[],
    now: number,
    wall: number,
    checked: SafetyChecks | null = null,
  ): void {
    const key = this.#sinceKey >= KEY_EVERY;
    const changes = this.#writer.write(status, events, now, wall, key);
    const checks = this.#checks.write(checked, wall, { key, hasChanges: changes !== null });
    if (changes === null && checks === null) return;

    this.#sinceKey = key ? 1 : this.#sinceKey + 1;
    const frame: RecordingFrame = {
      time: wall,
      ...changes,
      ...(checks === null ? {} : { checks }),
    };

    this.#keep({
      time: wall,
      line: JSON.stringify(frame),
      key,
      events,
      checks: checks !== null,
      endedFaults: status.endedFaults ?? [],
    });
  }

  /**
   * Adds a line of a file and returns the status at that frame. Throws if it is not a frame that
   * fits the others.
   */
  read(line: string): ClusterStatus {
    const frame = parseRecordingFrame(line);
    const last = this.#frames.at(-1);
    if (last === undefined && frame.key !== true) {
      throw new SyntaxError('a recording begins with a key frame');
    }

    const before = last === undefined ? null : this.statusAt(this.#first + this.#frames.length - 1);
    const status = applyRecordingFrame(frame.key === true ? null : before, frame);
    const { time, key = false, events = [], checks, trace } = frame;
    if (trace !== undefined) {
      for (const record of trace.records) this.#loaded.add(record);
      this.messages = { ...this.#loaded.trace, omitted: trace.omitted };
      return status;
    }

    const ended = [
      ...findEndedFaults(before?.faults ?? [], status.faults, time),
      ...events.flatMap(findBriefFault),
    ];

    this.#keep({
      time,
      line,
      key,
      events,
      checks: checks !== undefined,
      endedFaults: addEndedFaults(last?.endedFaults ?? [], ended),
    });

    this.#decoded = { frame: this.#first + this.#frames.length - 1, status };
    return status;
  }

  #keep(stored: StoredFrame): void {
    this.#frames.push(stored);
    this.#bytes += stored.line.length;
    if (stored.events.length > 0) this.#events = null;
    while (this.#bytes > this.#limitBytes && this.#frames.some(({ key }, i) => key && i > 0)) {
      this.#evict();
    }
  }

  /**
   * Discards the recording's oldest frames up to the next key frame, since the frames before that
   * one depend on each other.
   */
  #evict(): void {
    const next = this.#frames.findIndex(({ key }, i) => key && i > 0);
    for (const { line } of this.#frames.slice(0, next)) this.#bytes -= line.length;
    this.#frames = this.#frames.slice(next);
    this.#first += next;
    this.#events = null;
  }

  /**
   * All events in the recording, sorted by time. Events from before the recording began belong to
   * its first frame.
   */
  events(): readonly RecordedClusterEvent[] {
    this.#events ??= this.#frames
      .flatMap(({ events }, i) => events.map((event) => ({ event, frame: this.#first + i })))
      .sort((a, b) => a.event.time - b.event.time || a.frame - b.frame);
    return this.#events;
  }

  /**
   * Returns the number of the recording's newest frame that is not after `time`, or of the oldest
   * frame if all are later.
   */
  frameAt(time: number): number {
    const found = this.#frames.findLastIndex((stored) => stored.time <= time);
    return this.#first + Math.max(0, found);
  }

  /** Null if the recording does not hold that frame. */
  timeOf(frame: number): number | null {
    return this.#frames[frame - this.#first]?.time ?? null;
  }

  /**
   * Times in the result are milliseconds since 1970. For a discarded frame, returns the oldest
   * remaining status.
   */
  statusAt(frame: number): ClusterStatus {
    const at = Math.min(this.#frames.length - 1, Math.max(0, frame - this.#first));
    const key = this.#frames.findLastIndex((stored, i) => stored.key && i <= at);
    const known = this.#decoded !== null ? this.#decoded.frame - this.#first : -1;
    const reuse = this.#decoded !== null && known >= key && known <= at;
    let status = reuse ? (this.#decoded?.status ?? null) : null;
    for (const { line } of this.#frames.slice(reuse ? known + 1 : key, at + 1)) {
      status = applyRecordingFrame(status, parseRecordingFrame(line));
    }

    if (status === null) throw new RangeError('the recording is empty');
    this.#decoded = { frame: this.#first + at, status };
    const { endedFaults = [] } = this.#frames[at] ?? {};
    return endedFaults.length === 0 ? status : { ...status, endedFaults };
  }

  checksAt(frame: number): SafetyChecks | null {
    const at = Math.min(this.#frames.length - 1, Math.max(0, frame - this.#first));
    const key = this.#frames.findLastIndex((stored, i) => stored.key && i <= at);
    const withChecks = this.#frames.findLast((stored, i) => stored.checks && i <= at && i >= key);
    const checks =
      withChecks === undefined ? undefined : parseRecordingFrame(withChecks.line).checks;
    return checks === undefined ? null : decodeRecordedChecks(checks);
  }

  lines(): readonly string[] {
    const lines = this.#frames.map(({ line }) => line);
    const time = this.span?.to;
    const all = time === undefined ? [] : recordsOf(this.messages.rows);
    for (let at = 0; at < all.length; at += LIMITS.traceRecords) {
      const records = all.slice(at, at + LIMITS.traceRecords);
      lines.push(JSON.stringify({ time, trace: { records, omitted: this.messages.omitted } }));
    }
    return lines;
  }
}
