import { Transform, type TransformCallback } from 'node:stream';
import { realClock } from '../../../base/clock.ts';
import { DelayQueue } from '../../../base/delay-queue.ts';

/** Beyond this, the sender waits, as it would for a full TCP window. */
const WINDOW_BYTES = 4 * 1_024 * 1_024;

/**
 * Passes bytes on in their order, each chunk after its own delay. The delays overlap, so they add
 * latency but keep the throughput.
 */
export class DelayLine extends Transform {
  readonly #delayMs: () => number;
  readonly #queue = new DelayQueue(realClock);
  /** Resumes the sender, or ends the stream, once at most `maxBytes` are queued. */
  #waiting: { readonly maxBytes: number; readonly resume: TransformCallback } | null = null;

  constructor(delayMs: () => number) {
    super();
    this.#delayMs = delayMs;
  }

  override _transform(chunk: Buffer, _encoding: BufferEncoding, resume: TransformCallback): void {
    const delayMs = this.#delayMs();
    const deliver = (): void => {
      this.push(chunk);
      this.#resumeIfRoom();
    };
    if (delayMs <= 0 && this.#queue.length === 0) deliver();
    else this.#queue.add(delayMs, chunk.length, deliver);
    this.#waiting = { maxBytes: WINDOW_BYTES, resume };
    this.#resumeIfRoom();
  }

  override _flush(resume: TransformCallback): void {
    this.#waiting = { maxBytes: 0, resume };
    this.#resumeIfRoom();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#queue.clear();
    done(error);
  }

  #resumeIfRoom(): void {
    const waiting = this.#waiting;
    if (waiting === null || this.#queue.bytes > waiting.maxBytes) return;
    this.#waiting = null;
    waiting.resume();
  }
}
