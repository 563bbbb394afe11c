/**
 * The console on simulated nodes. Time passes only when a test lets it, and the console shows it as
 * it shows real time.
 */

import type { NodeId } from '../../src/base/brand.ts';
import type { ClusterDriver, ClusterEvent } from '../../src/cluster/driver.ts';
import { EventFormatter } from '../../src/cluster/status/event-formatter.ts';
import { ClusterStatusStore } from '../../src/cluster/status/status-store.ts';
import { MessageLog } from '../../src/cluster/trace/message-log.ts';
import type { Size } from '../../src/console/drawing/layout.ts';
import { QUESTION_DEAD_MS } from '../../src/console/input/key-input.ts';
import { VirtualEnvironment } from '../../src/lab/scenario/virtual-environment.ts';
import { ConsoleSession } from './console-session.ts';
import { fakeChecks } from './fake-checks.ts';

const FRAME_MS = 100;

export class SimulatedConsole {
  readonly env: VirtualEnvironment;
  /** Like the driver of real nodes, it has events in words, and repeats them to a new listener. */
  readonly driver: ClusterDriver;
  readonly session: ConsoleSession;
  /** While set, one write is sent before each report: 50 a second on five nodes. */
  hasTraffic = false;
  onFrame: () => void = () => {};
  readonly messages = new MessageLog();
  readonly #statuses: ClusterStatusStore;
  readonly #listeners = new Set<(event: ClusterEvent) => void>();
  readonly #events: ClusterEvent[] = [];
  readonly #busyKeys = new Set<string>();
  #sent = 0;
  #writes = 0;

  private constructor(size: Size, nodes: number, seed: number, keepsMessages: boolean) {
    const env = new VirtualEnvironment({ nodes, snapshotEntries: null }, seed);
    const words = new EventFormatter();
    env.traceTo((record) => {
      this.messages.add(record);
      if (record.type === 'role' && record.role === 'down') words.forget(record.node);
    });

    env.flights.isCountingOnly = !keepsMessages;
    env.driver.onEvent((event) => {
      const text =
        event.node &&
        event.raft &&
        words.describe(event.node, event.time, event.raft, env.countVoters(event.node));
      if (text) for (const listener of this.#listeners) listener({ ...event, ...text });
    });

    this.env = env;
    this.#statuses = new ClusterStatusStore({
      name: 'demo',
      dir: null,
      nodes: env.driver.status().nodes,
    });

    this.driver = {
      ...env.driver,
      kvAt: (node) => env.driver.kv.wrap(() => env.at(node)),
      status: () => this.#statuses.status,
      onEvent: (listener) => {
        for (const event of this.#events) listener(event);
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
    };

    this.driver.onEvent((event) => this.#events.push(event));
    this.session = new ConsoleSession({ size, wall: 0 }, this.driver);
  }

  /** Without `keepsMessages`, `messages` has only those of elections. */
  static async open(
    size: Size,
    nodes = 5,
    seed = 1,
    { keepsMessages = false } = {},
  ): Promise<SimulatedConsole> {
    const opened = new SimulatedConsole(size, nodes, seed, keepsMessages);
    await opened.env.start();
    await opened.pass(1_000);
    return opened;
  }

  /** Returns the screen after `ms`. `beforeFrame` may start writes. */
  async pass(ms: number, beforeFrame: () => void = () => {}): Promise<string> {
    for (let left = ms; left > 0; left -= FRAME_MS) {
      beforeFrame();
      // Like real nodes, these report one after the other, so the statuses of a frame have
      // different ages.
      const { nodes } = this.#statuses.status;
      for (const { id } of nodes) {
        if (this.hasTraffic) this.write();
        await this.env.pass(Math.min(left, FRAME_MS) / nodes.length);
        this.#report(id);
      }
      this.#draw();
    }

    return this.session.text;
  }

  /** Draws a frame of this very moment. */
  look(): void {
    for (const { id } of this.#statuses.status.nodes) this.#report(id);
    this.#draw();
  }

  /**
   * Writes the next value of the traffic. During an outage, a key has only one write in flight,
   * which keeps a test cheap.
   */
  write(): void {
    this.#writes += 1;
    const key = `traffic/1fce/k${((this.#writes * 5) % 6) + 1}`;
    if (this.#busyKeys.has(key)) return;
    this.#busyKeys.add(key);
    const release = (): void => void this.#busyKeys.delete(key);
    this.env.driver.kv.put(key, `#${this.#writes}`, { deadlineMs: 500 }).then(release, release);
  }

  /** A node that does not run keeps its last status. */
  #report(id: NodeId): void {
    const { driver, now } = this.env;
    const status = driver.reportedStatus(id);
    // The console's clock is virtual time, and not the node's wall clock.
    if (status !== null) {
      this.#statuses.updateNode(id, { status: { ...status, wallTime: now }, seenAt: now });
    }
  }

  #draw(): void {
    const { faults, nodes } = this.env.driver.status();
    this.#statuses.updateFaults(faults);
    for (const { id, state } of nodes) this.#statuses.updateProcess(id, { state, pid: null }, true);
    const { now } = this.env;
    const { status } = this.#statuses;
    const events = this.#events.slice(this.#sent);
    this.#sent += events.length;
    this.session.take({
      type: 'data',
      status,
      ownsNodes: true,
      checks: fakeChecks(),
      events,
      dropped: 0,
      now,
      wall: now,
    });

    this.onFrame();
  }

  /** Runs a command from the prompt, and confirms it if the console asks. */
  async type(line: string): Promise<string> {
    await this.press(`:${line}`, 'enter');
    if (this.session.state.overlay?.type === 'confirm') {
      await this.pass(QUESTION_DEAD_MS + 1);
      await this.press('y');
    }
    return this.pass(1);
  }

  /** No time passes between the keys. */
  press(...names: readonly string[]): Promise<string> {
    return this.session.pressApart(0, names);
  }
}
