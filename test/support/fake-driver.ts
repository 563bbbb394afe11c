/**
 * A cluster without a cluster: a picture that a test sets, events it emits, a store in memory, and
 * a list of what was asked.
 */

import type { NodeId } from '../../src/base/brand.ts';
import type { ActionGroup, ClusterAction, ClusterActionResult } from '../../src/cluster/actions.ts';
import type {
  ClusterDriver,
  ClusterEvent,
  ClusterStatus,
  Dialect,
  DriverCapability,
} from '../../src/cluster/driver.ts';
import type { DriverChecks, SafetyChecks } from '../../src/cluster/safety-checks.ts';
import { ETCD_FAULT_LIMITS } from '../../src/drivers/etcd/unsupported-faults.ts';
import type { LogRow } from '../../src/protocol/status/status.ts';
import { FakeKv } from './fake-kv.ts';
import { FAKE_NOW, fakeClusterStatus, fakeFault } from './fake-picture.ts';

export const ALL_CAPABILITIES: ReadonlySet<DriverCapability> = new Set([
  'process-faults',
  'link-faults',
  'transfer-leadership',
  'elections',
  'stop-cluster',
  'detach',
]);

/** What a local cluster with an operation log can do. */
export const EVERY_CAPABILITY: ReadonlySet<DriverCapability> = new Set([
  ...ALL_CAPABILITIES,
  'node-faults',
  'power-loss',
  'member-changes',
]);

const isActionGroup = (name: DriverCapability): name is ActionGroup =>
  !['stream-links', 'confirmed-changes', 'virtual-time', 'detach'].includes(name);

/** The parts of a driver that give it these capabilities, except for a debugger. */
export function partsFor(
  capabilities: Iterable<DriverCapability>,
  detach: () => void = () => {},
): Required<Pick<ClusterDriver, 'actionGroups' | 'faultLimits' | 'confirmsChanges' | 'detach'>> {
  const names = [...capabilities];
  return {
    actionGroups: names.filter(isActionGroup),
    faultLimits: names.includes('stream-links') ? ETCD_FAULT_LIMITS : undefined,
    confirmsChanges: names.includes('confirmed-changes'),
    detach: names.includes('detach') ? detach : undefined,
  };
}

export class FakeDriver implements ClusterDriver {
  dialect: Dialect = {};
  readonly checks: DriverChecks = {
    status: () => this.#checks,
    onChange: (listener) => {
      this.#checksListeners.add(listener);
      return () => this.#checksListeners.delete(listener);
    },
  };
  isOwner = true;
  readonly kv: FakeKv = new FakeKv();
  /** Every action asked for, in order. */
  readonly acted: ClusterAction[] = [];
  readonly calls: string[] = [];
  /** What `act` does instead of its simple imitation. */
  /** When the next fault is set. */
  wall: () => number = () => FAKE_NOW;
  onAct: ((action: ClusterAction) => Promise<ClusterActionResult>) | null = null;
  /** What `logRows` answers. */
  rows: readonly LogRow[] = [];
  rowsOf: (node: NodeId) => readonly LogRow[] = () => this.rows;
  #status: ClusterStatus;
  #listeners = new Set<() => void>();
  #eventListeners = new Set<(event: ClusterEvent) => void>();
  #checks: SafetyChecks | null = null;
  #checksListeners = new Set<() => void>();
  #faults = 0;
  #seq = 0;

  constructor(status: ClusterStatus = fakeClusterStatus()) {
    this.#status = status;
    this.setCapabilities(ALL_CAPABILITIES);
  }

  /** Call it before the driver is copied or shown. */
  setCapabilities(capabilities: Iterable<DriverCapability>): void {
    const detach = (): void => {
      this.calls.push('detach');
      this.isOwner = false;
    };
    Object.assign(this, partsFor(capabilities, detach));
  }

  readonly ownsNodes = (): boolean => this.isOwner;

  status = (): ClusterStatus => this.#status;

