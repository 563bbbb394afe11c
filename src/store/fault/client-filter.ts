/** Decides what becomes of each message between a node and its clients while faults are injected. */
import type { RandomSource } from '../../base/random.ts';
import type { ClientDirection, ClientFault } from './plan.ts';

/** Takes the `number`th lost reply of a fault. Returns false if another node, or an earlier process of this one, has taken it. */
export type ClaimLostReply = (fault: string, number: number) => boolean;

export class ClientFaultApplier {
  /** Whether any rule is in force. Nothing else is consulted while it is false. */
  isActive = false;
  /** Called after the rules have changed. */
  onChange: () => void = () => {};
  claim: ClaimLostReply = () => true;
  readonly #random: RandomSource;
  #rules: readonly ClientFault[] = [];
  /** The lost replies of each counted fault that are known to be taken. */
  #taken = new Map<string, number>();

  constructor(random: RandomSource) {
    this.#random = random;
  }

  /** `rules` are those of this node that have not expired. */
  set(rules: readonly ClientFault[]): void {
    this.#rules = rules;
    this.#taken = new Map(rules.map(({ id }) => [id, this.#taken.get(id) ?? 0]));
    this.isActive = rules.length > 0;
    this.onChange();
  }

  has(client: string, effect: ClientFault['effect'], direction?: ClientDirection): boolean {
    return this.#rules.some(
      (rule) =>
        appliesTo(rule, client) && rule.effect === effect && (rule.effect === 'lose-reply' || rule.direction === direction),
    );
  }

  /** Draws the delay of one message. The delays of several rules add up. */
  delayMs(client: string, direction: ClientDirection): number {
    return this.#rules.reduce((sum, rule) => {
      if (rule.effect !== 'delay' || rule.direction !== direction || !appliesTo(rule, client)) return sum;
      const [least, most] = rule.delayMs;
      return sum + least + this.#random.next() * (most - least);
    }, 0);
  }

  /** Decides whether the reply to a committed write is lost, and counts it if so. */
  losesReply(client: string): boolean {
    return this.#rules.some(
      (rule) =>
        rule.effect === 'lose-reply' &&
        appliesTo(rule, client) &&
        this.#random.next() < rule.share &&
        (rule.count === null || this.#take(rule.id, rule.count)),
    );
  }

  #take(fault: string, count: number): boolean {
    for (let number = (this.#taken.get(fault) ?? 0) + 1; number <= count; number += 1) {
      this.#taken.set(fault, number);
      if (this.claim(fault, number)) return true;
    }
    return false;
  }
}

const appliesTo = (rule: ClientFault, client: string): boolean => rule.client === null || rule.client === client;
