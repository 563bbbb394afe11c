import type { LogIndex, Millis } from '../../base/brand.ts';

/**
 * Tracks since when a log has had uncommitted entries without any commit. An idle log does not
 * wait.
 */
export class CommitWait {
  since: Millis | null = null;
  #commitIndex = 0;

  update(
    { commitIndex, lastIndex }: { readonly commitIndex: LogIndex; readonly lastIndex: LogIndex },
    now: Millis,
  ): void {
    if (commitIndex >= lastIndex) this.since = null;
    else if (this.since === null || commitIndex !== this.#commitIndex) this.since = now;
    this.#commitIndex = commitIndex;
  }
}