  /** Replaces the picture and tells everyone at once. */
  setClusterStatus(status: ClusterStatus): void {
    this.#status = status;
    for (const listener of [...this.#listeners]) listener();
  }

  emit(event: Partial<ClusterEvent> & { readonly text: string }): void {
    this.#seq += 1;
    const whole: ClusterEvent = {
      seq: this.#seq,
      time: FAKE_NOW + this.#seq * 100,
      node: null,
      kind: 'note',
      severity: 'info',
      fault: null,
      ...event,
    };
    for (const listener of [...this.#eventListeners]) listener(whole);
  }

  refresh = async (): Promise<void> => {
    this.calls.push('refresh');
  };

  onStatus = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  onEvent = (listener: (event: ClusterEvent) => void): (() => void) => {
    this.#eventListeners.add(listener);
    return () => this.#eventListeners.delete(listener);
  };

  /** How many still listen: zero after a console has gone. */
  get listeners(): number {
    return this.#listeners.size + this.#eventListeners.size + this.#checksListeners.size;
  }

  /** Replaces the verdicts and notifies the listeners. */
  setChecks(checks: SafetyChecks): void {
    this.#checks = checks;
    for (const listener of [...this.#checksListeners]) listener();
  }

  logRows = async (node: NodeId, from: number, limit: number): Promise<readonly LogRow[]> =>
    this.rowsOf(node)
      .filter((row) => row.index >= from)
      .slice(0, Math.min(limit, 256));

  act = async (action: ClusterAction): Promise<ClusterActionResult> => {
    this.acted.push(action);
    if (this.onAct !== null) return this.onAct(action);
    return this.#imitate(action);
  };

  close = async (): Promise<void> => {
    this.calls.push('close');
  };

  #imitate(action: ClusterAction): ClusterActionResult {
    switch (action.type) {
      case 'kill':
        this.#setState(action.nodes, 'down');
        return this.#fault(`kill ${action.nodes.join(',')}`, `killed ${action.nodes.join(', ')}`);
      case 'pause':
        this.#setState(action.nodes, 'paused');
        return this.#fault(`pause ${action.nodes.join(',')}`, `paused ${action.nodes.join(', ')}`);
      case 'isolate':
        return this.#fault(
          `isolate ${action.nodes.join(',')}`,
          `isolated ${action.nodes.join(', ')}`,
        );
      case 'partition':
        return this.#fault(
          `partition ${action.groups.map((group) => group.join(',')).join(' / ')}`,
          'partitioned the cluster',
        );
      case 'link':
        return this.#fault(
          `link ${action.from} ${action.to} --drop ${action.drop}`,
          `changed the link ${action.from} to ${action.to}`,
        );
      case 'restart':
      case 'resume':
        this.#setState(action.nodes, 'up');
        return {
          text: `${action.type === 'restart' ? 'restarted' : 'resumed'} ${action.nodes.join(', ')}`,
          fault: null,
        };
      case 'heal':
        return this.#heal(action.fault);
      case 'undo':
        return this.#heal(this.#status.faults.at(-1)?.id ?? null);
      default:
        return { text: `did ${action.type}`, fault: null };
    }
  }

  #fault(command: string, text: string): ClusterActionResult {
    this.#faults += 1;
    const fault = fakeFault(this.#faults, command, { since: this.wall() });
    this.setClusterStatus({ ...this.#status, faults: [...this.#status.faults, fault] });
    return { text, fault: fault.id };
  }

  #heal(id: number | null): ClusterActionResult {
    const healed = this.#status.faults.filter((fault) => id === null || fault.id === id);
    if (healed.length === 0) return { text: 'no fault is active', fault: null };
    const back = healed
      .filter((fault) => fault.kind === 'kill' || fault.kind === 'pause')
      .flatMap((fault) => fault.nodes);
    this.#setState(back, 'up');
    this.setClusterStatus({
      ...this.#status,
      faults: this.#status.faults.filter((fault) => !healed.includes(fault)),
    });
    return { text: `healed ${healed.map((fault) => fault.command).join('; ')}`, fault: null };
  }

  #setState(ids: readonly NodeId[], state: 'up' | 'down' | 'paused'): void {
    const nodes = this.#status.nodes.map((node) =>
      ids.includes(node.id) ? { ...node, state } : node,
    );
    const leader =
      nodes.find((node) => node.id === this.#status.leader && node.state === 'up')?.id ?? null;
    this.setClusterStatus({ ...this.#status, nodes, leader });
  }
}
