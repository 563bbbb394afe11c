/** Faults that an admin injects over the network: validates them, applies them, and reports them to watchers and the log. */
import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { asMillis } from '../../../base/brand.ts';
import { RpcError } from '../../../base/errors.ts';
import { type ActiveFaultRules, NO_ACTIVE_FAULT_RULES } from '../../fault/plan.ts';
import { RPC_METHODS } from '../../wire/methods.ts';
import type { NodeLogger } from '../node-log.ts';
import type { NodeEventPublisher } from '../publisher.ts';
import { systemClock } from '../real-clock.ts';
import type { NodeFaultController } from '../service.ts';
import { blockEventLoop, type NodeFaultInjector } from './node-faults.ts';

/** Milliseconds between the request for a stall of the event loop and the stall, so that the response is sent first. */
const STALL_AFTER_MS = 5;

export interface PublishedFaultsOptions {
  readonly enabled: boolean;
  readonly injector: NodeFaultInjector;
  readonly publisher: NodeEventPublisher;
  readonly log: NodeLogger;
}

export class PublishedFaults implements NodeFaultController {
  readonly #options: PublishedFaultsOptions;
  #plan = NO_ACTIVE_FAULT_RULES;

  constructor(options: PublishedFaultsOptions) {
    this.#options = options;
  }

  set(plan: ActiveFaultRules): void {
    this.#refuseUnlessEnabled();
    const { injector, log, publisher } = this.#options;
    injector.set(plan);
    this.#plan = plan;
    const rules = { links: plan.links.length, disks: plan.disks.length, clocks: plan.clocks.length };
    publisher.fault(`rules in force: ${rules.links} for links, ${rules.disks} for disks, ${rules.clocks} for clocks`);
    log('info', 'faults', rules);
  }

  /** Blocks the node's event loop for `ms` milliseconds, after the response to the request was sent. */
  stall(ms: number): void {
    this.#refuseUnlessEnabled();
    this.#options.publisher.fault(`the event loop is blocked for ${ms} ms`);
    systemClock.after(asMillis(STALL_AFTER_MS), () => blockEventLoop(systemClock, ms));
  }

  #refuseUnlessEnabled(): void {
    if (this.#options.enabled) return;
    throw new RpcError('FORBIDDEN', { detail: 'fault injection is not enabled on this node' });
  }

  /** Applies the plan file, which has the faults that were set or healed while this node was down or paused. */
  readPlan(file: string): void {
    const text = nullIfMissing(() => readFileSync(file, 'utf8'));
    // After a power failure the file may be empty or incomplete.
    const plan: unknown = text === null ? NO_ACTIVE_FAULT_RULES : nullIfMissing(() => JSON.parse(text));
    const checked = RPC_METHODS['fault.set'].params.safeParse({ plan });
    if (!checked.success) this.#options.log('warn', 'the plan file is damaged; no faults are injected', { file });
    else if (!isDeepStrictEqual(checked.data.plan, this.#plan)) this.set(checked.data.plan);
  }
}

function nullIfMissing<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}
