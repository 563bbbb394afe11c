/** Decides what becomes of each message between two nodes while faults are injected. */
import type { NodeId } from '../../base/brand.ts';
import type { Clock } from '../../base/clock.ts';
import type { RandomSource } from '../../base/random.ts';
import type { MessageKind } from '../status/trace.ts';
import { type ActiveFaultRules, cutsLink, type LinkFault } from './plan.ts';

/**
 * What link faults do to one message: drop it, or deliver copies, each after its delay in
 * milliseconds. 0 delivers at once.
 */
export type MessageDeliveryDecision = 'drop' | { readonly delaysMs: readonly number[] };

type LinkPlan = Pick<ActiveFaultRules, 'links'>;

export const DELIVER_IMMEDIATELY: MessageDeliveryDecision = { delaysMs: [0] };

export class LinkFilter {
  readonly #self: NodeId;
  readonly #clock: Pick<Clock, 'wallTime'>;
  readonly #random: RandomSource;
  #plan: LinkPlan = { links: [] };

  constructor(self: NodeId, clock: Pick<Clock, 'wallTime'>, random: RandomSource) {
    this.#self = self;
    this.#clock = clock;
    this.#random = random;
  }

  /** Replaces all link fault rules. Messages that are already being delayed are not affected. */
  setPlan(plan: LinkPlan): void {
    this.#plan = plan;
  }

  /** The link fault rules as they were set, expired ones included. */
  plan(): LinkPlan {
    return this.#plan;
  }

  active(): readonly LinkFault[] {
    return this.#plan.links.filter((rule) => this.#isActive(rule));
  }

  /**
   * Decides what link faults do to the next message on a link. A node asks for the messages that it
   * sends, and for the replies to calls that it has forwarded, which the leader cannot tell from a
   * client's. Forwarded calls and replies have no `kind`.
   */
  fate(from: NodeId, to: NodeId, kind?: MessageKind): MessageDeliveryDecision {
    const { links } = this.#plan;
    if (links.length === 0) return DELIVER_IMMEDIATELY;
    const rules = links.filter(
      (rule) => this.#appliesTo(rule, from, to) && (rule.only === undefined || rule.only === kind),
    );
    if (rules.length === 0) return DELIVER_IMMEDIATELY;
    if (rules.some(({ drop }) => this.#happens(drop))) return 'drop';
    const copies = 1 + rules.filter(({ duplicate }) => this.#happens(duplicate)).length;
    return { delaysMs: Array.from({ length: copies }, () => this.#delay(rules)) };
  }

  isCut(to: NodeId): boolean {
    return this.#plan.links.some((rule) => cutsLink(rule) && this.#appliesTo(rule, this.#self, to));
  }

  #appliesTo(rule: LinkFault, from: NodeId, to: NodeId): boolean {
    return (
      (rule.from === '*' || rule.from === from) &&
      (rule.to === '*' || rule.to === to) &&
      this.#isActive(rule)
    );
  }

  #isActive({ until }: LinkFault): boolean {
    return until === null || this.#clock.wallTime() < until;
  }

  #happens(probability: number): boolean {
    return probability > 0 && this.#random.next() < probability;
  }

  #delay(rules: readonly LinkFault[]): number {
    return rules.reduce((sum, { delayMs: [min, max] }) => {
      return sum + (max > min ? min + this.#random.next() * (max - min) : min);
    }, 0);
  }
}
