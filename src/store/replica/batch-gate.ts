import type { LogIndex, NodeId } from '../../base/brand.ts';
import { isBatch } from '../kv/batch-text.ts';
import { BATCH_FEATURE, type KnownFeatures } from '../raft/members/features.ts';
import type { RaftCoreInput, RaftMessage } from '../raft/messages.ts';

export interface BatchGateOptions {
  readonly knownFeatures: () => KnownFeatures;
  /** Called with the index of a batch that a member needs and cannot read. */
  readonly onUnreadable: (index: LogIndex) => void;
}

/**
 * Keeps the batches in the log from a member that has gone back to release 0.4.0 or has joined with it, and would skip them.
 *
 * The replica reports each input of the core to `received`, and sends each message through `filter`. An append request with a
 * batch loses its entries unless the receiver is known to support batches. The replica then replaces its log by a snapshot, which
 * every release reads, and the member gets that instead.
 */
export class BatchGate {
  readonly #options: BatchGateOptions;
  /** Peers that have sent nothing since they were connected. Each may be a new process, whose first message reports its features. */
  readonly #unheard = new Set<NodeId>();

  constructor(options: BatchGateOptions) {
    this.#options = options;
  }

  received(input: RaftCoreInput): void {
    if (input.type === 'peer-opened') this.#unheard.add(input.peer);
    else if (input.type === 'message') this.#unheard.delete(input.message.from);
  }

  filter(message: RaftMessage): RaftMessage {
    if (message.type !== 'append-request') return message;
    const features = this.#unheard.has(message.to) ? undefined : this.#options.knownFeatures().get(message.to);
    if (features?.includes(BATCH_FEATURE)) return message;
    const batch = message.entries.find(({ data }) => isBatch(data));
    if (batch === undefined) return message;
    if (features !== undefined) this.#options.onUnreadable(batch.index);
    return { ...message, entries: [] };
  }
}
