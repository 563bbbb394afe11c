import type { IncomingHttpHeaders } from 'node:http';
import type { Clock } from '../../../base/clock.ts';
import { nodeIdSchema } from '../../../base/field-schemas.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { MemberAddress } from '../../../protocol/calls/answers.ts';
import { DISK_HEADERS, decodeDiskClaim } from '../../net/peers/disk-messages.ts';

/** A halted node dials its former peers about once a second. */
const REMEMBERED_MS = 10_000;
const NODE_URL = /^wss?:\/\/[!-~]{1,255}$/;

/**
 * The halted nodes of another cluster that have this deployment's credentials, and dial this node.
 * No member list has them.
 */
export class OldMachines {
  readonly #clock: Pick<Clock, 'now'>;
  #seen: readonly (MemberAddress & { readonly at: number })[] = [];

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  noteRefused(headers: IncomingHttpHeaders): void {
    const id = nodeIdSchema.safeParse(headers[DISK_HEADERS.haltedNode]).data;
    const url = decodeDiskClaim(headers[DISK_HEADERS.claim])?.url ?? '';
    if (id === undefined || !NODE_URL.test(url) || !URL.canParse(url)) return;
    const others = this.#seen.filter((each) => each.id !== id);
    this.#seen = [...others, { id, url, at: this.#clock.now() }].slice(-LIMITS.maxNodes);
  }

  list(): readonly MemberAddress[] {
    return this.#seen
      .filter(({ at }) => this.#clock.now() - at < REMEMBERED_MS)
      .map(({ id, url }) => ({ id, url }));
  }
}
