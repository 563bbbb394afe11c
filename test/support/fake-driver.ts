/** A cluster without a cluster: a picture that a test sets, events it emits, a store in memory, and a list of what was asked. */
import type { NodeId } from '../../src/base/brand.ts';
import type {
  ClusterAction,
  ClusterActionResult,
  ClusterDriver,
  ClusterEvent,
  ClusterStatus,
  DriverCapability,
  SafetyChecks,
} from '../../src/ops/cluster/driver.ts';
import type { LogRow } from '../../src/store/replica/status.ts';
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

export class FakeDriver implements ClusterDriver {
  capabilities: ReadonlySet<DriverCapability> = ALL_CAPABILITIES;
  ownsNodes = true;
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
  #status: ClusterStatus;
  #listeners = new Set<() => void>();
  #eventListeners = new Set<(event: ClusterEvent) => void>();
  #checks: SafetyChecks | null = null;
  #checksListeners = new Set<() => void>();
  #faults = 0;
  #seq = 0;

  constructor(status: ClusterStatus = fakeClusterStatus()) {
    this.#status = status;
  }

  status(): ClusterStatus {
    return this.#status;
  }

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

  async refresh(): Promise<void> {
    this.calls.push('refresh');
  }

  onStatus(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  onEvent(listener: (event: ClusterEvent) => void): () => void {
    this.#eventListeners.add(listener);
    return () => this.#eventListeners.delete(listener);
  }

  /** How many still listen: zero after a console has gone. */
  get listeners(): number {
    return this.#listeners.size + this.#eventListeners.size + this.#checksListeners.size;
  }

  checks(): SafetyChecks | null {
    return this.#checks;
  }

  noteAcknowledged(): void {}

  onChecks(listener: () => void): () => void {
    this.#checksListeners.add(listener);
    return () => this.#checksListeners.delete(listener);
  }

  /** Replaces the verdicts and tells everyone at once. */
  setChecks(checks: SafetyChecks): void {
    this.#checks = checks;
    for (const listener of [...this.#checksListeners]) listener();
  }

  async logRows(_node: NodeId, from: number, limit: number): Promise<readonly LogRow[]> {
    return this.rows.filter((row) => row.index >= from).slice(0, Math.min(limit, 256));
  }

  async act(action: ClusterAction): Promise<ClusterActionResult> {
    this.acted.push(action);
    if (this.onAct !== null) return this.onAct(action);
    return this.#imitate(action);
  }

  detach(): void {
    this.calls.push('detach');
    this.ownsNodes = false;
  }

  async close(): Promise<void> {
    this.calls.push('close');
  }

  #imitate(action: ClusterAction): ClusterActionResult {
    switch (action.type) {
      case 'kill':
        this.#setState(action.nodes, 'down');
        return this.#fault(`kill ${action.nodes.join(',')}`, `killed ${action.nodes.join(', ')}`);
      case 'pause':
        this.#setState(action.nodes, 'paused');
        return this.#fault(`pause ${action.nodes.join(',')}`, `paused ${action.nodes.join(', ')}`);
      case 'isolate':
        return this.#fault(`isolate ${action.nodes.join(',')}`, `isolated ${action.nodes.join(', ')}`);
      case 'partition':
        return this.#fault(`partition ${action.groups.map((group) => group.join(',')).join(' / ')}`, 'partitioned the cluster');
      case 'link':
        return this.#fault(
          `link ${action.from} ${action.to} --drop ${action.drop}`,
          `changed the link ${action.from} to ${action.to}`,
        );
      case 'restart':
      case 'resume':
        this.#setState(action.nodes, 'up');
        return { text: `${action.type === 'restart' ? 'restarted' : 'resumed'} ${action.nodes.join(', ')}`, fault: null };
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
    const back = healed.filter((fault) => fault.kind === 'kill' || fault.kind === 'pause').flatMap((fault) => fault.nodes);
    this.#setState(back, 'up');
    this.setClusterStatus({ ...this.#status, faults: this.#status.faults.filter((fault) => !healed.includes(fault)) });
    return { text: `healed ${healed.map((fault) => fault.command).join('; ')}`, fault: null };
  }

  #setState(ids: readonly NodeId[], state: 'up' | 'down' | 'paused'): void {
    const nodes = this.#status.nodes.map((node) => (ids.includes(node.id) ? { ...node, state } : node));
    const leader = nodes.find((node) => node.id === this.#status.leader && node.state === 'up')?.id ?? null;
    this.setClusterStatus({ ...this.#status, nodes, leader });
  }
}
