/**
 * A write of unknown outcome may still be on its way, and must not take effect after a later write to the same key. So the later
 * write acknowledges its sequence number: the store applies no write of a session up to an acknowledged number.
 */
import type { SessionRequestId } from '../../store/kv/commands.ts';
import { type ClientCallDeadline, TIMED_OUT } from '../deadline.ts';
import { type Footprint, overlap } from './footprint.ts';

export class WriteFence {
  readonly #open = new Set<SessionRequestId>();
  #unknown: { readonly request: SessionRequestId; readonly footprint: Footprint }[] = [];
  #ended: PromiseWithResolvers<void> | null = null;

  /** Returns the highest sequence number that this write must acknowledge beyond its own `acknowledged`; 0 for none. */
  begin(request: SessionRequestId, footprint: Footprint | null): number {
    this.#open.add(request);
    if (this.#unknown.length === 0) return 0;
    // A session is replaced only after the store has dropped it.
    this.#unknown = this.#unknown.filter(
      ({ request: { session, sequence } }) => session === request.session && sequence > request.acknowledged,
    );
    const inWay = this.#unknown.filter((write) => footprint !== null && overlap(write.footprint, footprint));
    return Math.max(0, ...inWay.map((write) => write.request.sequence));
  }

  /** `unknown`: what the write touches, if it may still be applied. */
  end(request: SessionRequestId, unknown: Footprint | null): void {
    this.#open.delete(request);
    if (unknown !== null) this.#unknown.push({ request, footprint: unknown });
    this.#ended?.resolve();
    this.#ended = null;
  }

  /** An acknowledgement covers all lower numbers too, so their writes must end first. False if the deadline passes before. */
  async untilEnded(session: number, upTo: number, deadline: ClientCallDeadline): Promise<boolean> {
    while ([...this.#open].some((each) => each.session === session && each.sequence <= upTo)) {
      this.#ended ??= Promise.withResolvers();
      if ((await deadline.within(this.#ended.promise)) === TIMED_OUT) return false;
    }
    return true;
  }
}
