/**
 * The console on simulated nodes, which it sees as it sees the processes of a local cluster on a slow machine: a start takes three
 * seconds, and a stalled process looks like a running one. The public fields hold what really happened.
 */

import { vi } from 'vitest';
import { asMillis, type NodeId } from '../../src/base/brand.ts';
import { QUESTION_DEAD_MS } from '../../src/console/input/key-input.ts';
import { VirtualEnvironment } from '../../src/lab/scenario/virtual-environment.ts';
import { VirtualFaultHost } from '../../src/lab/scenario/virtual-fault-host.ts';
import {
  type ClusterDriver,
  type ClusterEvent,
  type ClusterStatus,
  capabilitiesOf,
  type ObservedNode,
} from '../../src/ops/cluster/driver.ts';
import { FaultController } from '../../src/ops/cluster/faults/fault-controller.ts';
import { EventFormatter } from '../../src/ops/cluster/watch/event-formatter.ts';
import { judgeSilentNode, NO_ANSWER } from '../../src/ops/cluster/watch/silent-nodes.ts';
import { ClusterStatusStore } from '../../src/ops/cluster/watch/status-store.ts';
import { isClientFaultAction } from '../../src/store/fault/client-faults.ts';
import { ConsoleSession } from './console-session.ts';

export const FRAME_MS = 200;
/** The times after a start at which the process exists, a call to it has timed out, it serves, and its peers report that. */
const START = { spawnedMs: 300, silentMs: 2_400, servesMs: 3_000, dialedMs: 3_500 };
/** The first processes are taken to have run for this long, so that they do not count as starting. */
const FIRST_UPTIME_MS = 60_000;
const EXIT_REASON = '/demo/data/wal/1.log: EIO: i/o error, fdatasync. Check the disk and the permissions.';

const { control } = VirtualFaultHost.prototype;

export class LocalConsole {
  readonly env: VirtualEnvironment;
  readonly session: ConsoleSession;
  /** The events of the nodes. A command in a new process knows no others. */
  readonly events: ClusterEvent[] = [];
  /** The times at which the commit index was seen to grow. Every frame sends a write. */
  readonly commits: number[] = [];
  /** The nodes that do not serve yet, with the time of their start. */
  readonly starts = new Map<NodeId, number>();
  status: ClusterStatus;
  onFrame: () => void = () => {};
  readonly #statuses: ClusterStatusStore;
  /** The id of a restarted process is the time of its start. */
  readonly #pids = new Map<NodeId, number>();
  readonly #host: VirtualFaultHost;
  #sent = 0;
  #commitIndex = 0;

  private constructor(env: VirtualEnvironment, host: VirtualFaultHost) {
    const words = new EventFormatter();
    this.env = env;
    this.#host = host;
    this.#statuses = new ClusterStatusStore({ name: 'demo', dir: '/demo', nodes: env.driver.status().nodes });
    this.status = this.#statuses.status;
    env.driver.onEvent((event) => {
      const text = event.node && event.raft && words.describe(event.node, event.time, event.raft, env.countVoters(event.node));
      if (text) this.events.push({ ...event, ...text });
    });
    host.control = async (id, verb) => {
      if (verb === 'kill' || verb === 'stop') this.starts.delete(id);
      if (verb !== 'start') return control.call(host, id, verb);
      words.forget(id);
      this.starts.set(id, env.now);
      this.#pids.set(id, Math.round(env.now));
      return null;
    };
    // Faults of clients spare the console, so an entry in the ledger is all that it sees of them.
    const clients = new FaultController(Object.assign(host, { clientFaultSupport: async () => 'selective' as const }), 'console');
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
      if (leader !== null)
        this.env.driver.kv.call('kv.put', { key: 'key', value: 'x' }, { ...route, node: leader }).catch(() => {});
      await this.env.pass(frameMs / 2);
      for (const [id, since] of this.starts) {
        if (this.env.now - since < START.servesMs) continue;
        this.starts.delete(id);
        await control.call(this.#host, id, 'start');
      }
      await this.env.pass(frameMs / 2);
      this.#draw();
    }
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
    const isStalled = real === 'paused' && own.every(({ type }) => type !== 'pause');
    const state = isStalled || startMs >= START.spawnedMs ? 'up' : real;
    const statuses = this.#statuses;
    statuses.updateProcess(id, { state, pid: state === 'down' ? null : (this.#pids.get(id) ?? 1) }, false);
    if (state !== 'down') statuses.updateNode(id, { exitReason: undefined });
    else if (own.some((action) => action.type === 'disk' && action.effect.fail !== null))
      statuses.updateNode(id, { exitReason: EXIT_REASON });
    if (startMs >= START.silentMs) statuses.updateNode(id, { silence: NO_ANSWER });
    const status = driver.reportedStatus(id);
    if (status === null) return;
    const wallTime = own.reduce((time, action) => time + (action.type === 'clock' ? action.effect.offsetMs : 0), now);
    const uptimeMs = asMillis(status.uptimeMs + (this.#pids.has(id) ? 0 : FIRST_UPTIME_MS));
    const isDialed = (peer: NodeId): boolean => now - (this.#pids.get(peer) ?? Number.NEGATIVE_INFINITY) > START.dialedMs;
    const links = status.links.map((link) => ({ ...link, connected: link.connected && isDialed(link.peer) }));
    // Only real nodes are told which of their restarts were commands.
    statuses.updateNode(id, {
      status: { ...status, links, uptimeMs, wallTime, restarts: undefined },
      seenAt: now,
      silence: undefined,
      unknown: undefined,
    });
  }

  #draw(): void {
    const [{ now }, truth, statuses] = [this.env, this.env.driver.status(), this.#statuses];
    statuses.updateFaults(truth.faults, truth.endedFaults);
    for (const node of truth.nodes) this.#observe(node, truth);
    for (const node of statuses.status.nodes) statuses.updateNode(node.id, judgeSilentNode(node, statuses.status.nodes, true));
    const commitIndex = Math.max(this.#commitIndex, ...truth.nodes.map(({ status }) => status?.commitIndex ?? 0));
    if (commitIndex > this.#commitIndex) this.commits.push(now);
    this.#commitIndex = commitIndex;
    this.status = statuses.status;
    const events = this.events.slice(this.#sent);
    this.#sent += events.length;
    this.session.take({ type: 'data', status: this.status, ownsNodes: true, events, dropped: 0, now, wall: now });
    this.onFrame();
  }
}
