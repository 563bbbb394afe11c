/**
 * Keeps as many parts of a backup in flight as the link needs, which on a narrow link is one. The
 * caller awaits `send` for each part, and then `finish`. Both reject with the error of the first
 * part that has failed.
 */
import type { Clock } from '../../base/clock.ts';
import { LIMITS } from '../../base/limits.ts';
import { LinkWindow } from '../../base/link-window.ts';

/** The window begins with one part, so it must be able to double. */
const QUEUE_SHARE = 1;
const MAX_QUEUE_MS = 250;
/** As base64, this is still less than a node accepts from one connection. */
const MAX_INFLIGHT_BYTES = LIMITS.inflightPerConnectionBytes / 2;

type Upload = (offset: number, bytes: Buffer) => Promise<unknown>;

export class UploadWindow {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #upload: Upload;
  readonly #link = new LinkWindow();
  readonly #inflight: { readonly offset: number; readonly stored: Promise<void> }[] = [];
  #sentBytes = 0;

  constructor(clock: Pick<Clock, 'now'>, upload: Upload) {
    this.#clock = clock;
    this.#upload = upload;
  }

  /** Resolves when there is room for the next part. */
  async send(bytes: Buffer): Promise<void> {
    const offset = this.#sentBytes;
    const end = offset + bytes.length;
    this.#sentBytes = end;
    const stored = this.#upload(offset, bytes).then(() => {
      this.#link.onAcknowledged(this.#clock.now(), end);
      if (this.#inflight[0]?.offset === offset) this.#inflight.shift();
    });

    // A failure is reported when the parts before it are stored.
    stored.catch(() => {});
    this.#inflight.push({ offset, stored });
    this.#link.onSent(this.#clock.now(), end, this.#inflightBytes);
    while (this.#inflight.length > 0 && this.#inflightBytes + bytes.length / 2 > this.#maxBytes) {
      await this.#inflight.shift()?.stored;
    }
  }

  async finish(): Promise<void> {
    for (const { stored } of this.#inflight.splice(0)) await stored;
  }

  get #inflightBytes(): number {
    return this.#sentBytes - (this.#inflight[0]?.offset ?? this.#sentBytes);
  }

  get #maxBytes(): number {
    return Math.min(MAX_INFLIGHT_BYTES, this.#link.bytes(QUEUE_SHARE, MAX_QUEUE_MS));
  }
}
