/**
 * Machines that all boot without their volumes begin an empty store with the old cluster id. To
 * tell the two apart, each such beginning is a *life* with a random id
 * (docs/decisions/0017-one-disk.md).
 *
 * The member with the lowest name draws the id, once all others have reported that they have none.
 * The leader takes it from any follower, and followers take it from the leader. A node reports the
 * id only once it is on its disk, and tells it to clients once a majority has reported it. A client
 * sends it back when it connects again, and a node of another life then refuses its calls.
 */
import type { NodeId } from '../../../base/brand.ts';
import { RpcError } from '../../../base/errors.ts';
import { NO_LIFE } from '../../../protocol/connection/client-name.ts';
import type {
  NotificationChannel,
  RpcHandler,
} from '../../../protocol/connection/rpc/rpc-handler.ts';
import { containsVoterMajority, listMemberIds } from '../../../protocol/raft/quorum.ts';
import type { RaftStatus } from '../../../protocol/raft/status.ts';
import type { DiskReport } from '../../net/peers/disk-messages.ts';

/**
 * An operator must be able to inspect a node of another life, and to save its data with
 * `backup --from`.
 */
const OPEN_METHODS = /^(node|cluster|fault|trace|rpc)\.|^view\.(?!open$)/;

const NOT_JOINED =
  'This node has started with an empty disk, and has not joined the cluster that this client has used';
const OTHER_LIFE =
  'The cluster has started again from empty disks, so it lacks the data that this client has used. Check that the data ' +
  'volumes are mounted, and run raftkv-tui doctor. If the empty cluster is intended, running programs must open a new client';

export interface ClusterLifeOptions {
  readonly stored: string | undefined;
  /**
   * Whether this disk was empty when it got its id. Any other disk continues data that a client may
   * know.
   */
  readonly beganEmpty: boolean;
  /** This node's status if it serves; otherwise null. */
  readonly servingStatus: () => RaftStatus | null;
  /** Why this node, with its empty disk, does not participate yet; otherwise null. */
  readonly waitsFor: () => string | null;
  /** The newest report of a connected peer whose release knows lives. */
  readonly reportOf: (peer: NodeId) => DiskReport | null;
  readonly createId: () => string;
  /** Stores the id. `markSaved` must be called once that has succeeded. */
  readonly save: () => void;
}

export class ClusterLife {
  readonly #options: ClusterLifeOptions;
  readonly #waitingClients = new Set<Pick<NotificationChannel, 'notify'>>();
  /** The lives that peers have reported while this node had none. */
  readonly #reported = new Map<NodeId, string>();
  #id: string | undefined;
  #isSaved: boolean;

  constructor(options: ClusterLifeOptions) {
    this.#options = options;
    this.#id = options.stored;
    this.#isSaved = options.stored !== undefined;
  }

  /** The id to store. It may still change until it is saved. */
  get id(): string | undefined {
    return this.#id;
  }

  /** The id for peers and for the status. */
  get savedId(): string | undefined {
    return this.#isSaved ? this.#id : undefined;
  }

  markSaved(id: string | undefined): void {
    this.#isSaved ||= id !== undefined && id === this.#id;
  }

  /** Whether a peer's disk is known to belong to another life. */
  isOther(life: string | undefined): boolean {
    return this.#isSaved && life !== undefined && life !== this.#id;
  }

  /** Whether this node leads, and knows that the id would leave the cluster with `member`. */
  isOnlyHolder(member: NodeId): boolean {
    const { reportOf, servingStatus } = this.#options;
    const status = servingStatus();
    if (status === null || status.leader !== status.id) return false;
    const reporting = listMemberIds(status.configuration).filter(
      (id) => id === status.id || reportOf(id) !== null,
    );
    const holders = reporting.filter(
      (id) => (id === status.id ? this.savedId : reportOf(id)?.life) !== undefined,
    );
    return reporting.length > 1 && holders.length === 1 && holders[0] === member;
  }

  onReport(peer: NodeId, life: string | undefined): void {
    if (!this.#isSaved && life !== undefined) this.#reported.set(peer, life);
    this.update();
  }

  /** Called regularly. */
  update(): void {
    if (this.#isSaved && this.#waitingClients.size === 0) return;
    const status = this.#options.servingStatus();
    if (status === null) return;
    if (this.#isSaved) this.#tellClients(status);
    else this.#choose(status);
  }

  /** Tells a new connection the id as soon as it is certain. */
  greet(client: Pick<NotificationChannel, 'notify' | 'whenClosed'>): void {
    this.#waitingClients.add(client);
    client.whenClosed(() => this.#waitingClients.delete(client));
    this.update();
  }

  /** Returns the handlers for a client that expects a life. */
  guard(
    handlers: ReadonlyMap<string, RpcHandler>,
    expected: string | undefined,
  ): ReadonlyMap<string, RpcHandler> {
    if (
      expected === undefined ||
      expected === NO_LIFE ||
      expected === this.savedId ||
      !this.#options.beganEmpty
    ) {
      return handlers;
    }

    const checked =
      (handler: RpcHandler): RpcHandler =>
      (params, context) => {
        // A node that has just been filled can take the id now, before its next report.
        if (this.#id === undefined) this.update();
        if (expected !== this.#id) throw this.#refusal();
        return handler(params, context);
      };

    return new Map(
      [...handlers].map(([method, handler]) => [
        method,
        OPEN_METHODS.test(method) ? handler : checked(handler),
      ]),
    );
  }

  #choose({ configuration, id: self, leader, term }: RaftStatus): void {
    const { createId, reportOf, save } = this.#options;
    const members = listMemberIds(configuration).toSorted();
    const others = members.filter((member) => member !== self);
    const sources = leader === self || leader === null ? others : [leader];
    const offered = sources
      .map(reportOf)
      .find((report) => report?.term === term && report.life !== undefined)?.life;

    const hasNone = (member: NodeId): boolean =>
      reportOf(member) !== null && reportOf(member)?.life === undefined;
    const mustDraw = this.#id === undefined && members[0] === self && others.every(hasNone);

    // The members that have filled this node may have left before it took their life. Its data
    // continue that life all the same.
    const inherited = [...this.#reported].find(([peer]) => !members.includes(peer))?.[1];
    const chosen = mustDraw ? (inherited ?? createId()) : (offered ?? this.#id);
    if (chosen === this.#id) return;

    this.#id = chosen;
    save();
  }

  #tellClients({ configuration, id: self }: RaftStatus): void {
    const holders = listMemberIds(configuration).filter(
      (id) => id === self || this.#options.reportOf(id)?.life === this.#id,
    );
    if (!containsVoterMajority(configuration, new Set(holders))) return;
    for (const client of this.#waitingClients) client.notify('node.life', { life: this.#id });
    this.#waitingClients.clear();
  }

  /**
   * Clients try again after this kind of error, so they continue by themselves when the volumes are
   * back.
   */
  #refusal(): RpcError {
    const cause = this.#id === undefined ? (this.#options.waitsFor() ?? NOT_JOINED) : OTHER_LIFE;
    return new RpcError('NO_QUORUM', { detail: `${cause}.` });
  }
}
