/**
 * The format of a backup: a snapshot (snapshot-format.ts) that belongs to no log. Its index, term
 * and cluster id are 0, and it contains no sessions. Every program that reads backups can therefore
 * also read the snapshots of nodes, and every release can read those of all earlier ones.
 */

import { createHash } from 'node:crypto';
import {
  asClusterTime,
  asLogIndex,
  asTerm,
  asWallClockTime,
  type Revision,
  type WallClockTime,
} from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import { StateHashSum } from '../../../base/state-hash.ts';
import { isDeadlineId } from '../../../protocol/keys/deadline.ts';
import type { StoredKeyValue } from '../../kv/commands.ts';
import type { KvMachine } from '../../kv/machine.ts';
import { packKeyValue } from '../../kv/memory/packed-key-value.ts';
import { SnapshotRestorer } from '../../kv/snapshot.ts';
import { SnapshotChunkEncoder } from '../../kv/snapshot-records.ts';
import {
  formatKeysHash,
  type SnapshotContentSummary,
  SnapshotSummarizer,
} from '../../kv/snapshot-summarizer.ts';
import {
  hashClock,
  hashKeyValue,
  hashLease,
  hashTransactionMarker,
  hashWithRevision,
} from '../../kv/state-parts.ts';
import {
  type EncodedSnapshotFrame,
  encodeSnapshotFooter,
  encodeSnapshotFrame,
  encodeSnapshotHeader,
  type SnapshotFooter,
  SnapshotParser,
} from './snapshot-format.ts';

const NO_PLACE = { index: asLogIndex(0), term: asTerm(0) };
const NO_CLUSTER = '0'.repeat(32);
const NO_MEMBERS = { voters: [], outgoing: [], learners: [] };

/** Encodes one backup. Call `begin`, then `add` for all keys in ascending order, then `end`. */
export class BackupEncoder {
  readonly #revision: Revision;
  readonly #time: WallClockTime;
  readonly #chunk = new SnapshotChunkEncoder();
  readonly #sum = new StateHashSum();
  readonly #hash = createHash('sha256');
  /** Ids of the leases to which the backup's keys are attached. */
  readonly #leases = new Set<number>();
  #hasOtherKeys = false;
  #hasDeadlines = false;
  #chain = 0;
  #keys = 0;

  constructor(revision: Revision, time: WallClockTime) {
    this.#revision = revision;
    this.#time = time;
  }

  begin(quotaBytes?: number, mayBeStale = false): Buffer {
    this.#chunk.state(this.#revision);
    return this.#addToHash(
      encodeSnapshotHeader(
        { last: NO_PLACE, time: this.#time },
        NO_CLUSTER,
        quotaBytes,
        mayBeStale,
      ),
    );
  }

