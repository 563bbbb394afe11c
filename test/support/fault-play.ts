/** Plays faults on simulated nodes, and collects what the console says falsely about them. */

import { expect } from 'vitest';
import type { NodeId } from '../../src/base/brand.ts';
import { classifyStatusChange } from '../../src/console/frame/status-change.ts';
import { buildFaultMenu, type FaultMenuItem } from '../../src/console/panes/fault-menu/items.ts';
import { checkCauses, checkOrder, checkOutageLengths, checkRunningNodes } from './figure-rules.ts';
import { findFalseEvents } from './frame-rules.ts';
import { FRAME_MS, LocalConsole } from './local-console.ts';
import { RUNS_FULL_SEARCHES } from './search-size.ts';
import { checkAdvice, checkOverview, checkSettledViews } from './view-rules.ts';

/**
 * An election is over after the first time. A start, a stall and the findings about a disk take the
 * second.
 */
const SETTLE_MS = { long: { usual: 4_400, slow: 5_400 }, short: { usual: 1_200, slow: 4_000 } };
export const TIMEOUT_MS = 120_000;

export class Play {
  readonly cluster: LocalConsole;
  readonly claims = new Set<string>();
  /** False once the trouble comes from outside, so that healing is not the only remedy. */
  isAllInjected = true;
  readonly #length: keyof typeof SETTLE_MS;

  constructor(cluster: LocalConsole, isLong: boolean) {
    this.#length = isLong ? 'long' : 'short';
    this.cluster = cluster;
    let before = cluster.session.state.status;
    cluster.onFrame = () => {
      const { status } = cluster.session.state;
      this.note(this.isAllInjected ? checkAdvice(cluster) : checkRunningNodes(cluster));
      if (RUNS_FULL_SEARCHES || classifyStatusChange(before, status) === 'state') {
        this.note(checkOverview(cluster, this.isAllInjected));
      }
      before = status;
    };
  }

  note(claims: Iterable<string>): void {
    for (const claim of claims) this.claims.add(claim);
  }

  find(role: string): NodeId {
    return (
      this.cluster.status.nodes.find(({ status }) => status?.role === role)?.id ??
      expect.fail(`There is no ${role}.`)
    );
  }

  /** The hidden items change the members, and are not faults. */
  menu(node: NodeId): readonly FaultMenuItem[] {
    return buildFaultMenu(this.cluster.session.state, [node]).filter(({ isHidden }) => !isHidden);
  }

  async run(line: string): Promise<void> {
    const { cluster } = this;
    await cluster.type(line);
    const isSlow = cluster.starts.size > 0 || /^stall|--(slow|hang|full)/.test(line);
    await cluster.pass(SETTLE_MS[this.#length][isSlow ? 'slow' : 'usual']);
    this.note([...checkOverview(cluster), ...checkSettledViews(cluster)]);
    this.note([...checkOutageLengths(cluster), ...checkCauses(cluster)]);
  }

  /** Lets time pass after a change that is in no ledger. */
  async settle(ms: number, frameMs = FRAME_MS): Promise<void> {
    const { cluster } = this;
    this.isAllInjected = false;
    await cluster.pass(ms, frameMs);
    this.note([...checkOutageLengths(cluster), ...checkCauses(cluster)]);
  }

  async finish(): Promise<void> {
    this.note([...checkOutageLengths(this.cluster), ...checkOrder(this.cluster)]);
    if (this.#length === 'long') await this.cluster.pass(55_000, 5_000);
    this.note(findFalseEvents(this.cluster.events));
    if (this.claims.size > 0) expect.fail([...this.claims].join('; '));
  }
}

export const openPlay = async (seed: number, isLong: boolean): Promise<Play> =>
  new Play(await LocalConsole.open(seed), isLong);
