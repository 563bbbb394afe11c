/** The members and their state, as etcd's Cluster and Maintenance services report them. */

import type { NodeId } from '../../../base/brand.ts';
import { type Clock, sleep } from '../../../base/clock.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { ClusterMember } from '../../../protocol/calls/answers.ts';
import { parseRpcResult } from '../../../protocol/calls/check.ts';
import { deriveEtcdId } from '../../../protocol/etcd/derived-id.ts';
import type * as etcd from '../../../protocol/etcd/generated/messages.ts';
import { type Init, toInt64 } from '../../../protocol/etcd/schema.ts';
import type { MemberStatus } from '../../../protocol/status/status.ts';
import type { Forwarder } from '../api/forwarder.ts';
import type { NodeAdminService, NodeKvService } from '../api/service.ts';
import { etcdError, ownError } from './errors.ts';
import { meaningOf } from './requests.ts';

/** The version that is reported to clients. 3.7 would promise RangeStream, which is not served. */
export const ETCD_VERSION = '3.6.6';
/** etcd reports the versions of its cluster and of its storage without a patch level. */
export const ETCD_MINOR_VERSION = '3.6.0';
/** How long another member may take to report its status. */
const REQUEST_MS = 500;
const LEARN_EVERY_MS = 500;
const POLL_MS = 10;

export interface EtcdClusterOptions {
  readonly clock: Clock;
  readonly self: NodeId;
  readonly clusterId: string;
  readonly service: Pick<NodeKvService, 'members' | 'leader' | 'status'>;
  readonly admin: Pick<NodeAdminService, 'transfer'>;
  readonly forwarder: Pick<Forwarder, 'call'>;
}

type Report = Pick<MemberStatus, 'etcdApi' | 'fullDisk' | 'shortage' | 'divergence'>;

export class EtcdCluster {
  readonly #options: EtcdClusterOptions;
  /** The last report of each member, so that a member that is down keeps its URL. */
  readonly #reports = new Map<NodeId, Report>();
  readonly ids: Pick<etcd.ResponseHeader, 'cluster_id' | 'member_id'>;

  constructor(options: EtcdClusterOptions) {
    this.#options = options;
    this.ids = { cluster_id: this.#idOf(''), member_id: this.#idOf(options.self) };
  }

  #idOf(name: string): etcd.Int64 {
    return toInt64(deriveEtcdId(this.#options.clusterId, name));
  }

  /**
   * `isPlain`: the caller uses no TLS, which members on loopback allow. It gets URLs that it can
   * use.
   */
  async members(isPlain: boolean): Promise<Init<etcd.MemberListResponse>> {
    const members = this.#options.service.members();
    // A member that is known already is not waited for.
    const queries = members.map((member) => ({
      isKnown: this.#reports.has(member.id),
      done: this.#query(member),
    }));

    await Promise.all(queries.map(({ isKnown, done }) => isKnown || done));
    return {
      members: members.map(({ id, url, role }) => {
        const reported = this.#reports.get(id)?.etcdApi?.url;
        const clientURLs =
          reported === undefined ? [] : [isPlain ? reported.replace(/^https:/, 'http:') : reported];
        return {
          ID: this.#idOf(id),
          name: id,
          peerURLs: [url],
          clientURLs,
          isLearner: role === 'learner',
        };
      }),
    };
  }

  /**
   * Asks new members for their URLs until `signal` is aborted, so that the first list of members
   * has them.
   */
  async learn(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    for (
      await sleep(clock, LEARN_EVERY_MS, signal);
      !signal.aborted;
      await sleep(clock, LEARN_EVERY_MS, signal)
    ) {
      const unknown = this.#options.service.members().filter(({ id }) => !this.#reports.has(id));
      await Promise.all(unknown.map((member) => this.#query(member, LIMITS.requestDeadlineMs)));
    }
  }

  async #query(member: ClusterMember, timeoutMs = REQUEST_MS): Promise<void> {
    const { self, service, forwarder } = this.#options;
    try {
      const status =
        member.id === self
          ? service.status()
          : parseRpcResult(
              'node.status',
              await forwarder.call(member, 'node.status', {}, timeoutMs),
            );
      this.#reports.set(member.id, status);
    } catch {
      // The last report stays valid.
    }
  }

  status(): Init<etcd.StatusResponse> {
    const status = this.#options.service.status();
    const { leader, dataBytes = 0, quotaBytes } = status;

    // Tools take a size of 0 for a failure.
    const dbSize = Math.max(1, dataBytes);
    const alarms = alarmsOf(status).map(
      (alarm) => `memberID:${this.ids.member_id} alarm:${alarm} `,
    );

    return {
      version: ETCD_VERSION,
      storageVersion: ETCD_MINOR_VERSION,
      downgradeInfo: { enabled: false },
      dbSize,
      dbSizeQuota: quotaBytes ?? 0,
      dbSizeInUse: dbSize,
      leader: leader === null ? 0 : this.#idOf(leader),
      raftIndex: status.commitIndex,
      raftTerm: status.term,
      raftAppliedIndex: status.appliedIndex,
      errors: [...(leader === null ? [etcdError('noLeader').message] : []), ...alarms],
      isLearner: status.configuration.learners.includes(status.id),
    };
  }

  /** As in etcd, `memberID` does not select. */
  async alarms({ action, alarm }: etcd.AlarmRequest): Promise<Init<etcd.AlarmResponse>> {
    if (action !== 'GET') {
      throw ownError(
        'unimplemented',
        'alarms cannot be set or cleared: they end when their cause is fixed; see: raftkv-tui doctor',
      );
    }

    const wanted = meaningOf(
      'alarm',
      { NONE: null, NOSPACE: 'NOSPACE', CORRUPT: 'CORRUPT' },
      alarm,
    );

    const members = this.#options.service.members();
    await Promise.all(members.map((member) => this.#query(member)));
    const all = members.flatMap(({ id }) =>
      alarmsOf(this.#reports.get(id) ?? {}).map((it) => ({ memberID: this.#idOf(id), alarm: it })),
    );

    return { alarms: all.filter((it) => wanted === null || it.alarm === wanted) };
  }

  async moveLeader({ targetID }: etcd.MoveLeaderRequest, deadlineMs: number): Promise<void> {
    const { self, service, admin, clock } = this.#options;
    if (service.leader()?.id !== self) throw etcdError('notLeader');

    const target = service
      .members()
      .find(({ id, role }) => role === 'voter' && this.#idOf(id) === targetID);
    if (target === undefined) throw etcdError('badTransferee');

    if (target.id !== self) admin.transfer(target.id);
    for (
      const until = clock.now() + deadlineMs;
      service.leader()?.id !== target.id;
      await sleep(clock, POLL_MS)
    ) {
      if (clock.now() > until) throw etcdError('timedOut');
    }
  }
}

export function alarmsOf({
  fullDisk,
  shortage,
  divergence,
}: Report): readonly ('NOSPACE' | 'CORRUPT')[] {
  return [
    ...(fullDisk !== undefined || shortage?.refusesWrites === true ? (['NOSPACE'] as const) : []),
    ...(divergence?.stopped === true ? (['CORRUPT'] as const) : []),
  ];
}
