/**
 * Checks that a cluster uses a feature only when all members have it, and knows when a leader may
 * refuse one.
 */
import { assert } from '../../base/assert.ts';
import type { NodeId } from '../../base/brand.ts';
import type { KvCommand } from '../../store/kv/commands.ts';
import { FEATURES_FILE } from '../../store/node/data/features-file.ts';
import {
  ANY_KEYS_FEATURE,
  BATCH_FEATURE,
  ETCD_RAFT_FEATURE,
  HISTORY_FEATURE,
  SUPPORTED_RAFT_FEATURES,
  TRANSACTIONS_RAFT_FEATURE,
  WIDE_RAFT_FEATURE,
} from '../../store/raft/members/features.ts';
import type { MemberHello, RaftMessage, RaftStatus } from '../../store/raft/messages.ts';
import { listMemberIds } from '../../store/raft/quorum.ts';
import type { SimDisk } from './machine/disk.ts';

export class FeatureMonitor {
  /** Hellos that wait for the next turn of their receiver. */
  #unread: MemberHello[] = [];
  /** The nodes that have reported all features to each node since it got its disk. */
  readonly #heard = new Map<NodeId, Set<NodeId>>();
  readonly #features = new Map<NodeId, readonly string[]>();

  started(id: NodeId, features: readonly string[]): void {
    this.#features.set(id, features);
    this.#unread = this.#unread.filter(({ to }) => to !== id);
  }

  /**
   * Called when a node has lost its disk or the reports on it, or may have failed to store them.
   */
  mayForget(id: NodeId): void {
    this.#heard.delete(id);
  }

  /**
   * A process may end before it has stored a report. The last step of that is a sync of the data
   * folder.
   */
  ended(id: NodeId, disk: SimDisk): void {
    if (disk.mayNotHaveStored(FEATURES_FILE)) this.mayForget(id);
  }

  delivered(message: RaftMessage): void {
    if (message.type === 'hello') this.#unread.push(message);
    if (message.type !== 'install-snapshot' || !('historyBytes' in message.snapshot)) return;
    const isOlder = this.#features.get(message.to)?.includes(HISTORY_FEATURE) === false;
    assert(!isOlder, 'a history is sent only to nodes that understand it', () => message.to);
  }

  afterTurn(id: NodeId): void {
    if (this.#unread.length === 0) return;
    const heard = this.#heard.get(id) ?? new Set();
    for (const { features, from } of this.#unread.filter(({ to }) => to === id)) {
      if (isCurrent(features)) heard.add(from);
      else heard.delete(from);
    }
    this.#heard.set(id, heard);
    this.#unread = this.#unread.filter(({ to }) => to !== id);
  }

  /** Whether this node is a leader that cannot know that every member has every feature. */
  mayRefuse({ configuration, id, role }: RaftStatus): boolean {
    const isKnown = (member: NodeId): boolean =>
      member === id
        ? isCurrent(this.#features.get(id) ?? [])
        : this.#heard.get(id)?.has(member) === true;
    return role === 'leader' && !listMemberIds(configuration).every(isKnown);
  }

  /**
   * Whether this node may send a snapshot without its history. The receiver may be a node that it
   * has just removed.
   */
  mayWithholdHistory(status: RaftStatus): boolean {
    const heard = this.#heard.get(status.id);
    return (
      this.mayRefuse(status) ||
      status.peers.some(({ id, state }) => state === 'snapshot' && heard?.has(id) !== true)
    );
  }

  committed(command: KvCommand, { configuration }: RaftStatus, isInBatch = false): void {
    if (command.type === 'open-session') return;
    const needs = [
      ...(['put', 'delete', 'cas'].includes(command.type) ? [] : [TRANSACTIONS_RAFT_FEATURE]),
      ...((command.request?.sequence ?? 0) < 2 ** 48 ? [] : [WIDE_RAFT_FEATURE]),
      ...(command.type === 'etcd-transaction' || 'alias' in command ? [ETCD_RAFT_FEATURE] : []),
      ...('isUnbounded' in command || ('key' in command && !command.key.isWellFormed())
        ? [ANY_KEYS_FEATURE]
        : []),
      ...(isInBatch ? [BATCH_FEATURE] : []),
    ];

    for (const feature of needs) {
      const older = configuration.voters.find(
        (id) => this.#features.get(id)?.includes(feature) === false,
      );
      assert(older === undefined, 'every voter understands what is committed', () => ({
        older,
        feature,
      }));
    }
  }
}

const isCurrent = (features: readonly string[]): boolean =>
  features.length === SUPPORTED_RAFT_FEATURES.length;
