/**
 * A node's part in a restore or a recovery over the network (docs/decisions/0013-recovery.md). The
 * command calls `leave` on every member and `found` on one. The others learn of the new cluster
 * from a peer's handshake, in `onSuccessor`.
 */

import { join } from 'node:path';
import { InvariantViolation } from '../../../base/assert.ts';
import type { LogIndex } from '../../../base/brand.ts';
import { sleep } from '../../../base/clock.ts';
import { errorMessageOf, systemErrorCodeOf, toError } from '../../../base/cluster-error.ts';
import { RpcError } from '../../../base/errors.ts';
import type { RpcMethodParams } from '../../../protocol/calls/methods.ts';
import {
  clusterIdOf,
  type RecoveryState,
  type Successor,
} from '../../../protocol/calls/recovery-methods.ts';
import type { NotificationChannel } from '../../../protocol/connection/rpc/rpc-handler.ts';
import { validateConfiguration } from '../../../protocol/raft/membership.ts';
import type { KvMachine } from '../../kv/machine.ts';
import type { RecoveryHandlers } from '../../net/api/recovery-api.ts';
import { SUCCESSOR_HEADER } from '../../net/handshake-authenticator.ts';
import { decodeHeader, encodeDiskHeader } from '../../net/peers/disk-messages.ts';
import { cutAfter, type Lineage } from '../../net/peers/lineage.ts';
import type { GrowthGuard } from '../../replica/growth-guard.ts';
import { RESTORE_TERM } from '../../replica/origin.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Disk } from '../../storage/disk.ts';
import { BackupLoader } from '../../storage/snapshots/backup-format.ts';
import { toStorageError } from '../../storage/storage-error.ts';
import type { LoadedNodeConfig } from '../config/load-config.ts';
import { nameOldData } from '../data/set-aside.ts';
import type { NodeHost } from '../host.ts';
import type { NodeLogger } from '../log/node-log.ts';
import { describeLog } from './describe-log.ts';
import {
  type RecoveryRecord,
  readRecoveryRecord,
  recordSchema,
  writeRecoveryRecord,
} from './record.ts';
import { createSeed, type SeedSource, writeSeed } from './seed.ts';
import { clearDraft } from './switch-data.ts';

const POLL_MS = 10;
/** A replica that has failed applies nothing more. */
const STALLED_MS = 10_000;

export interface NodeRecoveryOptions {
  readonly host: NodeHost;
  readonly loaded: LoadedNodeConfig;
  readonly disk: Disk;
  readonly log: NodeLogger;
  readonly record: RecoveryRecord;
  readonly replica: () => Replica;
  readonly growth: GrowthGuard;
  readonly life: () => string | undefined;
  readonly lineage: () => Lineage;
  /** Called when the record names a new cluster, in which the node must start again. */
  readonly onSwitch: () => void;
  readonly onFatal: (error: Error) => void;
}

const refusal = (detail: string): RpcError => new RpcError('MEMBERSHIP_REFUSED', { detail });

export class NodeRecovery {
  readonly #options: NodeRecoveryOptions;
  readonly #id: string;
  #record: RecoveryRecord;
  #upload: { readonly attempt: string; readonly loader: BackupLoader; sizeBytes: number } | null =
    null;
  /** The commit index before the rest of the log was applied. */
  #commitIndex: LogIndex | undefined;
  /** The step that is changing the disk. There is only one at a time. */
  #step: Promise<unknown> | null = null;
  #isStopped = false;

  readonly handlers: RecoveryHandlers = {
    'recovery.state': () => this.#state(),
    'recovery.upload': (params, connection) => this.#receive(params, connection),
    'recovery.leave': (params) => this.#exclusively(() => this.#leave(params)),
    'recovery.found': (params) => this.#exclusively(() => this.#found(params)),
  };

  constructor(options: NodeRecoveryOptions) {
    this.#options = options;
    this.#id = options.loaded.config.id;
    this.#record = options.record;
  }

  /** Tells peers with another cluster id about this node's cluster. */
  headers(): Readonly<Record<string, string>> {
    const { configuredId, successor } = this.#record;
    const { halted, log } = this.#options.replica();
    if (successor === undefined || halted !== null || log.lastIndex === 0) return {};
    return { [SUCCESSOR_HEADER]: encodeDiskHeader({ configuredId, successor }) };
  }

