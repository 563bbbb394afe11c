import { expect } from 'vitest';
import type { Millis, NodeId } from '../../src/base/brand.ts';
import { createSeededRandom } from '../../src/base/random.ts';
import { createNodeIsolationFaults } from '../../src/cluster/faults/presets.ts';
import type { SimCluster, SimClusterOptions } from '../../src/lab/sim/machine/cluster.ts';
import { type SimNode, simDeadlineFromNow } from '../../src/lab/sim/machine/node.ts';
import type { LinkFault } from '../../src/protocol/fault/plan.ts';
import { NEWEST_LEVEL } from '../../src/protocol/raft/level.ts';
import type { RaftMessage } from '../../src/protocol/raft/messages.ts';
import type { RaftEvent } from '../../src/protocol/raft/status.ts';
import type { LinearizableReadMode } from '../../src/store/raft/effects.ts';
import type { ProposalAdmissionTraits } from '../../src/store/replica/options.ts';
import type {
  LinearizableReadOutcome,
  ProposalOutcome,
} from '../../src/store/replica/pending-replies.ts';
import type { Replica } from '../../src/store/replica/replica.ts';
import { runUntil, simCluster } from './sim-cluster.ts';

/** `outcome` is null until the replica has answered. */
interface Answer<Outcome> {
  outcome: Outcome | null;
}

/**
 * A simulated cluster whose replicas a test calls directly, without a client. Time passes only in
 * `run`, `until` and `elect`.
 */
export class SimReplicas {
  readonly cluster: SimCluster;
  readonly events: { readonly id: NodeId; readonly event: RaftEvent }[] = [];
  /** The number of messages that have arrived, by type. */
  readonly delivered = new Map<RaftMessage['type'], number>();
  readonly #latencyMs: [number, number] = [1, 1];
  readonly #syncMs: [number, number] = [1, 1];
  #cuts: readonly LinkFault[] = [];

  constructor(nodes: number, seed = 1, options: Partial<SimClusterOptions> = {}) {
    this.cluster = simCluster({
      random: createSeededRandom(seed),
      nodes,
      latencyMs: this.#latencyMs,
      syncMs: this.#syncMs,
      valuesRepeat: true,
      note: (_, what) => {
        if (typeof what !== 'string') {
          this.delivered.set(what.type, (this.delivered.get(what.type) ?? 0) + 1);
        }
      },
      onEvent: (id, event) => this.events.push({ id, event }),
      ...options,
    });

    this.cluster.start();
  }

  get now(): number {
    return this.cluster.queue.now;
  }

  get members(): readonly SimNode[] {
    return [...this.cluster.nodes.values()];
  }

  set linkMs(ms: number) {
    this.#latencyMs.fill(ms);
  }

  set syncMs(ms: number) {
    this.#syncMs.fill(ms);
  }

  member(id: NodeId): SimNode {
    return this.cluster.nodes.get(id) ?? expect.fail(`there is no member ${id}`);
  }

  replica(id: NodeId): Replica {
    return this.member(id).replica ?? expect.fail(`${id} is down`);
  }

  leader(): NodeId | null {
    return this.cluster.leader()?.id ?? null;
  }

  /** Each machine has a clock of its own. */
  deadline(id: NodeId, afterMs: number): Millis {
    return simDeadlineFromNow(this.member(id).clock, afterMs);
  }

  async start(id: NodeId): Promise<void> {
    this.member(id).start();
    await this.until(`${id} to start`, () => this.member(id).replica !== null);
  }

  isolate(id: NodeId): void {
    this.#cuts = [...this.#cuts, ...createNodeIsolationFaults(id, [...this.cluster.nodes.keys()])];
    this.cluster.setLinks(this.#cuts);
  }

  heal(): void {
    this.#cuts = [];
    this.cluster.setLinks(this.#cuts);
  }

  async run(forMs: number): Promise<void> {
    const end = this.now + forMs;
    await this.cluster.pass(forMs);
    this.cluster.queue.idleUntil(end);
  }

  /** Stops at the first event after which `isDone` holds. */
  async until(what: string, isDone: () => boolean, limitMs = 20_000): Promise<void> {
    await runUntil(this.cluster, what, isDone, limitMs);
  }

  async elect(): Promise<NodeId> {
    await this.until('a leader', () => this.leader() !== null);
    // A new cluster holds its writes until it has the newest level.
    const hasLevel = (id: NodeId | null) =>
      id !== null && this.replica(id).machine.level === NEWEST_LEVEL;
    await this.until('the newest level', () => hasLevel(this.leader()));
    return this.leader() ?? expect.fail('there is no leader');
  }

  propose(
    id: NodeId,
    data: string,
    deadlineMs = 5_000,
    traits: ProposalAdmissionTraits = {},
  ): Answer<ProposalOutcome> {
    return answerOf((done) =>
      this.replica(id).propose(data, this.deadline(id, deadlineMs), done, traits),
    );
  }

  read(
    id: NodeId,
    deadlineMs = 5_000,
    path?: LinearizableReadMode,
  ): Answer<LinearizableReadOutcome> {
    return answerOf((done) => this.replica(id).read(this.deadline(id, deadlineMs), done, path));
  }
}

function answerOf<Outcome>(call: (done: (outcome: Outcome) => void) => void): Answer<Outcome> {
  const answer: Answer<Outcome> = { outcome: null };
  call((outcome) => {
    if (answer.outcome !== null) expect.fail('the replica has answered twice');
    answer.outcome = outcome;
  });
  return answer;
}
