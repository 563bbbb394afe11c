/**
 * A debugging session as a cluster. Actions become moves; reads go straight to a node's state and
 * leave the run untouched.
 */
import { asWallClockTime, type LogIndex, type NodeId } from '../../base/brand.ts';
import { ClusterError } from '../../base/cluster-error.ts';
import { KvClient } from '../../client/kv-client.ts';
import {
  type ActionGroup,
  type ClusterAction,
  type ClusterActionResult,
  isMembershipChangeAction,
} from '../../cluster/actions.ts';
import type {
  ClusterDriver,
  ClusterEvent,
  ClusterStatus,
  KeyStorageUsageByPrefix,
  MessageFeed,
} from '../../cluster/driver.ts';
import type { SafetyChecks } from '../../cluster/safety-checks.ts';
import {
  CLUSTER_INVARIANTS,
  ClusterInvariantViolation,
} from '../../protocol/raft/invariant-list.ts';
import type { LogRow, MemberStatus } from '../../protocol/status/status.ts';
import { MEAN_ROUND_TRIP_MS, type VirtualEnvironment } from '../scenario/virtual-environment.ts';
import { formatAction } from './moves.ts';
import type { DebugSession } from './session.ts';

const NO_TRAFFIC = {
  checked: 0,
  waiting: 0,
  leftOut: 0,
  unknown: 0,
  lastAt: null,
  detail: null,
  culprit: null,
} as const;

export class DebugDriver implements ClusterDriver {
  readonly debugger: DebugSession;
  readonly actionGroups: readonly ActionGroup[];
  readonly checks = { status: (): SafetyChecks => this.#checkResults() };
  readonly kv = new KvClient({
    call: (method, params, options) =>
      this.#env.peek(options.node ?? null)(method, params, options),
    watch: () => {
      throw new ClusterError('In virtual time, only the command watch can watch.');
    },
    hasTransactions: true,
  });

  constructor(session: DebugSession) {
    this.debugger = session;
    this.actionGroups = this.#env.driver.actionGroups;
  }

  get #env(): VirtualEnvironment {
    return this.debugger.timeline.run.env;
  }

  readonly status = (): ClusterStatus => {
    const status = this.#env.driver.status();
    const linksOf = (id: NodeId): MemberStatus['links'] =>
      status.nodes
        .filter((peer) => peer.id !== id)
        .map(({ id: peer, state }) => ({
          peer,
          connected: state !== 'down',
          rttMs: MEAN_ROUND_TRIP_MS,
          queuedBytes: 0,
        }));

    // Simulated nodes do not ping each other, so their links are filled in from the network's
    // settings.
    const nodes = status.nodes.map((node) => {
      const known = node.status ?? this.#env.driver.storedStatus(node.id);
      return { ...node, status: known && { ...known, links: linksOf(node.id) } };
    });

    return { ...status, nodes };
  };

  readonly followMessages = (onChange: () => void): MessageFeed => ({
    read: () => this.debugger.timeline.run.log.trace,
    setDetailed: () => {},
    stop: this.debugger.onChange(onChange),
  });

  /** Only past events: `followMessages` reports every change, and a step back takes events away. */
  readonly onEvent = (listener: (event: ClusterEvent) => void): (() => void) => {
    for (const event of this.debugger.timeline.run.events) listener(event);
    return () => {};
  };

  /** The simulator's monitor checks after every turn of every node. */
  #checkResults(): SafetyChecks {
    const { violation, env } = this.debugger.timeline.run;
    const promises = CLUSTER_INVARIANTS.map((invariant) => {
      const checked = env.invariants.checked(invariant.id);
      const detail =
        violation instanceof ClusterInvariantViolation && violation.promise === invariant.id
          ? violation.message
          : null;

      const unbroken = checked > 0 ? 'holds' : 'not-yet';
      const state = detail === null ? unbroken : 'broken';
      return {
        ...invariant,
        state,
        checked,
        lastAt: checked > 0 ? asWallClockTime(env.now) : null,
        detail,
      } as const;
    });

    const coverage = { from: 1, to: env.invariants.commitIndex, behind: 0, skipped: 0 };
    return { promises, coverage, traffic: { verdict: 'none', ...NO_TRAFFIC } };
  }

  readonly logRows = async (
    node: NodeId,
    from: LogIndex,
    limit: number,
  ): Promise<readonly LogRow[]> => {
    const { driver } = this.#env;
    return driver
      .readLog(node, from, limit)
      .map((row) => ({ ...row, time: asWallClockTime(Math.floor(driver.appendedAt(row))) }));
  };

  readonly usage = async (prefix: string): Promise<KeyStorageUsageByPrefix> =>
    this.#env.driver.usageThrough(this.kv, prefix);

  readonly act = async (action: ClusterAction): Promise<ClusterActionResult> => {
    const line = formatAction(action);
    const result = await (isMembershipChangeAction(action)
      ? this.debugger.send(line, new AbortController().signal, () => {})
      : this.debugger.act(line));

    const json = result?.json;
    if (typeof json !== 'object' || json === null || !('done' in json)) {
      throw new ClusterError(result?.lines.join(' ') ?? line);
    }

    return {
      text: String(json.done),
      fault: 'fault' in json && typeof json.fault === 'number' ? json.fault : null,
    };
  };

  readonly refresh = async (): Promise<void> => {};

  readonly close = (): Promise<void> => this.debugger.close();
}
