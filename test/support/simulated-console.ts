/** The console on simulated nodes. Time passes only when a test lets it, and the console shows it as it shows real time. */

import type { Size } from '../../src/console/drawing/layout.ts';
import { QUESTION_DEAD_MS } from '../../src/console/input/key-input.ts';
import { MEAN_ROUND_TRIP_MS, VirtualEnvironment } from '../../src/lab/scenario/virtual-environment.ts';
import type { ClusterDriver, ClusterEvent, ClusterStatus } from '../../src/ops/cluster/driver.ts';
import { EventFormatter } from '../../src/ops/cluster/watch/event-formatter.ts';
import { ConsoleSession } from './console-session.ts';
import { fakeChecks } from './fake-checks.ts';

const FRAME_MS = 100;

export class SimulatedConsole {
  readonly env: VirtualEnvironment;
  /** Like the driver of real nodes, it has events in words, and repeats them to a new listener. */
  readonly driver: ClusterDriver;
  readonly session: ConsoleSession;
  readonly #listeners = new Set<(event: ClusterEvent) => void>();
  readonly #events: ClusterEvent[] = [];
  #sent = 0;

  private constructor(size: Size, nodes: number, seed: number) {
    const env = new VirtualEnvironment({ nodes, snapshotEntries: null }, seed);
    const words = new EventFormatter();
    env.onRecord = (record) => {
      if (record.type === 'role' && record.role === 'down') words.forget(record.node);
    };
    env.driver.onEvent((event) => {
      const text = event.node && event.raft && words.describe(event.node, event.time, event.raft, env.countVoters(event.node));
      if (text) for (const listener of this.#listeners) listener({ ...event, ...text });
    });
    this.env = env;
    this.driver = {
      ...env.driver,
      status: () => asRealNodesReport(env),
      onEvent: (listener) => {
        for (const event of this.#events) listener(event);
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
    };
    this.driver.onEvent((event) => this.#events.push(event));
    this.session = new ConsoleSession({ size, wall: 0 }, this.driver);
  }

  static async open(size: Size, nodes = 5, seed = 1): Promise<SimulatedConsole> {
    const opened = new SimulatedConsole(size, nodes, seed);
    await opened.env.start();
    await opened.pass(1_000);
    return opened;
  }

  /** Returns the screen after `ms`. `beforeFrame` may start writes. */
  async pass(ms: number, beforeFrame: () => void = () => {}): Promise<string> {
    for (let left = ms; left > 0; left -= FRAME_MS) {
      beforeFrame();
      await this.env.pass(Math.min(left, FRAME_MS));
      const [{ now }, status, events] = [this.env, this.driver.status(), this.#events.slice(this.#sent)];
      this.#sent += events.length;
      this.session.take({ type: 'data', status, ownsNodes: true, checks: fakeChecks(), events, dropped: 0, now, wall: now });
    }
    return this.session.text;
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

/** A real node reports its links, and keeps its last status when it stops. */
function asRealNodesReport({ driver }: VirtualEnvironment): ClusterStatus {
  const cluster = driver.status();
  const nodes = cluster.nodes.map((node) => {
    const status = node.status ?? driver.storedStatus(node.id);
    const links = cluster.nodes
      .filter((peer) => peer !== node)
      .map(({ id, state }) => ({ peer: id, connected: state !== 'down', rttMs: MEAN_ROUND_TRIP_MS, queuedBytes: 0 }));
    return { ...node, status: status && { ...status, links } };
  });
  return { ...cluster, nodes };
}