  /** Adds keys to the backup. Returns the frames that are complete, which may be none. */
  add(keys: readonly StoredKeyValue[]): Buffer {
    const frames: Buffer[] = [];
    for (const kv of keys) {
      const packed = packKeyValue(kv);
      this.#chunk.key(kv.key, packed);
      if (isDeadlineId(packed.lease)) this.#hasDeadlines = true;
      else if (packed.lease !== 0) this.#leases.add(packed.lease);
      if (packed.lease !== 0 || !packed.isText) this.#hasOtherKeys = true;
      this.#sum.add(hashKeyValue(kv));
      this.#keys += 1;
      if (this.#chunk.size >= LIMITS.snapshotChunkBytes) frames.push(this.#frame());
    }
    return Buffer.concat(frames);
  }

  /**
   * Completes the backup. `leaseTtlsMs`: time to live of each lease. A missing lease has ended
   * since the revision of the backup, so its keys are deleted soon after they are restored. `clock`
   * is stored only if a key has a deadline.
   */
  end(
    leaseTtlsMs: ReadonlyMap<number, number> = new Map(),
    clock = asClusterTime(0),
  ): {
    readonly bytes: Buffer;
    readonly keysHash: string;
  } {
    const keysHash = formatKeysHash(this.#sum);
    if (this.#hasOtherKeys) this.#addLeases(leaseTtlsMs);
    if (this.#hasDeadlines && clock > 0) {
      this.#chunk.clock(clock);
      this.#sum.add(hashClock(clock));
    }

    const rest = this.#chunk.size === 0 ? Buffer.alloc(0) : this.#frame();
    const counts = {
      keys: this.#keys,
      sessions: 0,
      hash: hashWithRevision(this.#sum, this.#revision),
    };

    const footer = {
      last: NO_PLACE,
      time: this.#time,
      configuration: NO_MEMBERS,
      counts,
      hash: this.#hash.digest('hex'),
    };

    return {
      bytes: Buffer.concat([rest, encodeSnapshotFooter(footer, this.#chain).bytes]),
      keysHash,
    };
  }

  #addLeases(ttlsMs: ReadonlyMap<number, number>): void {
    this.#chunk.transactions(0);
    this.#sum.add(hashTransactionMarker(0));
    for (const id of [...this.#leases].sort((a, b) => a - b)) {
      const ttlMs = ttlsMs.get(id) ?? LIMITS.minLeaseTtlMs;
      this.#chunk.lease(id, ttlMs);
      this.#sum.add(hashLease(id, ttlMs));
    }
  }

  #frame(): Buffer {
    return this.#addToHash(encodeSnapshotFrame(this.#chunk.take(), this.#chain));
  }

  #addToHash({ bytes, chain }: EncodedSnapshotFrame): Buffer {
    this.#chain = chain;
    this.#hash.update(bytes);
    return bytes;
  }
}

export interface BackupDescription extends SnapshotContentSummary {
  readonly time: WallClockTime;
  /**
   * Id of the last log entry that a node's snapshot covers. A backup belongs to no log and has
   * index 0.
   */
  readonly last: SnapshotFooter['last'];
  readonly quotaBytes: number | null;
  /** Whether it was read from one node without a quorum. */
  readonly mayBeStale: boolean;
}

/** Checks every byte of a backup, or of a snapshot of any cluster, without building its state. */
export class BackupVerifier {
  readonly #summary = new SnapshotSummarizer();
  readonly #parser: SnapshotParser;

  /**
   * `onChunk` receives each chunk of the backup whose checksum is valid. The chunk is valid only
   * until the next call.
   */
  constructor(onChunk: (chunk: Buffer) => void = () => {}) {
    this.#parser = new SnapshotParser(null, (chunk) => {
      this.#summary.add(chunk);
      onChunk(chunk);
    });
  }

  /** Checks the next bytes of the backup. Throws SnapshotCorruptionError. */
  push(bytes: Buffer): void {
    this.#parser.push(bytes);
  }

  /** Throws SnapshotCorruptionError, or a RangeError if the content does not match the footer. */
  end(): BackupDescription {
    const { counts, last, time } = this.#parser.end();
    const summary = this.#summary.finish();
    const isAnnounced = summary.keys === counts.keys && summary.sessions === counts.sessions;
    if (!isAnnounced || (counts.hash !== null && counts.hash !== summary.stateHash)) {
      throw new RangeError('its content does not match its footer');
    }
    const { quotaBytes, mayBeStale } = this.#parser;
    return { ...summary, last, time: asWallClockTime(time), quotaBytes, mayBeStale };
  }
}

/** Checks a backup like `BackupVerifier`, and builds its state. */
export class BackupLoader {
  readonly #restorer = new SnapshotRestorer();
  readonly #verifier = new BackupVerifier((chunk) => this.#restorer.add(chunk));

  push(bytes: Buffer): void {
    this.#verifier.push(bytes);
  }

  end(): { readonly machine: KvMachine; readonly description: BackupDescription } {
    const description = this.#verifier.end();
    const { keys, sessions, stateHash: hash } = description;
    return { machine: this.#restorer.finish({ keys, sessions, hash }), description };
  }
}
