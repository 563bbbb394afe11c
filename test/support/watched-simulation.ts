/**
 * A simulated cluster that is recorded as a console records a real one. It also keeps the truth
 * that a console cannot see.
 */

import type { NodeId } from '../../src/base/brand.ts';
import type { ClusterEvent, ClusterStatus } from '../../src/cluster/driver.ts';
import { ClusterRecording } from '../../src/cluster/recording/recording.ts';
import { addEventFacts } from '../../src/cluster/status/add-facts.ts';
import { EventFormatter } from '../../src/cluster/status/event-formatter.ts';
import { MessageLog } from '../../src/cluster/trace/message-log.ts';
import type {
  Moment,
  RecordingNavigator,
  TimeStep,
} from '../../src/console/state/recording-navigator.ts';
import { VirtualEnvironment } from '../../src/lab/scenario/virtual-environment.ts';
import type { RaftEvent } from '../../src/protocol/raft/status.ts';
import { fakeFault } from './fake-picture.ts';

export interface WatchOptions {
  readonly nodes?: number;
  /** The clock of every second node differs by this much. */
  readonly skewMs?: number;
  /** Each event is recorded one frame after the status that shows it. */
  readonly areEventsLate?: boolean;
  /** Whether the statuses include what the nodes report about their links. */
  readonly hasLinks?: boolean;
}

export class WatchedSimulation {
  readonly env: VirtualEnvironment;
  readonly recording: ClusterRecording = new ClusterRecording();
  /** The true status just after each recorded event, by its number. */
  readonly truths: Map<number, ClusterStatus> = new Map();
  /** The true status at the time of each frame. */
  readonly truthsByTime: Map<number, ClusterStatus> = new Map();
  /** All events of the cores in their true order, including the votes that were cast. */
  readonly trace: (RaftEvent & { readonly node: NodeId })[] = [];
  readonly messages: MessageLog = new MessageLog();
  readonly firstLeader: NodeId;
  readonly firstFollowers: readonly NodeId[];
  readonly #options: WatchOptions;
  readonly #frameMs: number;
  readonly #formatter = new EventFormatter();
  #newEvents: ClusterEvent[] = [];
  #lateEvents: ClusterEvent[] = [];

  static async open(seed: number, options: WatchOptions): Promise<WatchedSimulation> {
    const env = await VirtualEnvironment.open(
      { nodes: options.nodes ?? 5, snapshotEntries: null },
      seed,
    );
    return new WatchedSimulation(env, seed % 2 === 0 ? 100 : 500, options);
  }

  constructor(env: VirtualEnvironment, frameMs: number, options: WatchOptions) {
    const ids = env.driver.status().nodes.map(({ id }) => id);
    this.env = env;
    this.#frameMs = frameMs;
    this.#options = options;
    this.firstLeader = env.driver.leader() as NodeId;
    this.firstFollowers = ids.filter((id) => id !== this.firstLeader);
    env.traceTo((record) => {
      if (record.isElection) this.messages.add(record);
    });

    env.driver.onEvent(({ node, raft, ...event }) => {
      if (node === null || raft === undefined) return;
      this.trace.push({ ...raft, node });
      const description = this.#formatter.describe(node, event.time, raft, ids.length);
      if (description !== null) {
        this.#report({ ...event, ...description, node, raft, time: this.#clockOf(node) });
      }
    });
  }

