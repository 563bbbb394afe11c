import type { LogIndex, NodeId } from '../../base/brand.ts';
import { isBatch } from '../kv/batch-text.ts';
import { needsAnyKeysFeature } from '../kv/command-text.ts';
import { ANY_KEYS_FEATURE, BATCH_FEATURE, type KnownFeatures } from '../raft/members/features.ts';
import type { RaftCoreInput, RaftMessage } from '../raft/messages.ts';

export interface EntryGateOptions {
  readonly knownFeatures: () => KnownFeatures;
  /** Called with the index of an entry that a member needs and cannot read. */
  readonly onUnreadable: (index: LogIndex) => void;
}

/**
 * Keeps newer kinds of log entries from a member that has gone back to an older release or has
 * joined with one, and would skip them.
 *
 * The replica reports each input of the core to `received`, and sends each message through
 * `filter`. An append request with such an entry loses its entries unless the receiver is known to
 * support it. The replica then replaces its log by a snapshot, and the member gets that instead. It
 * refuses a snapshot with binary keys, and stays behind until it is upgraded.
 */
export class EntryGate {
  readonly #options: EntryGateOptions;
  /**
   * Peers that have sent nothing since they were connected. Each may be a new process, whose first
   * message reports its features.
   */
  readonly #unheard = new Set<NodeId>();

  constructor(options: EntryGateOptions) {
    this.#options = options;
  }

  received(input: RaftCoreInput): void {
    if (input.type === 'peer-opened') this.#unheard.add(input.peer);
    else if (input.type === 'message') this.#unheard.delete(input.message.from);
  }

  filter(message: RaftMessage): RaftMessage {
    if (message.type !== 'append-request') return message;
    const features = this.#unheard.has(message.to)
      ? undefined
      : this.#options.knownFeatures().get(message.to);
    if (features?.includes(ANY_KEYS_FEATURE)) return message;

    const readsBatches = features?.includes(BATCH_FEATURE) === true;
    const unreadable = message.entries.find(
      ({ data }) => needsAnyKeysFeature(data) || (!readsBatches && isBatch(data)),
    );
    if (unreadable === undefined) return message;

    if (features !== undefined) this.#options.onUnreadable(unreadable.index);
    return { ...message, entries: [] };
  }
}
