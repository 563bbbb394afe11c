/**
 * Counts the requests sent to each etcd member, so that the console can show the load that it
 * causes.
 */

const WINDOW_MS = 10_000;

export class EtcdRequestMeter {
  readonly #times = new Map<string, number[]>();

  /** Counts a request to the etcd member at `url`. `now` is in monotonic milliseconds. */
  count(url: string, now: number): void {
    const times = this.#recent(url, now);
    times.push(now);
    this.#times.set(url, times);
  }

  perSecond(url: string, now: number): number {
    const times = this.#recent(url, now);
    const since = times[0];
    if (since === undefined || now === since) return 0;
    // Divides by the time since the first counted request, which is shorter than the full window if
    // the console has just opened.
    return ((times.length - 1) * 1_000) / (now - since);
  }

  #recent(url: string, now: number): number[] {
    return (this.#times.get(url) ?? []).filter((time) => now - time < WINDOW_MS);
  }
}
