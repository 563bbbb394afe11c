/**
 * Tells whether a leader's snapshot is getting closer to being installed. After a failure the
 * leader sends it again from its start, so on a disk that is too small, pieces are stored forever.
 * Only those beyond the point of the failure count.
 *
 * `Snapshotter` reports each piece, and the replica calls `takeProgress` in each turn.
 */
export class IncomingProgress {
  /** The offsets of the pieces that the store has not answered. It works on the first. */
  readonly #offsets: number[] = [];
  #failedOffset = -1;
  #hasAdvanced = false;

  onPiece(offset: number): void {
    this.#offsets.push(offset);
  }

  /**
   * Called for each step of the work on a piece. For the last piece, that includes reading the
   * whole snapshot back.
   */
  onStep(): void {
    this.#hasAdvanced ||= (this.#offsets[0] ?? -1) > this.#failedOffset;
  }

  onPieceDone(offset: number, outcome: 'stored' | 'ignored' | 'failed'): void {
    if (outcome === 'stored') this.onStep();
    this.#offsets.splice(this.#offsets.indexOf(offset), 1);
    if (outcome === 'failed') this.#failedOffset = Math.max(this.#failedOffset, offset);
  }

  onInstalled(): void {
    this.#failedOffset = -1;
  }

  /** Returns whether the snapshot has advanced since the last call. */
  takeProgress(hasDiskAdvanced: boolean): boolean {
    if (hasDiskAdvanced) this.onStep();
    const hasAdvanced = this.#hasAdvanced;
    this.#hasAdvanced = false;
    return hasAdvanced;
  }
}
