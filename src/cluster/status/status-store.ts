/**
 * Stores the latest status of a cluster. Unchanged parts stay the same objects; listeners are
 * called once per turn.
 */
import { asTerm, type NodeId, type Term } from '../../base/brand.ts';
import type { NamedRules } from '../../protocol/keys/key-rights.ts';
import type {
  ActiveFault,
  ClusterStatus,
  EndedFault,
  EtcdDatabasesStatus,
  ObservedNode,
  StatusPollingLoad,
} from '../driver.ts';
import { addEndedFaults } from '../faults/ended-faults.ts';
import { addNodeFacts, addStatusFacts } from './add-facts.ts';

export interface ClusterNameAndNodes {
  readonly name: string;
  readonly dir: string | null;
  readonly operatorDir?: string | undefined;
  readonly deployment?: ClusterStatus['deployment'];
  readonly electionMs?: number | undefined;
  readonly expectedLife?: string;
  readonly limitedToken?: NamedRules;
  readonly nodes: readonly { readonly id: NodeId; readonly url: string }[];
}

export class ClusterStatusStore {
  readonly #listeners = new Set<() => void>();
  #status: ClusterStatus;
  #announced = false;
  #ledgerEnded: readonly EndedFault[] = [];
  #outsidePauses: readonly EndedFault[] = [];

  constructor({ nodes, ...cluster }: ClusterNameAndNodes) {
    const views = nodes.map(({ id, url }) => unseenNode(id, url));
    this.#status = { ...cluster, nodes: views, leader: null, term: asTerm(0), faults: [] };
  }

  get status(): ClusterStatus {
    return this.#status;
  }