  async pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= this.#frameMs) {
      await this.env.pass(this.#frameMs);
      this.#recordFrame();
    }
  }

  /** Waits for a leader of a newer term, and for its followers. */
  async awaitElection(): Promise<void> {
    const hasWinner = (): boolean =>
      this.trace.some((event) => event.type === 'role' && event.role === 'leader');
    for (let waited = 0; waited < 40 && !hasWinner(); waited += 1) await this.pass(500);
    await this.pass(1_500);
  }

  /**
   * Gives each link between the first followers the flags of the command `link`, if any. Returns
   * the faults' numbers.
   */
  async setLinks(
    flagsOf: (from: NodeId, to: NodeId) => string | null,
  ): Promise<readonly (number | null)[]> {
    const faults: (number | null)[] = [];
    for (const from of this.firstFollowers) {
      for (const to of this.firstFollowers.filter((id) => id !== from)) {
        const flags = flagsOf(from, to);
        if (flags === null) continue;
        const { action } = fakeFault(0, `link ${from} ${to} ${flags}`);
        faults.push((await this.env.run(this.env.driver.act(action))).fault);
      }
    }
    return faults;
  }

  /** A real fault is dated before it takes effect, which `leadMs` imitates. */
  async inject(type: 'kill' | 'pause' | 'isolate', node: NodeId, leadMs = 0): Promise<void> {
    const { fault } = await this.env.run(this.env.driver.act({ type, nodes: [node], forMs: null }));
    const warning = { time: this.env.now - leadMs, severity: 'warn', fault: null } as const;
    this.#report({ ...warning, node: null, kind: 'fault', text: `${type} ${node}`, fault });
    if (type === 'kill') this.#formatter.forget(node);
    if (type !== 'isolate') {
      this.#report({
        ...warning,
        node,
        kind: 'process',
        text: type === 'kill' ? 'killed (pid 1)' : 'paused (pid 1)',
      });
    }
  }

  /** Returns the fault's number. Its event dates it more exactly than the frames do. */
  async partition(groups: NodeId[][]): Promise<number | null> {
    const { driver } = this.env;
    const { fault } = await this.env.run(driver.act({ type: 'partition', groups, forMs: null }));
    const text = `partition ${groups.map((group) => group.join(',')).join(' / ')}`;
    this.#report({ time: this.env.now, severity: 'warn', node: null, kind: 'fault', text, fault });
    return fault;
  }

  async heal(fault: number | null): Promise<void> {
    const time = this.env.now;
    const healed = this.env.driver
      .status()
      .faults.filter(({ id }) => fault === null || id === fault);

    await this.env.run(this.env.driver.act({ type: 'heal', fault }));
    for (const { id, label } of healed) {
      this.#report({
        time,
        node: null,
        kind: 'fault',
        severity: 'info',
        text: `healed: ${label}`,
        fault: id,
      });
    }
  }

  /** A console polls the processes, so it may notice the return only after `noticeMs`. */
  async bringBack(type: 'restart' | 'resume', node: NodeId, noticeMs = 0): Promise<void> {
    const time = this.env.now + noticeMs;
    await this.env.run(this.env.driver.act({ type, nodes: [node] }));
    await this.env.pass(noticeMs);
    const text = type === 'restart' ? 'started (pid 2)' : 'resumed (pid 1)';
    this.#report({
      time,
      node,
      kind: 'process',
      severity: 'info',
      text,
      action: type,
      fault: null,
    });
  }

  #clockOf(node: NodeId): number {
    return this.env.now + (Number(node.slice(1)) % 2) * (this.#options.skewMs ?? 0);
  }

  #report(event: Omit<ClusterEvent, 'seq'>): void {
    const seq = this.truths.size + 1;
    this.#newEvents.push(addEventFacts({ ...event, seq }));
    this.truths.set(seq, this.env.driver.status());
  }

  #recordFrame(): void {
    const { driver, now } = this.env;
    const truth = driver.status();
    const nodes = truth.nodes.map((node) => {
      const status = this.#options.hasLinks
        ? (driver.reportedStatus(node.id) ?? node.status)
        : node.status;
      return { ...node, status: status && { ...status, wallTime: this.#clockOf(node.id) } };
    });

    this.truthsByTime.set(now, truth);
    this.recording.append(
      { ...truth, nodes },
      this.#options.areEventsLate ? this.#lateEvents : this.#newEvents,
      now,
      now,
    );

    this.#lateEvents = this.#newEvents;
    this.#newEvents = [];
  }
}

/** Repeats a move until the end of the recording, or of the election that it plays. */
export function listMoments(navigator: RecordingNavigator, move: TimeStep): readonly Moment[] {
  const moments: Moment[] = [];
  for (let moment = navigator.go(move); moment !== null; moment = navigator.go(move)) {
    moments.push(moment);
    if (moment.election !== undefined && moment.election.steps.length === moment.election.of) break;
  }
  return moments;
}
