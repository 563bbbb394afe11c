import { Transform, type TransformCallback } from 'node:stream';

/** Beyond this, the sender waits, as it would for a full TCP window. */
const WINDOW_BYTES = 4 * 1_024 * 1_024;

/** Passes bytes on in their order, each chunk after its own delay. The delays overlap, so they add latency but keep the throughput. */
export class DelayLine extends Transform {
  readonly #delayMs: () => number;
  readonly #queue: { readonly chunk: Buffer; readonly dueAt: number }[] = [];
  #bytes = 0;
  #timer: NodeJS.Timeout | undefined;
  /** Resumes the sender, or ends the stream, once at most `maxBytes` are queued. */
  #waiting: { readonly maxBytes: number; readonly resume: TransformCallback } | null = null;

  constructor(delayMs: () => number) {
    super();
    this.#delayMs = delayMs;
  }

  override _transform(chunk: Buffer, _encoding: BufferEncoding, resume: TransformCallback): void {
    this.#queue.push({ chunk, dueAt: performance.now() + this.#delayMs() });
    this.#bytes += chunk.length;
    this.#waiting = { maxBytes: WINDOW_BYTES, resume };
    this.#release();
  }

  override _flush(resume: TransformCallback): void {
    this.#waiting = { maxBytes: 0, resume };
    this.#release();
  }

  #release(): void {
    clearTimeout(this.#timer);
    for (let [next] = this.#queue; next !== undefined && !this.destroyed; [next] = this.#queue) {
      const leftMs = next.dueAt - performance.now();
      if (leftMs > 0) {
        this.#timer = setTimeout(() => this.#release(), leftMs);
        break;
      }
      this.#queue.shift();
      this.#bytes -= next.chunk.length;
      this.push(next.chunk);
    }
    const waiting = this.#waiting;
    if (waiting === null || this.#bytes > waiting.maxBytes) return;
    this.#waiting = null;
    waiting.resume();
  }
}