  node(id: NodeId): ObservedNode | null {
    return this.#status.nodes.find((node) => node.id === id) ?? null;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Replaces the list of the cluster's nodes and keeps the status of those that remain. Returns
   * false if nothing has changed.
   */
  replaceNodes(nodes: ClusterNameAndNodes['nodes']): boolean {
    const old = this.#status.nodes;
    if (
      nodes.length === old.length &&
      nodes.every(({ id, url }, index) => old[index]?.id === id && old[index]?.url === url)
    ) {
      return false;
    }

    const views = nodes.map(
      ({ id, url }): ObservedNode => ({ ...(this.node(id) ?? unseenNode(id, url)), url }),
    );

    this.#status = { ...this.#status, nodes: views, leader: leaderOf(views) };
    this.#announce();
    return true;
  }

  updateNode(id: NodeId, change: Partial<ObservedNode>): void {
    const old = this.node(id);
    if (old === null || isSame(old, change)) return;

    const { silence, unknown } = { ...old, ...change };
    const isNewFailure = (silence ?? unknown) !== (old.silence ?? old.unknown);
    const updated = addNodeFacts({
      ...old,
      ...(isNewFailure && { failureCause: undefined }),
      ...change,
      ...(change.status && { status: addStatusFacts(change.status) }),
    });
    if (isSame(old, updated) && isSame(updated, old)) return;

    const nodes = this.#status.nodes.map((node) => (node === old ? updated : node));
    const leader = leaderOf(nodes);
    this.#status = { ...this.#status, nodes, leader, term: termOf(nodes, leader) };
    this.#announce();
  }

  /**
   * A new process clears the status of the former one, unless it has already `reported` its own.
   */
  updateProcess(
    id: NodeId,
    process: Pick<ObservedNode, 'state' | 'pid' | 'isStopped'>,
    reported: boolean,
  ): void {
    const { state, pid, isStopped = false } = process;
    const isNew = pid !== null && pid !== this.node(id)?.pid && !reported;
    this.updateNode(id, {
      state,
      pid,
      isStopped,
      ...(isNew ? { status: null, seenAt: null, silence: undefined, unknown: undefined } : {}),
    });
  }

  updateRecoveryNeed(mayNeedRecovery: boolean): void {
    if (mayNeedRecovery === (this.#status.mayNeedRecovery ?? false)) return;
    this.#status = { ...this.#status, mayNeedRecovery };
    this.#announce();
  }

  updateFaults(faults: readonly ActiveFault[], endedFaults: readonly EndedFault[] = []): void {
    // That list only grows at its end, or is cleared.
    if (JSON.stringify(endedFaults.at(-1)) !== JSON.stringify(this.#ledgerEnded.at(-1))) {
      this.#ledgerEnded = endedFaults;
      this.#updateEndedFaults();
    }

    const old = this.#status.faults;
    // Only the lost replies and the nodes of an active fault can change, and `command` contains the
    // nodes.
    const isSame = ({ id, command, lostReplies, hits }: ActiveFault, at: number): boolean =>
      id === old[at]?.id &&
      command === old[at].command &&
      lostReplies === old[at].lostReplies &&
      hits?.length === old[at].hits?.length;
    if (faults.length === old.length && faults.every(isSame)) return;

    this.#status = { ...this.#status, faults };
    this.#announce();
  }

  /** No ledger has such a pause, but it explains the same symptoms as an injected one. */
  addOutsidePause(pause: EndedFault): void {
    this.#outsidePauses = addEndedFaults(this.#outsidePauses, [pause]);
    this.#updateEndedFaults();
  }

  #updateEndedFaults(): void {
    this.#status = { ...this.#status, endedFaults: [...this.#outsidePauses, ...this.#ledgerEnded] };
    this.#announce();
  }

  updatePolling(polling: StatusPollingLoad): void {
    const old = this.#status.polling;
    if (
      old?.requestsPerSecond === polling.requestsPerSecond &&
      old.isSlowedDown === polling.isSlowedDown
    ) {
      return;
    }
    this.#status = { ...this.#status, polling };
    this.#announce();
  }

  updateDatabases(change: EtcdDatabasesStatus): void {
    const databases = { ...this.#status.databases, ...change };
    if (JSON.stringify(databases) === JSON.stringify(this.#status.databases)) return;
    this.#status = { ...this.#status, databases };
    this.#announce();
  }

  markUnverified(): void {
    this.#status = { ...this.#status, isUnverified: true };
    this.#announce();
  }

  updateReplaced(isReplaced: boolean): void {
    if (isReplaced === (this.#status.isReplaced ?? false)) return;
    this.#status = { ...this.#status, isReplaced };
    this.#announce();
  }

  #announce(): void {
    if (this.#announced) return;
    this.#announced = true;
    setImmediate(() => {
      this.#announced = false;
      for (const listener of [...this.#listeners]) listener();
    });
  }
}

const unseenNode = (id: NodeId, url: string): ObservedNode => ({
  id,
  url,
  pid: null,
  state: 'down',
  status: null,
  seenAt: null,
});

function isSame(view: ObservedNode, change: Partial<ObservedNode>): boolean {
  return (Object.keys(change) as (keyof ObservedNode)[]).every(
    (field) => view[field] === change[field],
  );
}

/**
 * Returns the leader with the highest term: a replaced leader may still report itself, with an
 * older term. If this program cannot reach the leader, its followers name it.
 */
export function leaderOf(nodes: readonly ObservedNode[]): NodeId | null {
  let leader: ObservedNode | null = null;
  for (const node of nodes) {
    if (node.state !== 'up' || node.silence !== undefined || node.status?.role !== 'leader') {
      continue;
    }
    if (leader === null || node.status.term > (leader.status?.term ?? 0)) leader = node;
  }
  return leader?.id ?? namedLeader(nodes);
}

function namedLeader(nodes: readonly ObservedNode[]): NodeId | null {
  const reported = nodes.filter(
    ({ silence, state, status }) => state === 'up' && silence === undefined && status !== null,
  );

  const newest = reported.sort(
    (one, other) => (other.status?.term ?? 0) - (one.status?.term ?? 0),
  )[0];

  const named = nodes.find(({ id }) => id === newest?.status?.leader);
  // A member of etcd may never be asked, if its address does not work from here.
  if (named?.unknown !== undefined && named.names !== undefined) return named.id;

  return named?.state === 'up' &&
    named.unknown === undefined &&
    (named.status === null || named.silence !== undefined)
    ? named.id
    : null;
}

/**
 * Each life of a cluster counts its own terms, so nodes of another life than the leader's are left
 * out.
 */
export function termOf(nodes: readonly ObservedNode[], leader: NodeId | null): Term {
  const life = nodes.find(({ id }) => id === leader)?.status?.life;
  const comparable =
    life === undefined ? nodes : nodes.filter(({ status }) => (status?.life ?? life) === life);
  return asTerm(Math.max(0, ...comparable.map((node) => node.status?.term ?? 0)));
}
