/**
 * Reports what happens in the replica: to the log, to the metrics, and as failures in the node's
 * status.
 */

import type { NodeId } from '../../../base/brand.ts';
import type { RaftEvent } from '../../../protocol/raft/status.ts';
import {
  describeStateDivergence,
  type StateDivergence,
} from '../../../protocol/status/divergence.ts';
import type { MemberStatus } from '../../../protocol/status/status.ts';
import { isDiskFullError } from '../../storage/disk-full-retry.ts';
import { StorageError } from '../../storage/storage-error.ts';
import { writeDivergenceFile } from '../data/divergence-file.ts';
import type { NodeStorageHandles } from '../data/open-disk.ts';
import type { NodeLogger } from '../log/node-log.ts';
import type { LazyMetrics } from './lazy-metrics.ts';

export const MAX_ERROR_LENGTH = 400;

interface ReporterOptions {
  readonly id: NodeId;
  readonly dataDir: string;
  readonly opened: NodeStorageHandles;
  readonly log: NodeLogger;
  readonly metrics: LazyMetrics;
}

export class ReplicaReporter {
  readonly #options: ReporterOptions;
  snapshotFailure: MemberStatus['snapshotFailure'];

  constructor(options: ReporterOptions) {
    this.#options = options;
  }

  onEvent(event: RaftEvent): void {
    const { log, metrics } = this.#options;
    metrics.loaded?.observeRaftEvent(event);
    if (event.type === 'repair' && event.state === 'done') {
      log('info', 'repaired: the log is complete again', { since: event.since }, 'repaired');
    }
    if (event.type === 'role') log('info', 'role', { ...event, type: undefined, cause: undefined });
    if (event.type === 'snapshot') this.#onSnapshot(event);
  }

  #onSnapshot(event: Extract<RaftEvent, { type: 'snapshot' }>): void {
    this.#options.log('info', 'snapshot', { ...event, type: undefined });
    if (event.state !== 'sending') this.snapshotFailure = undefined;
    if (
      event.state !== 'installed' ||
      this.#options.opened.snapshots.newest?.historyBytes !== undefined
    ) {
      return;
    }

    const causes = 'the leader has none, which is normal after a restore';
    this.#options.log(
      'warn',
      `the snapshot came without history, so earlier revisions count as compacted here: ${causes}`,
    );
  }

  onHistoryLost(error: Error): void {
    const text = error instanceof StorageError ? `${error.file}: ${error.detail}` : error.message;
    this.#options.log(
      'warn',
      'a snapshot has no usable history: after it is loaded, earlier revisions count as compacted',
      {
        error: text,
      },
    );
  }

  onSnapshotFailed(error: Error): void {
    const { message } = error;
    this.snapshotFailure = {
      error: message.slice(0, MAX_ERROR_LENGTH),
      count: (this.snapshotFailure?.count ?? 0) + 1,
      isDiskFull: isDiskFullError(error),
    };
    this.#options.metrics.loaded?.countSnapshotFailure();
    this.#options.log('warn', 'a snapshot failed and will be retried', { error: message });
  }

  onDivergence(divergence: StateDivergence | null): void {
    const { dataDir, id, log, opened } = this.#options;
    if (divergence === null) {
      log('info', 'the data agrees with the other nodes again');
      return;
    }

    const text = describeStateDivergence(id, divergence);
    log(divergence.stopped ? 'error' : 'warn', text, { ...divergence });
    if (!divergence.stopped) return;

    writeDivergenceFile(opened.faults.disk, dataDir, divergence, (error) => {
      if (error !== null) {
        log('warn', 'cannot save the divergence for the next start', { error: error.message });
      }
    });
  }
}
