/**
 * All checks of a running cluster in one result: Raft's invariants, and the linearizability of this
 * program's calls.
 */
import type { LogIndex, NodeId } from '../../base/brand.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { LogEntryId } from '../../protocol/raft/log-entry.ts';
import type { RaftEvent } from '../../protocol/raft/status.ts';
import type { LogRow, MemberStatus } from '../../protocol/status/status.ts';
import type { DriverChecks, SafetyChecks } from '../safety-checks.ts';
import { CheckWorker } from './check-worker.ts';
import { LinearizabilityMonitor } from './linearizability-monitor.ts';
import { LiveInvariants } from './live-invariants.ts';
import { recordCalls } from './record-calls.ts';

export interface LiveClusterChecksOptions {
  readonly logRows: (node: NodeId, from: LogIndex, limit: number) => Promise<readonly LogRow[]>;
  /** Called once for each violated Raft invariant, and once for a linearizability violation. */
  readonly onBreach: (text: string) => void;
}

export class LiveChecks implements DriverChecks {
  readonly #invariants: LiveInvariants;
  readonly #checker = new CheckWorker();
  readonly #traffic: LinearizabilityMonitor;
  readonly #onBreach: (text: string) => void;
  readonly #listeners = new Set<() => void>();
  #reportedTraffic = false;

  constructor({ logRows, onBreach }: LiveClusterChecksOptions) {
    this.#onBreach = onBreach;
    this.#invariants = new LiveInvariants({
      logRows,
      onViolation: ({ id, detail }) => {
        onBreach(`${id} is broken: ${detail}`);
        this.#announce();
      },
    });

    this.#traffic = new LinearizabilityMonitor({
      judge: (operations) => this.#checker.checkWindows(operations).catch(() => null),
      onVerdict: () => this.#verdict(),
    });
  }

  /** Wraps a key-value client so that the results of its calls are checked for linearizability. */
  watched(kv: KvClient, hasLog = true): KvClient {
    return recordCalls(kv, this.#traffic, hasLog ? (at) => this.acknowledged(at) : undefined);
  }

  acknowledged(at: LogEntryId): void {
    this.#invariants.acknowledged(at);
  }

  status(): SafetyChecks {
    const { promises, coverage } = {
      promises: this.#invariants.results(),
      coverage: this.#invariants.coverage(),
    };
    return { promises, coverage, traffic: this.#traffic.status() };
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  observe(status: MemberStatus): void {
    this.#invariants.status(status);
  }

  event(node: NodeId, event: RaftEvent): void {
    this.#invariants.event(node, event);
  }

  lost(node: NodeId): void {
    this.#invariants.lost(node);
  }

  stop(): void {
    this.#invariants.stop();
    this.#traffic.stop();
    void this.#checker.close();
    this.#listeners.clear();
  }

  #verdict(): void {
    const { verdict, detail } = this.#traffic.status();
    if (verdict === 'not-linearizable' && !this.#reportedTraffic) {
      this.#reportedTraffic = true;
      this.#onBreach(`the operations of this console are not linearizable: ${detail}`);
    }
    this.#announce();
  }

  #announce(): void {
    for (const listener of [...this.#listeners]) listener();
  }
}
