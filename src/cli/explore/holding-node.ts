import type { NodeId } from '../../base/brand.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type { HeldCall, HoldVerdict } from '../../protocol/calls/hold-methods.ts';
import type { ClientFaultEffect } from '../../protocol/fault/plan.ts';

/** A busy machine must not end the search. */
const DEADLINE_MS = 30_000;

/**
 * One node under the client fault `hold`. Call `start`, then `serve`, and at last `stop`, which
 * ends all its client faults.
 */
export class HoldingNode {
  readonly id: NodeId;
  readonly #admin: ClusterClient;
  readonly #effects = new Set<ClientFaultEffect>([{ effect: 'hold' }]);
  readonly #route: { readonly node: NodeId; readonly deadlineMs: number };
  #isStopped = false;

  constructor(admin: ClusterClient, id: NodeId) {
    this.#admin = admin;
    this.id = id;
    this.#route = { node: id, deadlineMs: DEADLINE_MS };
  }

  start(): Promise<void> {
    return this.#sendRules();
  }

  async serve(onHeld: (call: HeldCall) => void): Promise<void> {
    for (let after = 0; !this.#isStopped;) {
      const { calls } = await this.#admin.call('fault.held', { after }, this.#route);
      for (const call of calls) onHeld(call);
      after = calls.at(-1)?.id ?? after;
    }
  }

  async release({ id }: HeldCall, verdict: HoldVerdict): Promise<void> {
    await this.#admin.call('fault.release', { id, verdict }, this.#route);
  }

  async applyUntil(effect: ClientFaultEffect, end: Promise<unknown>): Promise<void> {
    this.#effects.add(effect);
    await this.#sendRules();
    await end;
    this.#effects.delete(effect);
    await this.#sendRules();
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#sendRules();
  }

  async #sendRules(): Promise<void> {
    const scope = { id: 'explore', client: null, nodes: [this.id], until: null };
    const clients = this.#isStopped
      ? []
      : [...this.#effects].map((effect) => ({ ...scope, ...effect }));
    await this.#admin.admin(
      this.id,
      'fault.set',
      { plan: { clients } },
      { deadlineMs: DEADLINE_MS },
    );
  }
}
