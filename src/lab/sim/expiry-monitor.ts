/**
 * Checks the keys with a time to live in a simulated cluster against the rules of
 * docs/decisions/0030-expiry.md. It measures in virtual time, and allows for what fast clocks have
 * gained.
 */
import { assert } from '../../base/assert.ts';
import type { LogIndex, Millis, Term } from '../../base/brand.ts';
import type { KvCommand } from '../../store/kv/commands.ts';
import type { KvReader } from '../../store/kv/reader.ts';
import type { Replica } from '../../store/replica/replica.ts';
import type { StoreModel } from './clients/store-model.ts';
import type { SimClock } from './machine/clock.ts';
import type { SimNode } from './machine/node.ts';

interface SentWrite {
  readonly sentAt: number;
  readonly ttlMs: number;
}

/** The last reading that a member has applied, and when by its own clock. */
interface AppliedReading {
  readonly machine: KvReader;
  readonly readings: number;
  readonly clock: number;
  readonly at: Millis;
  /** The applied index while the reading's entry takes several turns; null once it is applied. */
  readonly unfinishedAfter: LogIndex | null;
}

/** Readings are whole milliseconds. */
const ROUNDING_MS = 1;

export class ExpiryMonitor {
  readonly #now: () => number;
  readonly #model: StoreModel;
  /** By value, which no two writes share. */
  readonly #sent = new Map<string, SentWrite>();
  readonly #clocks = new Set<SimClock>();
  readonly #applied = new WeakMap<Replica, AppliedReading>();
  /** The values of the keys that had a deadline after the last committed entry. */
  #living = new Map<string, string>();
  #term = { term: 0, inheritedClock: 0, clock: 0 };

  constructor(now: () => number, model: StoreModel) {
    this.#now = now;
    this.#model = model;
  }

  /** Called before a client sends a write of this value. */
  sending(value: string, ttlMs: number): void {
    this.#sent.set(value, { sentAt: this.#now(), ttlMs });
  }

  /** A leader's clock includes all the time that it has counted since it applied a reading. */
  observe({ clock, id }: SimNode, replica: Replica): void {
    if (this.#sent.size === 0) return;
    this.#clocks.add(clock);

    const { appliedIndex, machine, expiry } = replica;
    const { readings, clock: logged } = machine.deadlines;
    const known = this.#applied.get(replica);
    if (
      known?.machine !== machine ||
      known.readings !== readings ||
      known.unfinishedAfter !== null
    ) {
      const isUnfinished = machine.hasUnfinishedRevision || known?.unfinishedAfter === appliedIndex;
      const unfinishedAfter = isUnfinished ? appliedIndex : null;
      this.#applied.set(replica, {
        machine,
        readings,
        clock: logged,
        at: clock.now(),
        unfinishedAfter,
      });
    } else if (expiry.reading !== null) {
      const lostMs = known.clock + (clock.now() - known.at) - expiry.reading;
      assert(lostMs <= ROUNDING_MS, 'a new leader continues the time of expiring keys', () => ({
        id,
        lostMs,
      }));
    }
  }

  /** Called after the model has applied these commands. */
  committed(term: Term, commands: readonly KvCommand[]): void {
    if (this.#sent.size === 0) return;
    if (term !== this.#term.term) {
      this.#term = { ...this.#term, term, inheritedClock: this.#term.clock };
    }
    this.#term.clock = this.#model.clock;

    const before = this.#living;
    this.#living = new Map(this.#model.expiringKeys.map(({ key, value }) => [key, value]));
    for (const command of commands) {
      if ('reading' in command) this.#checkReading(command.reading);
      if (command.type !== 'expire') continue;
      for (const [key, value] of before) if (!this.#living.has(key)) this.#checkLifetime(value);
    }
  }

  #checkReading(reading: number): void {
    const { inheritedClock } = this.#term;
    assert(
      reading >= inheritedClock,
      "a leader's clock is not behind those of earlier ones",
      () => ({
        reading,
        inheritedClock,
      }),
    );
  }

  #checkLifetime(value: string): void {
    const sent = this.#sent.get(value);
    if (sent === undefined) return;

    const livedMs = this.#now() - sent.sentAt;
    const gainedMs = [...this.#clocks].reduce(
      (sum, each) => sum + each.gainedSince(sent.sentAt),
      0,
    );
    assert(livedMs + gainedMs >= sent.ttlMs, 'a key never expires early', () => ({
      value,
      ...sent,
      livedMs,
      gainedMs,
    }));
  }
}
