import type { StreamObserver } from './channel.ts';

export interface SilenceOptions {
  readonly ms: number;
  /** Called after every `ms` in which the stream has carried no bytes. */
  readonly onSilence: () => void;
}

/**
 * Tells a silent stream from one on which a large message is still arriving. The gateway's channel
 * reports the bytes that it receives. The gRPC library shows only whole messages, so the meter
 * sends a probe there, whose response must queue behind any message in transit. The reader of the
 * stream calls `noteMessage` or `noteProbeResponse` for each message.
 */
export class SilenceMeter<Request> implements StreamObserver<Request> {
  readonly #options: SilenceOptions;
  readonly #probe: Request;
  #send: ((request: Request) => void) | null = null;
  #timer: NodeJS.Timeout | undefined;
  #isQuiet = false;
  #isProbing = false;
  #isStopped = false;

  constructor(options: SilenceOptions, probe: Request) {
    this.#options = options;
    this.#probe = probe;
  }

  onWritable(send: (request: Request) => void): void {
    this.#send = send;
  }

  onBytes(): void {
    this.#isQuiet = false;
    this.#timer?.refresh();
  }

  noteMessage(): void {
    this.#timer ??= setTimeout(() => this.#check(), this.#options.ms);
    this.onBytes();
  }

  noteProbeResponse(): void {
    if (this.#isStopped) return;
    this.#isProbing = false;
    this.#timer?.refresh();
    if (this.#isQuiet) this.#options.onSilence();
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  #check(): void {
    if (this.#isProbing) return;
    this.#isProbing = true;
    this.#isQuiet = true;
    // A busy process runs its timers before it reads the bytes that have arrived in the meantime.
    if (this.#send === null) setImmediate(() => this.noteProbeResponse());
    else this.#send(this.#probe);
  }
}
