/**
 * Simulated nodes whose traces are sampled and collected by the same code as those of real nodes.
 */

import { asMillis, type NodeId } from '../../src/base/brand.ts';
import { RpcError } from '../../src/base/errors.ts';
import { LIMITS } from '../../src/base/limits.ts';
import type { ClusterClient } from '../../src/client/cluster-client.ts';
import type { ClusterDriver } from '../../src/cluster/driver.ts';
import type { CommandContext } from '../../src/commands/command.ts';
import { JourneyRecorder } from '../../src/console/state/journey-recorder.ts';
import { TraceWatch } from '../../src/drivers/native/trace-watch.ts';
import type { Journey, NoJourney } from '../../src/explain/journey/journey.ts';
import { VirtualEnvironment } from '../../src/lab/scenario/virtual-environment.ts';
import type { RpcMethodParams } from '../../src/protocol/calls/methods.ts';
import type { NotificationChannel } from '../../src/protocol/connection/rpc/rpc-handler.ts';
import type { TraceRecord } from '../../src/protocol/status/trace.ts';
import { parseShellLineToCommand, runShellLine } from '../../src/shell/run-line.ts';
import { type TraceClock, TracePublisher } from '../../src/store/node/trace/trace-publisher.ts';

type Listener = Parameters<ClusterClient['trace']>[2];

interface Options {
  readonly nodes?: number;
  readonly isBare?: boolean;
  readonly seed?: number;
  readonly isForbidden?: boolean;
}

interface TracedNode {
  readonly publisher: TracePublisher;
  readonly channel: NotificationChannel;
}

export class TracedCluster {
  readonly env: VirtualEnvironment;
  readonly driver: ClusterDriver;
  readonly watch: TraceWatch;
  readonly clock: TraceClock;
  /** The nodes that trace all messages at present. */
  readonly detailed = new Set<NodeId>();
  subscribeDelayMs = 0;
  /** Gets each record before it is sampled. */
  onRecord: (node: NodeId, record: TraceRecord) => void = () => {};
  /** What the recorder has last reported. */
  found: Journey | NoJourney = 'no-write';
  readonly #recorder: JourneyRecorder;
  readonly #options: Options;
  readonly #nodes = new Map<NodeId, TracedNode>();

  private constructor(env: VirtualEnvironment, options: Options) {
    const { kv, status } = env.driver;
    this.env = env;
    this.#options = options;
    this.clock = {
      now: () => env.now,
      after: (ms, run) => kv.runtime.clock.after(asMillis(ms), run),
    };

    this.watch = new TraceWatch(
      { trace: (id, { isDetailed }, listener) => this.#subscribe(id, isDetailed, listener) },
      { status, onStatus: () => () => {} },
      () => {},
    );

    this.driver = {
      ...env.driver,
      kvAt: (node) => kv.wrap(() => env.at(node)),
      tapMessages: (node, tap) => this.watch.tap(node, tap),
    };

    this.#recorder = new JourneyRecorder(this.driver, this.clock);
    env.traceTo((record) => this.#publish(record));
  }

  static async open(options: Options = {}): Promise<TracedCluster> {
    const env = await VirtualEnvironment.open(
      { nodes: options.nodes ?? 5, snapshotEntries: null, isBare: options.isBare ?? false },
      options.seed,
    );
    // The first records of a term count as part of its election, and are never sampled.
    await env.pass(1_000);
    return new TracedCluster(env, options);
  }

  get followers(): readonly NodeId[] {
    const { leader, nodes } = this.driver.status();
    return nodes.map(({ id }) => id).filter((id) => id !== leader);
  }

  /** Runs a command that the recorder does not see. */
  async run(line: string): Promise<void> {
    const { exit, lines } = await this.env.run(runShellLine(line, contextOf(this.driver)));
    if (exit !== 0) throw new Error(`${line}: ${lines.join(' ')}`);
  }

  /**
   * Runs a command as the console does, and returns what is known of its journey `waitMs` after its
   * answer.
   */
  async type(line: string, waitMs = 2 * LIMITS.traceFlushMs): Promise<Journey | NoJourney> {
    const followed = this.#recorder.follow((found) => {
      this.found = found;
    });
    const prepared = parseShellLineToCommand(line, contextOf(followed.driver));
    if (!prepared.ok) throw new Error(prepared.problem.lines.join(' '));
    await this.env.run(prepared.command.question('prompt'));
    followed.onResult(prepared.command, await this.env.run(prepared.command.run()));
    await this.env.pass(waitMs);
    return this.found;
  }

  startTraffic(everyMs: number): void {
    this.driver.kv.put('traffic', 'x', { ordered: false }).catch(() => {});
    this.clock.after(everyMs, () => this.startTraffic(everyMs));
  }

  async #subscribe(
    id: NodeId,
    isDetailed: boolean,
    listener: Listener,
  ): Promise<readonly TraceRecord[]> {
    if (this.#options.isForbidden) throw new RpcError('FORBIDDEN');
    if (this.subscribeDelayMs > 0) {
      await new Promise<void>((resolve) => this.clock.after(this.subscribeDelayMs, resolve));
    }
    const node = this.#nodes.get(id) ?? this.#connect(id, listener);
    this.detailed[isDetailed ? 'add' : 'delete'](id);
    return node.publisher.subscribe(node.channel, isDetailed, 0);
  }

  #connect(id: NodeId, listener: Listener): TracedNode {
    const notify = (_: string, params: unknown): boolean => {
      const { records, omitted, isComplete } = params as RpcMethodParams<'trace.records'>;
      listener.onRecords(records, omitted, isComplete);
      return true;
    };

    const channel = { bufferedBytes: 0, notify, whenClosed: () => {}, terminate: () => {} };
    const node: TracedNode = {
      publisher: new TracePublisher(id, this.clock),
      channel,
    };

    this.#nodes.set(id, node);
    return node;
  }

  #publish(record: TraceRecord): void {
    if (record.type === 'role') this.#nodes.get(record.node)?.publisher.add(record);
    if (record.type === 'role' || record.type === 'dropped') return;

    const isSent = record.type === 'sent';
    const { from, to } = record.message;
    const [id, peer] = isSent ? [from, to] : [to, from];
    this.onRecord(id, record);
    const node = this.#nodes.get(id);
    if (node === undefined) return;

    if (record.isElection || node.publisher.wants(peer, isSent)) node.publisher.add(record);
  }
}

const contextOf = (driver: ClusterDriver): CommandContext => ({
  driver,
  marked: [],
  cursor: null,
  signal: new AbortController().signal,
});

export function expectJourney(found: Journey | NoJourney): Journey {
  if (typeof found === 'string') throw new Error(`There is no journey: ${found}.`);
  return found;
}
