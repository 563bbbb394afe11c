import { asLogIndex } from '../../src/base/brand.ts';
import { LIMITS } from '../../src/base/limits.ts';
import type { RangeQuery } from '../../src/protocol/keys/key-value.ts';
import { encodeKvCommand } from '../../src/store/kv/command-text.ts';
import type { KvCommand, KvCommandReply, TransactionCommand } from '../../src/store/kv/commands.ts';
import { HistoryRestorer } from '../../src/store/kv/history-records.ts';
import { KvMachine } from '../../src/store/kv/machine.ts';
import { createSnapshotChunkSource, SnapshotRestorer } from '../../src/store/kv/snapshot.ts';

export const ALL_KEYS: RangeQuery = {
  start: '',
  end: null,
  prefix: null,
  limit: 0,
  reverse: false,
  keysOnly: false,
  countOnly: false,
};

/** A state machine that numbers its own log. */
export class AppliedStore {
  machine = new KvMachine();
  index = 0;

  apply(command: KvCommand): KvCommandReply {
    this.index += 1;
    return this.machine.apply(asLogIndex(this.index), encodeKvCommand(command)).reply;
  }

  transact(parts: Partial<TransactionCommand>): KvCommandReply {
    return this.apply({
      type: 'transaction',
      compares: [],
      success: [],
      failure: [],
      request: null,
      ...parts,
    });
  }

  put(keys: readonly string[], value: string, lease: number | null = null): void {
    this.transact({ success: keys.map((key) => ({ type: 'put', key, value, lease })) });
  }

  /**
   * Replaces the machine by one from its snapshot and history, which verifies the hash. Returns the
   * size of the largest chunk.
   */
  restart(): number {
    using source = createSnapshotChunkSource(this.machine, LIMITS.snapshotChunkBytes);
    const restorer = new SnapshotRestorer();
    let largest = 0;
    for (let chunk = source.next(); chunk !== null; chunk = source.next()) {
      largest = Math.max(largest, chunk.length);
      restorer.add(chunk);
    }

    this.machine = restorer.finish(source.counts);
    if (source.history === null) return largest;

    const history = new HistoryRestorer();
    for (let chunk = source.history.next(); chunk !== null; chunk = source.history.next()) {
      largest = Math.max(largest, chunk.length);
      history.add(chunk);
    }

    history.finish(this.machine);
    return largest;
  }
}
