/**
 * Faults that an admin injects over the network: validates them, applies them, and reports them to
 * watchers and the log.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { asMillis } from '../../../base/brand.ts';
import { systemErrorCodeOf } from '../../../base/cluster-error.ts';
import { RpcError } from '../../../base/errors.ts';
import { RPC_METHODS } from '../../../protocol/calls/methods.ts';
import {
  type ActiveFaultRules,
  CLIENT_PLAN_FILE,
  LOST_REPLIES_FOLDER,
  NO_ACTIVE_FAULT_RULES,
} from '../../../protocol/fault/plan.ts';
import type { NodeLogger } from '../log/node-log.ts';
import { systemClock } from '../process/real-clock.ts';
import type { NodePublisher } from '../report/publisher.ts';

/** Injects faults into this node. Both methods throw FORBIDDEN if fault injection is disabled. */
export interface NodeFaultController {
  set(plan: ActiveFaultRules): void;
  stall(ms: number): void;
}

import { blockEventLoop, type NodeFaultInjector } from './fault-injector.ts';

/**
 * Milliseconds between the request for a stall of the event loop and the stall, so that the
 * response is sent first.
 */
const STALL_AFTER_MS = 5;

export interface PublishedFaultsOptions {
  readonly enabled: boolean;
  readonly injector: NodeFaultInjector;
  readonly publisher: NodePublisher;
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
    const rules = {
      links: plan.links.length,
      disks: plan.disks.length,
      clocks: plan.clocks.length,
    };

    const clients = plan.clients?.length;
    const forClients = clients === undefined ? '' : `, ${clients} for clients`;
    publisher.fault(
      `rules in force: ${rules.links} for links, ${rules.disks} for disks, ${rules.clocks} for clocks${forClients}`,
    );

    log('info', 'faults', { ...rules, ...(clients !== undefined && { clients }) });
  }

  /**
   * Blocks the node's event loop for `ms` milliseconds, after the response to the request was sent.
   */
  stall(ms: number): void {
    this.#refuseUnlessEnabled();
    this.#options.publisher.fault(`the event loop is blocked for ${ms} ms`);
    systemClock.after(asMillis(STALL_AFTER_MS), () => blockEventLoop(systemClock, ms));
  }

  #refuseUnlessEnabled(): void {
    if (this.#options.enabled) return;
    throw new RpcError('FORBIDDEN', { detail: 'fault injection is not enabled on this node' });
  }

  /**
   * Applies the plan file, which has the faults that were set or healed while this node was down or
   * paused.
   */
  readPlan(file: string): void {
    const text = nullIfMissing(() => readFileSync(file, 'utf8'));
    // After a power failure the file may be empty or incomplete.
    const plan: unknown =
      text === null ? NO_ACTIVE_FAULT_RULES : nullIfMissing(() => JSON.parse(text));
    const clients: unknown = nullIfMissing(() =>
      JSON.parse(readFileSync(join(dirname(file), CLIENT_PLAN_FILE), 'utf8')),
    );

    this.#options.injector.clients.claim = (fault, number, write) =>
      claimFile(join(dirname(file), LOST_REPLIES_FOLDER, `${fault}.${number}`), write);
    const checked = RPC_METHODS['fault.set'].params.safeParse({
      plan: plan && clients ? { ...plan, clients } : plan,
    });

    if (!checked.success) {
      this.#options.log('warn', 'the plan file is damaged; no faults are injected', { file });
    } else if (!isDeepStrictEqual(checked.data.plan, this.#plan)) {
      this.set(checked.data.plan);
    }
  }
}

/**
 * The nodes that share a plan file share the count of a fault. If the file cannot be created, this
 * node counts by itself.
 */
function claimFile(path: string, text: string): boolean {
  nullIfMissing(() => mkdirSync(dirname(path), { mode: 0o700 }));
  try {
    writeFileSync(path, text, { flag: 'wx', mode: 0o600 });
    return true;
  } catch (error) {
    return systemErrorCodeOf(error) !== 'EEXIST';
  }
}

function nullIfMissing<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}
