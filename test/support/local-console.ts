/**
 * The console on simulated nodes, which it sees as it sees the processes of a local cluster on a
 * slow machine: a start takes three seconds, a stalled process looks like a running one, and a
 * signal from outside is noticed late. The public fields hold what really happened.
 */

import { vi } from 'vitest';
import { asMillis, type NodeId } from '../../src/base/brand.ts';
import { NO_ANSWER } from '../../src/base/errors.ts';
import {
  type ClusterDriver,
  type ClusterEvent,
  type ClusterStatus,
  capabilitiesOf,
  type ObservedNode,
} from '../../src/cluster/driver.ts';
import { isClientFaultAction } from '../../src/cluster/faults/client-faults.ts';
import { FaultController } from '../../src/cluster/faults/fault-controller.ts';
import { dateHeal, describeRunChange } from '../../src/cluster/status/change-events.ts';
import { EventFormatter } from '../../src/cluster/status/event-formatter.ts';
import { judgeSilentNode } from '../../src/cluster/status/silent-nodes.ts';
import { ClusterStatusStore } from '../../src/cluster/status/status-store.ts';
import { QUESTION_DEAD_MS } from '../../src/console/input/key-input.ts';
import { VirtualEnvironment } from '../../src/lab/scenario/virtual-environment.ts';
import { VirtualFaultHost } from '../../src/lab/scenario/virtual-fault-host.ts';
import { ConsoleSession } from './console-session.ts';

export const FRAME_MS = 200;
/**
 * The times after a start at which the process exists, a call to it has timed out, it serves, and
 * its peers report that.
 */
const START = { spawnedMs: 300, silentMs: 2_400, servesMs: 3_000, dialedMs: 3_500 };
/**
 * The first processes are taken to have run for this long, so that they do not count as starting.
 */
const FIRST_UPTIME_MS = 60_000;
/**
 * A process that was frozen from outside is looked at after this time, or when an election begins.
 */
const NOTICED_MS = 1_400;
/** A node reports a stall of its event loop for this long. */
const STALL_WINDOW_MS = 30_000;
const EXIT_REASON =
  '/demo/data/wal/1.log: EIO: i/o error, fdatasync. Check the disk and the permissions.';

const { control } = VirtualFaultHost.prototype;

export class LocalConsole {
  readonly env: VirtualEnvironment;
  readonly session: ConsoleSession;
  /** The events of the nodes. A command in a new process knows no others. */
  readonly events: ClusterEvent[] = [];
  /**
   * The times at which the commit index was seen to grow. Every frame sends a write, unless the
   * cluster is idle.
   */
  readonly commits: number[] = [];
  /** The nodes that do not serve yet, with the time of their start. */
  readonly starts = new Map<NodeId, number>();
  /** The running nodes whose statuses do not arrive. */
  readonly late = new Set<NodeId>();
  isIdle = false;
  /** The end of the last frame without a write. */
  idleUntil = Number.NEGATIVE_INFINITY;
  status: ClusterStatus;
  onFrame: () => void = () => {};
  readonly #statuses: ClusterStatusStore;
  /** The id of a restarted process is the time of its start. */
  readonly #pids = new Map<NodeId, number>();
  readonly #host: VirtualFaultHost;
  /** The times at which nodes were frozen from outside. */
  readonly #frozen = new Map<NodeId, number>();
  readonly #stalls = new Map<NodeId, { readonly ms: number; readonly until: number }>();
  #sent = 0;
  #commitIndex = 0;

