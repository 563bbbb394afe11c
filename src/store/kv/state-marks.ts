/**
 * What the applied commands have left in the state besides data: the cluster's level, the newer
 * features that they used, and a user's compaction. Snapshots contain these marks, and each is a
 * part of the state's hash.
 */

import { asRevision, type Revision } from '../../base/brand.ts';
import type { StateHashSum } from '../../base/state-hash.ts';
import { type ClusterLevel, FIRST_LEVEL } from '../../protocol/raft/level.ts';
import { hasBinaryKeys } from './binary-key-text.ts';
import {
  hasTimeToLive,
  isEtcdCommand,
  isTransactionalCommand,
  type KvCommand,
} from './commands.ts';
import type { KvMachineParts } from './machine-parts.ts';
import {
  hashBinaryKeysMarker,
  hashEtcdMarker,
  hashLevel,
  hashTransactionMarker,
} from './state-parts.ts';

export class StateMarks {
  readonly #sum: StateHashSum;
  #userCompactedBelow: Revision | null;
  #level: ClusterLevel;
  #usesEtcd: boolean;
  #usesBinaryKeys: boolean;

  constructor(restored: KvMachineParts) {
    this.#sum = restored.sum;
    this.#userCompactedBelow = restored.userCompactedBelow;
    this.#level = restored.level;
    this.#usesEtcd = restored.usesEtcd;
    this.#usesBinaryKeys = restored.usesBinaryKeys;
  }

  get userCompactedBelow(): Revision | null {
    return this.#userCompactedBelow;
  }

  get level(): ClusterLevel {
    return this.#level;
  }

  get usesEtcd(): boolean {
    return this.#usesEtcd;
  }

  get usesBinaryKeys(): boolean {
    return this.#usesBinaryKeys;
  }

  /** Marks the features that a command uses. `data` is its text in the log. */
  noteFeatures(command: KvCommand, data: string): void {
    if (
      this.#userCompactedBelow === null &&
      (isTransactionalCommand(command) || hasTimeToLive(command))
    ) {
      this.setCompactedBelow(asRevision(0));
    }
    if (!this.#usesEtcd && isEtcdCommand(command)) {
      this.#usesEtcd = true;
      this.#sum.add(hashEtcdMarker());
    }
    if (!this.#usesBinaryKeys && hasBinaryKeys(data)) {
      this.#usesBinaryKeys = true;
      this.#sum.add(hashBinaryKeysMarker());
    }
  }

  raiseLevel(level: ClusterLevel): void {
    if (level <= this.#level) return;
    if (this.#level > FIRST_LEVEL) this.#sum.remove(hashLevel(this.#level));
    this.#level = level;
    this.#sum.add(hashLevel(level));
  }

  setCompactedBelow(revision: Revision): void {
    if (this.#userCompactedBelow !== null) {
      this.#sum.remove(hashTransactionMarker(this.#userCompactedBelow));
    }
    this.#userCompactedBelow = revision;
    this.#sum.add(hashTransactionMarker(revision));
  }
}
