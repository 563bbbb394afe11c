/**
 * Keeps nodes from acknowledging writes, which their saved memory would lack. It adds two faults to
 * the active ones. A hung disk stops the writes of all callers, and lost replies cover those that
 * the disk has already begun. Lost replies alone would not do, since faults of clients spare the
 * console and the commands.
 *
 * The faults are not in the ledger, so a node that starts does not get them. They expire unless
 * this process renews them.
 */
import type { NodeId } from '../../../base/brand.ts';
import { pause, poll } from '../../../base/wait.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import { combineActiveFaultRules, EMPTY_LEDGER } from '../../../cluster/faults/ledger.ts';
import type { ActiveFaultRules } from '../../../protocol/fault/plan.ts';
import { readLedger } from '../folder/ledger-file.ts';
import { storeNodeAccess } from '../processes/node-access.ts';
import { findNodeProcess } from '../processes/processes.ts';
import { BUSY_TIMEOUT_MS, type RunningMember } from './stop-survey.ts';

/** If this process is killed, the nodes serve again after this time. */
const HOLD_MS = 20_000;
const RENEW_MS = 2_000;

function addHold(rules: ActiveFaultRules, node: NodeId): ActiveFaultRules {
  const until = Date.now() + HOLD_MS;
  return {
    ...rules,
    disks: [...rules.disks, { node, slowMs: [0, 0], hang: true, full: false, fail: null, until }],
    clients: [
      ...(rules.clients ?? []),
      {
        id: 'stop',
        client: null,
        nodes: [node],
        effect: 'lose-reply',
        share: 1,
        count: null,
        until,
      },
    ],
  };
}

export class WriteHold {
  readonly #client: ClusterClient;
  readonly #dir: string;
  readonly #released = new AbortController();
  #members: readonly RunningMember[] = [];
  #renewals: Promise<unknown> = Promise.resolve();

  constructor(client: ClusterClient, dir: string) {
    this.#client = client;
    this.#dir = dir;
  }

  /** Resolves with the nodes that could not be held. */
  async begin(members: readonly RunningMember[]): Promise<readonly NodeId[]> {
    this.#members = members;
    const unheld = await Promise.all(
      members.map(async (member) => ((await this.#insist(member, true)) ? [] : member.id)),
    );
    this.#renewals = Promise.all(members.map((member) => this.#renew(member)));
    return unheld.flat();
  }

  /** Leaves each node that still runs with the faults in the ledger. */
  async release(): Promise<void> {
    this.#released.abort();
    await this.#renewals;
    await Promise.all(this.#members.map((member) => this.#insist(member, false)));
  }

  async haveAllEnded(): Promise<boolean> {
    const ends = this.#members.map((member) => this.#hasEnded(member).catch(() => false));
    return (await Promise.all(ends)).every(Boolean);
  }

  async #hasEnded({ id, pid }: RunningMember): Promise<boolean> {
    const found = await findNodeProcess(this.#dir, id);
    return found.state === 'down' || found.pid !== pid;
  }

  async #renew(member: RunningMember): Promise<void> {
    const { signal } = this.#released;
    for (await pause(RENEW_MS, signal); !signal.aborted; await pause(RENEW_MS, signal)) {
      await this.#push(member, true);
    }
  }

  async #insist(member: RunningMember, holds: boolean): Promise<boolean> {
    return (await poll(() => this.#push(member, holds), { timeoutMs: BUSY_TIMEOUT_MS })) !== null;
  }

  /** Resolves with false if it should be tried again. A process that has ended needs no rules. */
  async #push(member: RunningMember, holds: boolean): Promise<boolean> {
    const { id } = member;
    try {
      if (await this.#hasEnded(member)) return true;

      const rules = combineActiveFaultRules(await readLedger(this.#dir).catch(() => EMPTY_LEDGER));
      await storeNodeAccess(this.#dir, this.#client).push?.(id, holds ? addHold(rules, id) : rules);
      return true;
    } catch {
      return false;
    }
  }
}
