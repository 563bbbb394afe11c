/**
 * The clients of a node by name, on both ports. The connections of one name share a row, so a call
 * costs one increment.
 */
import type { CancelTimer, Clock } from '../../../base/clock.ts';
import type { ClientSummary } from '../../../protocol/calls/answers.ts';
import {
  type ClientCounters,
  ClientLink,
  type ClientLinkOptions,
  type LinkHost,
} from '../../../protocol/connection/client-link.ts';
import { HeldCalls } from '../../../protocol/connection/held-calls.ts';
import type { ClientFilter } from '../../../protocol/fault/client-filter.ts';

/**
 * When the table is full, a client without connections makes room. If there is none, new names
 * share one row.
 */
export const MAX_CLIENT_ROWS = 256;
const SAMPLE_MS = 1_000;
const RATE_SAMPLES = 5;
/** A client stays in the table for this long after its last connection, and while it has leases. */
const LINGER_MS = 300_000;
/** More than a usage report counts. */
const NAMED_REVISIONS = 1_024;
const MIN_LEASES_BEFORE_PURGE = 1_024;

export type ClientPort = 'json-rpc' | 'etcd';

interface Row extends ClientCounters {
  readonly name: string | null;
  readonly ports: Set<ClientPort>;
  connections: number;
  leftAt: number;
  /** `calls` at the latest samples, oldest first. */
  readonly samples: { readonly at: number; readonly calls: number }[];
}

export interface JoiningClient extends Omit<ClientLinkOptions, 'counters' | 'id'> {
  readonly port: ClientPort;
  readonly whenClosed: (run: () => void) => void;
}

export class ClientTable implements LinkHost {
  readonly clock: Clock;
  readonly faults: ClientFilter;
  readonly disturbed = new Set<ClientLink>();
  readonly heldCalls: HeldCalls;
  heldBytes = 0;
  #lastLinkId = 0;
  readonly #hasLease: (lease: string) => boolean;
  readonly #rows = new Map<string | null, Row>();
  /** The client that was last seen with each lease, by the lease's id in etcd's API. */
  readonly #leases = new Map<string, ClientCounters>();
  #purgeAt = MIN_LEASES_BEFORE_PURGE;
  /** A ring with the writers of the newest revisions. */
  readonly #written = {
    revisions: new Float64Array(NAMED_REVISIONS),
    names: new Array<string>(NAMED_REVISIONS).fill(''),
  };
  #cancelSamples: CancelTimer | undefined;

  constructor(faults: ClientFilter, hasLease: (lease: string) => boolean, clock: Clock) {
    this.clock = clock;
    this.faults = faults;
    this.#hasLease = hasLease;
    this.heldCalls = new HeldCalls(clock, ({ client }) => faults.has(client, 'hold'));
    faults.onChange = () => {
      this.heldCalls.review();
      for (const link of [...this.disturbed]) link.review();
    };
  }

  join({ port, whenClosed, ...client }: JoiningClient): ClientLink {
    const row = this.#rowOf(client.name);
    row.ports.add(port);
    row.connections += 1;
    this.#lastLinkId += 1;
    const link = new ClientLink(this, { ...client, id: this.#lastLinkId, counters: row });
    whenClosed(() => {
      link.close();
      row.connections -= 1;
      row.leftAt = this.clock.now();
    });

    this.#cancelSamples ??= this.clock.every(SAMPLE_MS, () => this.#sample());
    return link;
  }

  /** `watches` has the number of watches for the counters of each link. */
  list(watches: ReadonlyMap<ClientCounters, number>): ClientSummary[] {
    const now = this.clock.now();
    const leases = new Map<ClientCounters, number>();
    for (const [lease, row] of this.#leases) {
      if (this.#hasLease(lease)) leases.set(row, (leases.get(row) ?? 0) + 1);
    }

    return [...this.#rows.values()]
      .filter((row) => row.connections > 0 || now - row.leftAt < LINGER_MS || leases.has(row))
      .map((row) => {
        const { name, connections, calls, errors } = row;
        const [since = { at: now, calls }] = row.samples;
        const callsPerSecond =
          Math.round((10_000 * (calls - since.calls)) / Math.max(SAMPLE_MS, now - since.at)) / 10;
        const held = { watches: watches.get(row) ?? 0, leases: leases.get(row) ?? 0 };
        return { name, ports: [...row.ports], connections, calls, callsPerSecond, errors, ...held };
      });
  }

  noteLease(lease: string, counters: ClientCounters): void {
    if (this.#leases.size >= this.#purgeAt) {
      for (const known of this.#leases.keys()) {
        if (!this.#hasLease(known)) this.#leases.delete(known);
      }
      this.#purgeAt = 2 * this.#leases.size + MIN_LEASES_BEFORE_PURGE;
    }
    this.#leases.set(lease, counters);
  }

  noteWrite(revision: number, name: string): void {
    this.#written.revisions[revision % NAMED_REVISIONS] = revision;
    this.#written.names[revision % NAMED_REVISIONS] = name;
  }

  /**
   * The client that wrote a recent revision through this node's port for etcd's API; null for any
   * other revision.
   */
  readonly writerOf = (revision: number): string | null => {
    const at = revision % NAMED_REVISIONS;
    return this.#written.revisions[at] === revision ? (this.#written.names[at] ?? null) : null;
  };

  stop(): void {
    this.#cancelSamples?.();
  }

  #rowOf(wanted: string): Row {
    const name = this.#rows.has(wanted) || this.#makeRoom() ? wanted : null;
    const samples = [{ at: this.clock.now(), calls: 0 }];
    const row = this.#rows.get(name) ?? {
      name,
      ports: new Set(),
      connections: 0,
      calls: 0,
      errors: 0,
      leftAt: 0,
      samples,
    };

    this.#rows.set(name, row);
    return row;
  }

  #makeRoom(): boolean {
    if (this.#rows.size < MAX_CLIENT_ROWS) return true;
    for (const { name, connections } of this.#rows.values()) {
      if (name !== null && connections === 0) return this.#rows.delete(name);
    }
    return false;
  }

  #sample(): void {
    const at = this.clock.now();
    for (const { calls, samples } of this.#rows.values()) {
      if (samples.push({ at, calls }) > RATE_SAMPLES) samples.shift();
    }
  }
}
