/**
 * The home of a node's address is its own entry in its node.json. The log holds a copy for clients
 * and other nodes, which the leader corrects when a connection proves it wrong
 * (docs/decisions/0015-identity.md).
 */
import { asMillis, type NodeId } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import { sameUrl } from '../../../base/same-url.ts';
import type { CancelFunction, ReplicaClock } from '../../replica/ports.ts';
import type { Replica } from '../../replica/replica.ts';

const RETRY_MS = asMillis(250);

export class AddressKeeper {
  readonly #replica: Pick<Replica, 'members'>;
  readonly #clock: ReplicaClock;
  /**
   * Members that were found at `url` while the log said `recorded`. Followers keep them too, since
   * they may come to lead.
   */
  readonly #moved = new Map<NodeId, { readonly url: string; readonly recorded: string }>();
  #cancel: CancelFunction | null = null;

  constructor(replica: Pick<Replica, 'members'>, clock: ReplicaClock) {
    this.#replica = replica;
    this.#clock = clock;
  }

  located(id: NodeId, url: string): void {
    const recorded = this.#replica.members.recordedUrl(id);
    if (recorded === undefined || sameUrl(recorded, url)) this.#moved.delete(id);
    else this.#moved.set(id, { url, recorded });
    this.#schedule();
  }

  stop(): void {
    this.#moved.clear();
    this.#cancel?.();
  }

  #schedule(): void {
    if (this.#moved.size > 0) this.#cancel ??= this.#clock.after(RETRY_MS, () => this.#correct());
  }

  #correct(): void {
    const { members } = this.#replica;
    // A later entry overrules the observation.
    for (const [id, { recorded }] of this.#moved) {
      if (members.recordedUrl(id) !== recorded) this.#moved.delete(id);
    }

    const done = (): void => {
      this.#cancel = null;
      this.#schedule();
    };

    const [next] = this.#moved;
    if (next === undefined) {
      done();
    } else {
      const [id, { url }] = next;
      const deadline = asMillis(this.#clock.now() + LIMITS.requestDeadlineMs);
      members.change({
        change: { type: 'update', id, url, hasMoved: true },
        isForced: false,
        deadline,
        done,
      });
    }
  }
}