  private constructor(env: VirtualEnvironment, host: VirtualFaultHost) {
    const words = new EventFormatter();
    this.env = env;
    this.#host = host;
    this.#statuses = new ClusterStatusStore({
      name: 'demo',
      dir: '/demo',
      nodes: env.driver.status().nodes,
    });

    this.status = this.#statuses.status;
    env.driver.onEvent((event) => {
      const text =
        event.node &&
        event.raft &&
        words.describe(event.node, event.time, event.raft, env.countVoters(event.node));
      if (text) this.events.push({ ...event, ...text });
    });

    host.control = async (id, verb) => {
      if (verb === 'kill' || verb === 'stop') this.starts.delete(id);
      this.#thaw(id);
      if (verb !== 'start') return control.call(host, id, verb);
      words.forget(id);
      this.starts.set(id, env.now);
      this.#pids.set(id, Math.round(env.now));
      return null;
    };

    // Faults of clients spare the console, so an entry in the ledger is all that it sees of them.
    const clients = new FaultController(
      Object.assign(host, { clientFaultSupport: async () => 'selective' as const }),
      'console',
    );

    const driver: ClusterDriver = {
      ...env.driver,
      actionGroups: [...env.driver.actionGroups, 'client-faults'],
      act: (action) => (isClientFaultAction(action) ? clients.set(action) : env.driver.act(action)),
      status: () => this.status,
    };

    this.session = new ConsoleSession(
      { size: { columns: 120, rows: 40 }, wall: 0, capabilities: capabilitiesOf(driver) },
      driver,
    );
  }

  static async open(seed: number): Promise<LocalConsole> {
    const env = new VirtualEnvironment({ nodes: 5, snapshotEntries: null }, seed);
    const read = vi.spyOn(VirtualFaultHost.prototype, 'read');
    await env.driver.act({ type: 'heal', fault: null });
    const opened = new LocalConsole(env, read.mock.contexts[0] as VirtualFaultHost);
    read.mockRestore();
    await env.start();
    await opened.pass(FRAME_MS);
    return opened;
  }

  async pass(ms: number, frameMs = FRAME_MS): Promise<void> {
    for (let left = ms; left > 0; left -= frameMs) {
      const leader = this.env.driver.leader();
      const route = { deadlineMs: frameMs, retry: false };
      if (leader !== null && !this.isIdle) {
        this.env.driver.kv
          .call('kv.put', { key: 'key', value: 'x' }, { ...route, node: leader })
          .catch(() => {});
      }
      await this.env.pass(frameMs / 2);
      for (const [id, since] of this.starts) {
        if (this.env.now - since < START.servesMs) continue;
        this.starts.delete(id);
        await control.call(this.#host, id, 'start');
      }
      await this.env.pass(frameMs / 2);
      if (this.isIdle) this.idleUntil = this.env.now;
      this.#draw();
    }
  }

  /** Sends a signal to a process, of which no ledger knows. */
  signal(id: NodeId, verb: 'kill' | 'pause' | 'resume'): void {
    this.#thaw(id);
    if (verb === 'pause') this.#frozen.set(id, this.env.now);
    void control.call(this.#host, id, verb);
  }

  /** Whether a node is frozen, and the console cannot know that yet. */
  get hasHiddenPause(): boolean {
    return this.status.nodes.some(({ id, state }) => state === 'up' && this.#frozen.has(id));
  }

  /**
   * For how long after the time `at` the statuses still hide a link to a started node, although the
   * simulator uses it.
   */
  hidesLinkMs(at: number): number {
    const ages = [...this.#pids.values()]
      .map((startedAt) => at - startedAt)
      .filter((age) => age >= START.servesMs);
    return Math.max(0, ...ages.map((age) => START.dialedMs - age));
  }

  #thaw(id: NodeId): void {
    const since = this.#frozen.get(id);
    if (since !== undefined) {
      this.#stalls.set(id, { ms: this.env.now - since, until: this.env.now + STALL_WINDOW_MS });
    }
    this.#frozen.delete(id);
  }

  /** Returns at once. The new process starts as slowly as any other. */
  addMember(id: NodeId): void {
    const action = {
      type: 'add-member',
      node: id,
      address: null,
      out: null,
      staysLearner: false,
      force: true,
    } as const;

    this.env.driver.act(action).catch(() => {});
    void this.#host.control(id, 'kill');
    void this.#host.control(id, 'start');
    this.#statuses.replaceNodes(this.env.driver.status().nodes);
  }

  #report(
    node: NodeId | null,
    kind: ClusterEvent['kind'],
    fields: Pick<ClusterEvent, 'severity' | 'text' | 'time'> & Partial<ClusterEvent>,
  ): void {
    this.events.push({ seq: 1_000_000 + this.events.length, node, kind, fault: null, ...fields });
  }

  #reportProcess(old: ObservedNode, next: Pick<ObservedNode, 'state' | 'pid'>): void {
    const { now } = this.env;
    const cluster = this.#statuses.status;
    if (old.status === null && old.pid === null && !this.starts.has(old.id)) return;

    if (old.pid !== null && next.pid !== old.pid) {
      const kill = cluster.faults.findLast(
        ({ kind, nodes }) => ['kill', 'power-loss'].includes(kind) && nodes.includes(old.id),
      );
      this.#report(old.id, 'process', {
        severity: 'warn',
        text: `ended (pid ${old.pid})`,
        time: kill?.since ?? now,
      });
    }

    const { events, outsidePause } = describeRunChange(old, next, {
      cluster,
      events: this.events,
      wall: now,
      now,
    });

    for (const event of events) this.#report(old.id, 'process', event);
    if (outsidePause !== undefined) this.#statuses.addOutsidePause(outsidePause);
  }

  /** Runs a command from the prompt, and confirms it if the console asks. */
  async type(line: string): Promise<void> {
    await this.session.type([`:${line}`, 'enter'], () => 0);
    if (this.session.state.overlay?.type === 'confirm') {
      await this.pass(QUESTION_DEAD_MS + 1);
      await this.session.type(['y'], () => 0);
    }
    await this.pass(FRAME_MS);
    const { result } = this.session.state.transcript.at(-1) ?? {};
    if (result?.exit !== 0) throw new Error(`${line}: ${result?.lines.join(' ')}`);
    if (this.session.state.overlay !== null) await this.session.type(['escape'], () => 0);
  }

  #observe({ id, state: real }: ObservedNode, { faults }: ClusterStatus): void {
    const { driver, now } = this.env;
    const own = faults.filter(({ nodes }) => nodes.includes(id)).map(({ action }) => action);
    const startMs = now - (this.starts.get(id) ?? now);
    const frozenAt = this.#frozen.get(id) ?? Number.POSITIVE_INFINITY;
    const isNoticed =
      now - frozenAt > NOTICED_MS ||
      this.events.some(({ raft, time }) => time > frozenAt && raft?.type === 'election');

    const isStalled = real === 'paused' && !isNoticed && own.every(({ type }) => type !== 'pause');
    const state = isStalled || startMs >= START.spawnedMs ? 'up' : real;
    const statuses = this.#statuses;
    const old = statuses.node(id);
    const process = { state, pid: state === 'down' ? null : (this.#pids.get(id) ?? 1) };
    statuses.updateProcess(id, process, false);
    if (old !== null && (old.state !== state || old.pid !== process.pid)) {
      this.#reportProcess(old, process);
    }

    if (state !== 'down') {
      statuses.updateNode(id, { exitReason: undefined });
    } else if (own.some((action) => action.type === 'disk' && action.effect.fail !== null)) {
      statuses.updateNode(id, { exitReason: EXIT_REASON });
    }

    if (startMs >= START.silentMs || this.late.has(id)) {
      statuses.updateNode(id, NO_ANSWER);
    }

    const status = driver.reportedStatus(id);
    if (status === null || this.late.has(id)) return;

    const stall = this.#stalls.get(id);
    const loopDelay =
      stall !== undefined && now < stall.until
        ? { p99Ms: stall.ms, maxMs: stall.ms }
        : status.loopDelay;

    const wallTime = own.reduce(
      (time, action) => time + (action.type === 'clock' ? action.effect.offsetMs : 0),
      now,
    );

    const uptimeMs = asMillis(status.uptimeMs + (this.#pids.has(id) ? 0 : FIRST_UPTIME_MS));
    const isDialed = (peer: NodeId): boolean =>
      now - (this.#pids.get(peer) ?? Number.NEGATIVE_INFINITY) > START.dialedMs;
    const links = status.links.map((link) => ({
      ...link,
      connected: link.connected && isDialed(link.peer),
    }));

    // Only real nodes are told which of their restarts were commands.
    statuses.updateNode(id, {
      status: { ...status, links, loopDelay, uptimeMs, wallTime, restarts: undefined },
      seenAt: now,
      silence: undefined,
      unknown: undefined,
    });
  }

  #draw(): void {
    const { now } = this.env;
    const truth = this.env.driver.status();
    const statuses = this.#statuses;
    for (const fault of statuses.status.faults.filter(({ id }) =>
      truth.faults.every((each) => each.id !== id),
    )) {
      const time = dateHeal(fault, truth.endedFaults ?? [], now);
      this.#report(null, 'fault', {
        severity: 'info',
        text: `healed: ${fault.label}`,
        fault: fault.id,
        time,
      });
    }

    statuses.updateFaults(truth.faults, truth.endedFaults);
    for (const node of truth.nodes) this.#observe(node, truth);
    for (const node of statuses.status.nodes) {
      statuses.updateNode(node.id, judgeSilentNode(node, statuses.status.nodes, true));
    }

    const commitIndex = Math.max(
      this.#commitIndex,
      ...truth.nodes.map(({ status }) => status?.commitIndex ?? 0),
    );

    if (commitIndex > this.#commitIndex) this.commits.push(now);
    this.#commitIndex = commitIndex;
    this.status = statuses.status;
    const events = this.events.slice(this.#sent);
    this.#sent += events.length;
    this.session.take({
      type: 'data',
      status: this.status,
      ownsNodes: true,
      events,
      dropped: 0,
      now,
      wall: now,
    });

    this.onFrame();
  }
}
