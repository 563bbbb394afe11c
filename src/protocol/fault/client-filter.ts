/**
 * Decides what becomes of each message between a node and its clients while faults are injected.
 */
import { createSeededRandom, type RandomSource } from '../../base/random.ts';
import { type ClientWrite, describeWrite } from './client-write.ts';
import type { ClientDirection, ClientFault } from './plan.ts';

/**
 * Gives `write` a number among a fault's writes. Returns false if another node, or an earlier
 * process of this one, has taken it.
 */
export type ClaimWrite = (fault: string, number: number, write: string) => boolean;

type LoseReplyRule = Extract<ClientFault, { effect: 'lose-reply' }>;

export class ClientFilter {
  /** Whether any rule is in force. Nothing else is consulted while it is false. */
  isActive = false;
  /** Called after the rules have changed. */
  onChange: () => void = () => {};
  claim: ClaimWrite = () => true;
  readonly #random: RandomSource;
  #rules: readonly ClientFault[] = [];
  /** The highest number of each counted fault that is known to be taken. */
  #taken = new Map<string, number>();
  /** The draws of the faults that have a seed. They continue when the plan is sent again. */
  #seeded = new Map<string, RandomSource>();

  constructor(random: RandomSource) {
    this.#random = random;
  }

  /** `rules` are those of this node that have not expired. */
  set(rules: readonly ClientFault[]): void {
    this.#rules = rules;
    this.#taken = new Map(rules.map(({ id }) => [id, this.#taken.get(id) ?? 0]));
    this.#seeded = new Map(
      rules.flatMap((rule) =>
        !('seed' in rule) || rule.seed === undefined
          ? []
          : [[rule.id, this.#seeded.get(rule.id) ?? createSeededRandom(rule.seed)]],
      ),
    );
    this.isActive = rules.length > 0;
    this.onChange();
  }

  has(
    client: string,
    effect: ClientFault['effect'],
    direction?: ClientDirection,
    connection?: number,
  ): boolean {
    return this.#rules.some(
      (rule) =>
        appliesTo(rule, client, connection) &&
        rule.effect === effect &&
        (rule.effect === 'lose-reply'
          ? this.#hasBegun(rule)
          : rule.effect === 'hold' || rule.direction === direction),
    );
  }

  /** Unlike `has`, this includes a rule that still counts the writes before its `nth`. */
  mayLoseReplies(client: string): boolean {
    return this.#rules.some(
      (rule) => (rule.effect === 'lose-reply' || rule.effect === 'hold') && appliesTo(rule, client),
    );
  }

  /**
   * A rule that still waits for its `nth` write has lost no reply, so no caller waits for its end.
   */
  #hasBegun({ id, nth = 0 }: LoseReplyRule): boolean {
    return (this.#taken.get(id) ?? 0) >= nth;
  }

  /** Draws the delay of one message. The delays of several rules add up. */
  delayMs(client: string, direction: ClientDirection, connection?: number): number {
    return this.#rules.reduce((sum, rule) => {
      if (
        rule.effect !== 'delay' ||
        rule.direction !== direction ||
        !appliesTo(rule, client, connection)
      ) {
        return sum;
      }
      const [least, most] = rule.delayMs;
      return sum + least + this.#draw(rule) * (most - least);
    }, 0);
  }

  /** Decides whether the reply to a committed write is lost, and counts it if so. */
  losesReply(client: string, write: ClientWrite): boolean {
    let isLost = false;
    for (const rule of this.#rules) {
      if (rule.effect !== 'lose-reply' || !appliesTo(rule, client) || !selects(rule, write)) {
        continue;
      }
      // A write that is already lost still counts for `nth`, so that one fault does not shift the
      // target of another.
      if (isLost && rule.nth === undefined) continue;
      if (this.#draw(rule) < rule.share && this.#isDue(rule, client, write)) isLost = true;
    }
    return isLost;
  }

  #draw({ id }: ClientFault): number {
    return (this.#seeded.get(id) ?? this.#random).next();
  }

  #isDue({ id, count, nth = 1 }: LoseReplyRule, client: string, write: ClientWrite): boolean {
    if (count === null) return true;
    for (let number = (this.#taken.get(id) ?? 0) + 1; number < nth + count; number += 1) {
      this.#taken.set(id, number);
      if (this.claim(id, number, describeWrite(client, write))) return number >= nth;
    }
    return false;
  }
}

function appliesTo(rule: ClientFault, client: string, connection?: number): boolean {
  if ('connection' in rule && rule.connection !== undefined && rule.connection !== connection) {
    return false;
  }
  return rule.client === null || rule.client === client;
}

function selects({ method, prefix }: LoseReplyRule, write: ClientWrite): boolean {
  if (method !== undefined && method !== write.method) return false;
  return prefix === undefined || write.keys.some((key) => key.startsWith(prefix));
}