  /**
   * Called with that header of an authenticated peer. Returns true if this node keeps a log of an
   * earlier cluster.
   */
  onSuccessor(header: unknown): boolean {
    if (header === undefined || this.#step !== null || this.#isStopped) return false;
    const { configuredId, successor } = decodeHeader(recordSchema(), header) ?? {};
    const own = this.#record;
    if (successor === undefined || configuredId !== own.configuredId) return false;

    const isLater =
      successor.origin > Math.max(own.successor?.origin ?? 0, own.departure?.after ?? 0);
    const { disk, log } = this.#options.replica();
    const isFree = own.departure !== undefined || disk.state === 'empty' || log.lastIndex === 0;
    if (!isLater || !isFree) return isLater;

    this.#exclusively(() => this.#switchTo(successor, ['set-aside'])).catch((error: unknown) =>
      this.#options.log('warn', 'cannot join the new cluster', { error: errorMessageOf(error) }),
    );

    return false;
  }

  /** Resolves when nothing more is written. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#step?.catch(() => {});
  }

  #state(): RecoveryState {
    const { growth, life, lineage, loaded, replica } = this.#options;
    this.#assertAvailable();
    const { configuredId, departure, keptIn, successor } = this.#record;
    const log = describeLog(replica());
    const commitIndex = this.#commitIndex ?? log.commitIndex;
    return {
      ...log,
      commitIndex,
      lineage: cutAfter(lineage(), commitIndex),
      clusterName: loaded.config.clusterName,
      configuredId,
      successor,
      departure,
      life: life(),
      quotaBytes: growth.quotaBytes,
      keptIn: keptIn && join(loaded.dataDir, keptIn),
    };
  }

  #receive(
    { attempt, bytes, offset }: RpcMethodParams<'recovery.upload'>,
    connection: NotificationChannel,
  ): Record<string, never> {
    this.#assertAvailable();
    if (offset === 0) {
      this.#upload = { attempt, loader: new BackupLoader(), sizeBytes: 0 };
      connection.whenClosed(() => {
        if (this.#upload?.attempt === attempt) this.#upload = null;
      });
    }

    const upload = this.#upload;
    if (upload?.attempt !== attempt || upload.sizeBytes !== offset) {
      throw refusal(`${this.#id} is receiving another backup.`);
    }

    const shortage = this.#options.growth.shortage(0);
    try {
      if (shortage?.refusesWrites === true) throw new Error(shortage.detail);
      const part = Buffer.from(bytes, 'base64');
      upload.loader.push(part);
      upload.sizeBytes += part.length;
      return {};
    } catch (error) {
      this.#upload = null;
      throw refusal(`${this.#id} cannot load the backup: ${errorMessageOf(error)}.`);
    }
  }

  async #leave({
    replaces,
    ...departure
  }: RpcMethodParams<'recovery.leave'>): Promise<RecoveryState> {
    if (replaces !== (this.#record.departure?.attempt ?? clusterIdOf(this.#record))) {
      throw this.#overtaken();
    }
    await this.#store({ ...this.#record, departure });
    this.#options.replica().halt({ cause: 'log-conflict', recovery: 'left-cluster' });
    await this.#applyWholeLog();
    return this.#state();
  }

  async #found(params: RpcMethodParams<'recovery.found'>): Promise<Record<string, never>> {
    const { attempt, highest, learners, members, now, removed } = params;
    const { disk, host, loaded } = this.#options;
    if (this.#record.departure?.attempt !== attempt) throw this.#overtaken();

    const founder = members.find(({ id }) => id === this.#id);
    if (founder === undefined) throw refusal(`${this.#id} is not among the new members.`);

    const { backupHash, ...source } = await this.#sourceOf(params);
    const index = Math.max(source.index, highest.index);
    const seed = createSeed({ ...source, index, term: Math.max(highest.term, RESTORE_TERM) }, now);
    const others = members.map(({ id }) => id).filter((id) => id !== founder.id);
    const configuration = validateConfiguration({
      voters: [founder.id],
      outgoing: [],
      learners: others,
      joining: others.filter((id) => !learners.includes(id)),
      addresses: Object.fromEntries(members.map(({ id, url }) => [id, url])),
      removed,
    });
    if (configuration === null) throw refusal('The new members are not a valid configuration.');

    const dir = await clearDraft(host.files, disk, loaded.dataDir);
    const origin = seed.last.index;
    try {
      await writeSeed(
        { disk, dir, clusterId: attempt, nodeId: founder.id },
        { configuration, configuredAt: origin },
        seed,
      );
    } catch (error) {
      await clearDraft(host.files, disk, loaded.dataDir);
      throw error;
    }

    await this.#switchTo(
      { clusterId: attempt, origin, founder, keys: seed.machine.size, backupHash },
      ['set-aside', 'install'],
    );

    return {};
  }

  async #sourceOf({
    attempt,
    last,
    now,
  }: RpcMethodParams<'recovery.found'>): Promise<SeedSource & Pick<Successor, 'backupHash'>> {
    if (last === null) {
      const upload = this.#upload;
      if (upload?.attempt !== attempt) {
        throw refusal(`${this.#id} has dropped the backup, because its connection closed.`);
      }
      this.#upload = null;
      const { description, machine } = upload.loader.end();
      return {
        machine,
        index: description.last.index,
        time: description.time,
        backupHash: description.keysHash,
      };
    }

    const own = this.#state();
    if (own.last.index !== last.index || own.last.term !== last.term) {
      throw refusal(`The log of ${this.#id} has changed.`);
    }

    return { machine: await this.#applyWholeLog(), index: last.index, time: own.lastTime ?? now };
  }

  async #applyWholeLog(): Promise<KvMachine> {
    const replica = this.#options.replica();
    this.#commitIndex ??= describeLog(replica).commitIndex;
    for (let stalledMs = 0; stalledMs < STALLED_MS;) {
      this.#assertAvailable();
      const machine = replica.applyWholeLog();
      if (machine !== null) return machine;
      const { appliedIndex } = replica;
      await sleep(this.#options.host.clock, POLL_MS);
      stalledMs = replica.appliedIndex === appliedIndex ? stalledMs + POLL_MS : 0;
    }

    throw refusal(
      `${this.#id} cannot apply its log. Save its data with backup --from ${this.#id}, and restart it.`,
    );
  }

  async #switchTo(successor: Successor, steps: RecoveryRecord['steps']): Promise<void> {
    const { host, onSwitch } = this.#options;
    await this.#store({
      configuredId: this.#record.configuredId,
      successor,
      keptIn: nameOldData(host.clock),
      steps,
    });
    this.#isStopped = true;
    onSwitch();
  }

  async #store(record: RecoveryRecord): Promise<void> {
    const { disk, host, loaded, onFatal } = this.#options;
    try {
      await writeRecoveryRecord({ disk, files: this.#options.host.files }, loaded.dataDir, record);
      this.#record = record;
    } catch (error) {
      // If only the last sync has failed, the next start may find either record, so the node can
      // act on neither.
      const found = readRecoveryRecord(host.files, loaded);
      if (
        clusterIdOf(found) === clusterIdOf(record) &&
        found.departure?.attempt === record.departure?.attempt
      ) {
        onFatal(toStorageError(toError(error), loaded.dataDir));
      }
      throw error;
    }
  }

  async #exclusively<T>(run: () => Promise<T>): Promise<T> {
    this.#assertAvailable();
    if (this.#step !== null) throw this.#overtaken();

    const step = run();
    this.#step = step;
    try {
      return await step;
    } catch (error) {
      if (error instanceof RpcError || error instanceof InvariantViolation) throw error;
      const detail = `${this.#id} has failed: ${errorMessageOf(error)}.`;
      throw systemErrorCodeOf(error) === 'ENOSPC'
        ? new RpcError('STORAGE_FULL', { detail })
        : refusal(detail);
    } finally {
      this.#step = null;
    }
  }

  #assertAvailable(): void {
    if (this.#isStopped) throw new RpcError('SHUTTING_DOWN');
    // Only local clusters enable faults. Their commands take the cluster id from the cluster's
    // folder.
    if (this.#options.loaded.config.faults?.enabled === true) {
      throw refusal(
        `${this.#id} belongs to a local cluster. Stop it, and run the command without --live.`,
      );
    }
  }

  #overtaken(): RpcError {
    return refusal(`Another restore or recovery has reached ${this.#id} in the meantime.`);
  }
}
