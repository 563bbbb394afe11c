/**
 * The environment of a scenario: real processes in real time, or simulated machines in virtual
 * time.
 */

import type { NodeId } from '../../base/brand.ts';
import type { Call } from '../../client/call.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import type { FlightVerb, InFlightMessage } from '../../cluster/trace/debugger.ts';
import type { FrameListener } from '../../store/net/frame-tap.ts';
import type { FlightGate } from '../sim/machine/flights.ts';

export interface VirtualControls {
  readonly hasSessions: boolean;
  readonly flights: { list(): readonly InFlightMessage[] };
  steps(count: number): Promise<void>;
  control(verb: FlightVerb, id: number): Promise<void>;
  timeOut(node: NodeId): Promise<void>;
  /**
   * Runs until nothing more happens, while all clocks are stopped and only the messages that `gate`
   * admits arrive. The others arrive when ordinary time passes.
   */
  runOnly(gate: FlightGate): Promise<void>;
  /** Moves the clock of one node ahead. */
  skip(node: NodeId, ms: number): void;
  hash(): string;
}

export interface ScenarioEnvironment {
  /** Absent on real processes. */
  readonly virtual?: VirtualControls;
  readonly driver: ClusterDriver;
  /**
   * Calls one node, once. The node does not forward to the leader. `onFrame` gets the text of the
   * request and of its reply.
   */
  at(node: NodeId, onFrame?: FrameListener): Call;
  /** Lets real or virtual time pass until the promise `work` settles, and returns its result. */
  run<T>(work: Promise<T>): Promise<T>;
  pass(ms: number): Promise<void>;
  /**
   * Lets time pass until `condition` holds; false after `timeoutMs`. The status is refreshed before
   * each check.
   */
  until(condition: () => Promise<boolean>, timeoutMs: number): Promise<boolean>;
  /** Current time in milliseconds, on the clock that gives the cluster's events their times. */
  wall(): number;
  poll(): Promise<void>;
  close(): Promise<void>;
}

export interface ScenarioClusterSpec {
  readonly nodes: number;
  /** Log entries between two snapshots; null for the default in base/limits.ts. */
  readonly snapshotEntries: number | null;
  /**
   * In virtual time: n1 leads term 1 and clients open no sessions, so each log begins with one
   * entry, as in the paper.
   */
  readonly isBare?: boolean;
  /**
   * In virtual time: faults of clients can be injected, and they affect the calls of `at`, as on
   * real processes. Each node counts the lost replies by itself, so scenarios do not offer this.
   */
  readonly hasClientFaults?: boolean;
}

export type ScenarioEnvironmentFactory = (
  shape: ScenarioClusterSpec,
) => Promise<ScenarioEnvironment>;
