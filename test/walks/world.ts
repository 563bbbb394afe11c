/**
 * Hand-driven cores with links that can be held, disks that can hang and processes that can stand
 * still.
 */
import { assert } from '../../src/base/assert.ts';
import type { NodeId } from '../../src/base/brand.ts';
import type { RaftMessage } from '../../src/protocol/raft/messages.ts';
import { containsVoterMajority, listMemberIds } from '../../src/protocol/raft/quorum.ts';
import { initialMembership } from '../../src/store/node/config/config.ts';
import {
  decodeConfiguration,
  MembershipHistory,
} from '../../src/store/raft/log/membership-history.ts';
import { type ClusterOptions, CoreCluster, type CoreNode } from '../support/core-cluster.ts';

/** The longest step of time after which a leader still keeps its lease and its majority. */
export const TICK_MS = 200;

export class World {
  readonly cluster: CoreCluster;
  /** Directed links, as `n1>n2`. Their messages wait, and keep their order. */
  readonly held = new Set<string>();
  /** Directed links that lose their messages. */
  readonly #cut = new Set<string>();
  readonly hung = new Set<NodeId>();
  readonly paused = new Set<NodeId>();
  losesHandovers = false;

  constructor(options: ClusterOptions) {
    this.cluster = new CoreCluster({
      ...options,
      hellos: true,
      quickDisks: false,
      sharesMessages: true,
    });

    const { nodes } = this.cluster;
    this.cluster.accepts = ({ from, to, type }) =>
      nodes.get(to)?.core != null &&
      !(this.losesHandovers && type === 'timeout-now') &&
      (this.#cut.size === 0 || !this.#cut.has(`${from}>${to}`));

    this.cluster.startAll(true);
  }

  get ids(): readonly NodeId[] {
    return [...this.cluster.nodes.keys()];
  }

  get running(): readonly CoreNode[] {
    return this.cluster.up().filter(({ id }) => !this.paused.has(id));
  }

  /** Deposed leaders that have not noticed it are among them. */
  get leaders(): readonly NodeId[] {
    return this.running
      .map(({ id }) => id)
      .filter((id) => this.cluster.status(id).role === 'leader');
  }

  /** Completes one write or delivers one message. Returns false if nothing can move. */
  step(): boolean {
    const writer = this.running.find((node) => this.#canWrite(node));
    const message = this.cluster.wire.find((each) => this.#canArrive(each));
    if (writer !== undefined) this.cluster.persist(writer.id);
    else if (message !== undefined) this.cluster.deliver(message);
    return writer !== undefined || message !== undefined;
  }

  /**
   * Delivers the messages that are in flight now, but not the answers to them. Returns false if
   * there were none.
   */
  wave(): boolean {
    this.#write();
    const { wire } = this.cluster;
    const arriving = wire.filter((message) => this.#canArrive(message));
    this.cluster.wire = wire.filter((message) => !this.#canArrive(message));
    for (const message of arriving) this.cluster.hand(message);
    this.#write();
    return arriving.length > 0;
  }

  flow(): void {
    for (let waves = 0; this.wave(); waves += 1) {
      assert(waves < 1_000, 'the exchange of messages ends');
    }
  }

  pass(ms: number): void {
    this.cluster.advance(ms);
    for (const { id } of this.running) this.cluster.tick(id);
  }

  /** The connections of a process end with it. What it has sent may still arrive. */
  stop(id: NodeId): void {
    const { cluster } = this;
    cluster.crash(id);
    cluster.wire = cluster.wire.filter(({ to }) => to !== id);
    this.paused.delete(id);
    this.hung.delete(id);
    for (const other of this.running) cluster.step(other.id, { type: 'peer-closed', peer: id });
  }

  restart(id: NodeId): void {
    this.stop(id);
    this.cluster.start(id);
    this.pass(0);
  }

  /** Both ends notice, and the messages between them are lost. */
  cutLink(a: NodeId, b: NodeId): void {
    this.#cut.add(`${a}>${b}`).add(`${b}>${a}`);
    this.cluster.wire = this.cluster.wire.filter(({ from, to }) => !this.#cut.has(`${from}>${to}`));
    this.#tellEnds('peer-closed', a, b);
  }

  restoreLink(a: NodeId, b: NodeId): void {
    this.#cut.delete(`${a}>${b}`);
    this.#cut.delete(`${b}>${a}`);
    this.#tellEnds('peer-opened', a, b);
  }

  setFull(id: NodeId, isFull: boolean): void {
    const node = this.cluster.node(id);
    node.isFull = isFull;
    if (!isFull && node.core !== null) this.cluster.step(id, { type: 'room' });
  }

  /** Each node notes the committed members for its next start, as it does in members.json. */
  rememberMembers(): void {
    const { configuration: first } = this.cluster;
    for (const node of this.running) {
      if (!node.core?.areMembersCommitted || node.core.memberList.since === 0) continue;
      const members = listMemberIds(node.core.configuration).map((id) => ({
        id,
        url: `ws://${id}`,
      }));
      node.configuration = initialMembership({
        id: node.id,
        joins: !first.voters.includes(node.id),
        members,
      });
    }
  }

  /**
   * Whether the whole disks would still meet every majority, in each configuration that some node
   * has or is being sent.
   */
  canLoseDisk(id: NodeId): boolean {
    // A node that starts as the only voter has no one to ask (docs/decisions/0015-identity.md).
    if ((this.cluster.node(id).configuration ?? this.cluster.configuration).voters.join() === id) {
      return false;
    }

    const nodes = [...this.cluster.nodes.values()];
    const isLost = ({ disk }: CoreNode): boolean =>
      disk.hasLostData && (disk.isEmpty || disk.hardState.repairFrom !== null);
    const lost = new Set([id, ...nodes.filter(isLost).map((node) => node.id)]);
    const sent = this.cluster.wire.flatMap((message) =>
      message.type === 'append-request' ? message.entries : [],
    );

    const coming = sent.flatMap(({ data, kind }) =>
      kind === 'config' ? (decodeConfiguration(data) ?? []) : [],
    );
    if (coming.some((configuration) => containsVoterMajority(configuration, lost))) return false;

    return nodes.every(({ core, disk }) => {
      const stored = new MembershipHistory(this.cluster.configuration, disk.entries).current;
      return [stored, core?.configuration ?? stored].every(
        (configuration) => !containsVoterMajority(configuration, lost),
      );
    });
  }

  #tellEnds(type: 'peer-opened' | 'peer-closed', a: NodeId, b: NodeId): void {
    for (const { id } of this.running) {
      if (id === a || id === b) this.cluster.step(id, { type, peer: id === a ? b : a });
    }
  }

  #canWrite({ id, unsynced }: CoreNode): boolean {
    return unsynced.length > 0 && !this.hung.has(id);
  }

  #canArrive({ from, to }: RaftMessage): boolean {
    return !this.paused.has(to) && (this.held.size === 0 || !this.held.has(`${from}>${to}`));
  }

  #write(): void {
    for (const node of this.running) while (this.#canWrite(node)) this.cluster.persist(node.id);
  }
}
