/**
 * Maintenance of an etcd cluster over the network: compaction, defragmentation, alarms, leadership
 * and members.
 */

import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '../../base/brand.ts';
import { ClusterError, errorMessageOf } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { ClientDeadline } from '../../client/waiting/deadline.ts';
import type { ActionHandlers } from '../../cluster/action-handlers.ts';
import type {
  ActionOptions,
  ClusterActionResult,
  MembershipChangeAction,
} from '../../cluster/actions.ts';
import { formatHostAndPort } from '../../hosting/system/machine-address.ts';
import { findFreePorts } from '../../hosting/system/ports.ts';
import type { MethodName, ResponseOf } from '../../protocol/etcd/services.ts';
import { listAlarms } from './alarms.ts';
import { ETCD_DEADLINE_MS, type EtcdCaller, type EtcdCallOptions } from './caller.ts';
import type { EtcdClusterObserver } from './cluster-observer.ts';
import type { EtcdMember } from './members.ts';
import type { Request } from './transport/channel.ts';
import { fromHex, toHex } from './transport/transport.ts';

/**
 * The member rewrites its whole database and answers nothing meanwhile: 15 s for 4 GB were
 * reported.
 */
const SLOW_CALL = { deadlineMs: 600_000, retryForMs: ETCD_DEADLINE_MS };
const PROGRESS_MS = 5_000;
const CHECK_MS = 3_000;
const LEADER_MS = 5_000;
const CHANGE_MS = 10_000;
const ANY_READ = { key: Buffer.of(0), count_only: true };

export interface MaintenanceContext extends ActionOptions {
  readonly caller: EtcdCaller;
  readonly observer: EtcdClusterObserver;
}

/** Each handler throws a ClusterError or an RpcError that gives the reason. */
export function maintenanceHandlers(cluster: MaintenanceContext): ActionHandlers {
  const done = (text: string): ClusterActionResult => ({ text, fault: null });
  return {
    'transfer-leadership': ({ to }, options) =>
      moveLeader({ ...cluster, ...options }, to).then(done),
    'member-changes': async (action, options) => ({
      ...(await changeMembers({ ...cluster, ...options }, action)),
      fault: null,
    }),
    compaction: ({ revision }, options) => compact({ ...cluster, ...options }, revision).then(done),
    defragmentation: ({ nodes }, options) =>
      defragment({ ...cluster, ...options }, nodes).then(done),
    alarms: (_, options) => disarm({ ...cluster, ...options }).then(done),
  };
}

function change<M extends MethodName>(
  { caller, signal }: MaintenanceContext,
  method: M,
  request: Request<M>,
  options: EtcdCallOptions = {},
): Promise<ResponseOf<M>> {
  return caller.call(method, request, {
    changes: true,
    needsLeader: true,
    deadlineMs: CHANGE_MS,
    signal,
    ...options,
  });
}

/**
 * Disarms all alarms of an etcd cluster one by one, since etcd has no call that disarms all of
 * them.
 */
async function disarm(context: MaintenanceContext): Promise<string> {
  const { caller, observer } = context;
  const done: string[] = [];
  for (const { alarm, memberId } of await listAlarms(caller, CHANGE_MS)) {
    const type = alarm === 'no-space' ? 'NOSPACE' : 'CORRUPT';
    await change(context, 'Alarm', {
      action: 'DEACTIVATE',
      memberID: fromHex(memberId),
      alarm: type,
    });
    done.push(
      `${type} of ${caller.members.find((member) => member.memberId === memberId)?.id ?? memberId}`,
    );
  }

  await observer.refresh(LEADER_MS);
  return done.length === 0 ? 'there is no alarm' : `disarmed ${done.join(', ')}`;
}

async function moveLeader(context: MaintenanceContext, to: NodeId): Promise<string> {
  const { observer } = context;
  const target = memberNamed(context, to);
  const leader = await findLeader(context);
  if (leader === to) throw new ClusterError(`${to} is already the leader.`);
  if (target.isLearner) throw new ClusterError(`${to} is a learner: it cannot become leader.`);

  const { unknown } = observer.store.node(leader) ?? {};
  if (unknown !== undefined && observer.store.node(leader)?.state !== 'up') {
    throw new ClusterError(
      `Only the leader ${leader} can transfer its leadership, and it cannot be asked (${unknown}). Add it to --endpoints.`,
    );
  }

  observer.events.noteTransfer(to);
  await change(context, 'MoveLeader', { targetID: fromHex(target.memberId) }, { node: leader });
  return `asked ${leader} to transfer leadership to ${to}`;
}

async function findLeader({ observer }: MaintenanceContext): Promise<NodeId> {
  if (observer.store.status.leader === null) await observer.refresh(LEADER_MS);
  const { leader } = observer.store.status;
  if (leader === null) throw new ClusterError('There is no leader now.');
  return leader;
}

async function compact(context: MaintenanceContext, revision: number | null): Promise<string> {
  const below =
    revision ??
    (await context.caller.call('Range', ANY_READ, { signal: context.signal })).header?.revision;
  await waitFor(
    context,
    'the compaction',
    change(context, 'Compact', { revision: below, physical: true }, SLOW_CALL),
  );
  return `compacted: revisions below ${below} are deleted; run defragment to free their space`;
}

/** Waits for a call that may take minutes, and reports meanwhile that it still waits. */
function waitFor<T>(
  { onProgress }: MaintenanceContext,
  what: string,
  call: Promise<T>,
): Promise<T> {
  const start = performance.now();
  const report = (): void =>
    onProgress?.(
      `still waiting for ${what} after ${Math.round((performance.now() - start) / 1_000)} s`,
    );
  const timer = setInterval(report, PROGRESS_MS);
  return call.finally(() => clearInterval(timer));
}

/**
 * Defragments the followers first and the leader last. Skips members that do not answer, and stops
 * at the first other failure or at an interrupt. Unless all members were defragmented, it throws an
 * error that names those that were.
 */
async function defragment(context: MaintenanceContext, nodes: readonly NodeId[]): Promise<string> {
  const { observer, onProgress, signal } = context;
  const interruptible = new ClientDeadline(Number.POSITIVE_INFINITY, signal);
  const answers = async (node: NodeId): Promise<boolean> =>
    !interruptible.cancelled &&
    (await interruptible.within(observer.refreshMember(node, CHECK_MS))) === true;

  if (observer.store.status.leader === null) await interruptible.within(observer.refresh(CHECK_MS));
  const { leader } = observer.store.status;
  const order = nodes.toSorted((one, other) => Number(one === leader) - Number(other === leader));
  const done: string[] = [];
  const problems: string[] = [];
  const summary = (...more: readonly string[]): string => {
    const count = `Defragmented only ${done.length} of ${nodes.length} members: ${done.join(', ')}`;
    return `${[done.length === 0 ? 'No member was defragmented' : count, ...problems, ...more].join('. ')}.`;
  };

  for (const [at, node] of order.entries()) {
    // A member may have stopped while an earlier one was defragmented.
    const isReady = observer.store.node(node)?.state === 'up' && (await answers(node));
    if (interruptible.cancelled) throw new ClusterError(summary());
    if (!isReady) {
      onProgress?.(`skipping ${node}: ${observer.describeSilence(node)}`);
      problems.push(`Skipped ${node}: ${observer.describeSilence(node)}`);
      continue;
    }
    const before = formatByteSize(databaseBytes(context, node));
    onProgress?.(`defragmenting ${node} (${at + 1} of ${order.length})`);
    try {
      await waitFor(
        context,
        node,
        change(context, 'Defragment', {}, { ...SLOW_CALL, node, needsLeader: false }),
      );
    } catch (error) {
      const cause = interruptible.cancelled ? '' : `: ${errorMessageOf(error)}`;
      const isUnknown = error instanceof RpcError && error.outcome === 'unknown';
      const detail = summary(
        `${node} ${isUnknown ? 'received the request, and may still run it' : 'was not defragmented'}${cause}`,
      );
      const lacksQuorum =
        leader === null && error instanceof RpcError && error.kind === 'NO_QUORUM';
      throw lacksQuorum ? new RpcError('NO_QUORUM', { detail }) : new ClusterError(detail);
    }
    done.push(
      (await answers(node))
        ? `${node} ${before} to ${formatByteSize(databaseBytes(context, node))}`
        : node,
    );
    // The next member starts only when this one serves again, so that only one is missing at a
    // time.
    if (!order.slice(at + 1).some((next) => observer.store.node(next)?.state === 'up')) continue;
    await waitFor(context, `${node} to serve again`, waitUntilServing(context, node)).catch(
      (error: unknown) => {
        if (interruptible.cancelled) return;
        const detail = summary(
          `${node} serves no reads, so the others were not asked: ${errorMessageOf(error)}`,
        );
        throw error instanceof RpcError
          ? new RpcError(error.kind, { ...error.data, detail })
          : error;
      },
    );
  }

  if (problems.length > 0) throw new ClusterError(summary());
  return `defragmented ${done.join(', ')}`;
}

function databaseBytes({ observer }: MaintenanceContext, id: NodeId): number {
  return observer.store.node(id)?.database?.allocatedBytes ?? 0;
}

async function waitUntilServing(
  { caller, signal }: MaintenanceContext,
  node: NodeId,
): Promise<void> {
  // Learners answer no linearizable read.
  const serializable = caller.members.some(({ id, isLearner }) => id === node && isLearner);
  await caller.call(
    'Range',
    { ...ANY_READ, serializable },
    { node, deadlineMs: CHANGE_MS, signal },
  );
  await sleep(100);
}

function memberNamed({ caller }: MaintenanceContext, node: NodeId): EtcdMember {
  const member = caller.members.find(({ id }) => id === node);
  if (member === undefined) throw new ClusterError(`There is no member ${node} in this cluster.`);
  return member;
}

type MemberChangeResult = Pick<ClusterActionResult, 'text' | 'notes'>;

async function changeMembers(
  context: MaintenanceContext,
  action: MembershipChangeAction,
): Promise<MemberChangeResult> {
  const result = await applyMemberChange(context, action).catch((error: unknown) => {
    if (error instanceof RpcError && error.kind === 'INVALID_PARAMS') {
      throw new RpcError('MEMBERSHIP_REFUSED', { detail: error.message });
    }
    if (error instanceof RpcError && error.outcome === 'unknown') {
      throw new RpcError(error.kind, { ...error.data, reason: 'member-change' });
    }
    throw error;
  });

  // The only endpoint may be the member that was removed.
  await context.observer.readMembers(LEADER_MS / 5).catch(() => undefined);
  return result;
}

async function applyMemberChange(
  context: MaintenanceContext,
  action: MembershipChangeAction,
): Promise<MemberChangeResult> {
  switch (action.type) {
    case 'add-member':
      return addMember(context, action);
    case 'remove-member': {
      const { memberId, url } = memberNamed(context, action.node);
      // A member may stop before it answers the call that removes it, so the others are tried
      // first.
      context.caller.noteFailure(url);
      await change(context, 'MemberRemove', { ID: fromHex(memberId) });
      return { text: `removed ${action.node}` };
    }
    case 'promote-member':
      await change(context, 'MemberPromote', {
        ID: fromHex(memberNamed(context, action.node).memberId),
      });
      return { text: `${action.node} votes now` };
    case 'update-member': {
      const { memberId } = memberNamed(context, action.node);
      if (action.address === null) {
        throw new ClusterError(
          `On etcd, give the new peer address: member update ${action.node}=HOST:2380`,
        );
      }
      const url = peerUrl(context, action.address);
      await change(context, 'MemberUpdate', { ID: fromHex(memberId), peerURLs: [url] });
      return { text: `${action.node} is expected at ${url}` };
    }
  }
}

/**
 * Adds a member to an etcd cluster as a learner: a voter that has not started could cost the
 * quorum.
 */
async function addMember(
  context: MaintenanceContext,
  action: MembershipChangeAction & { readonly type: 'add-member' },
): Promise<MemberChangeResult> {
  const { address } = action;
  if (address === null) throw new ClusterError(await askForAddress(context, action.node));

  const url = peerUrl(context, address);
  const name = action.node ?? 'NAME';
  const peers = context.caller.members.flatMap((each) =>
    each.peerUrls.map((peer) => `${each.name || each.id}=${peer}`),
  );

  // etcd refuses to listen on a host name.
  const canListen = isIP(address.host) !== 0 || address.host === 'localhost';
  const start = [
    `etcd --name ${name} --initial-cluster-state existing`,
    `--listen-peer-urls ${canListen ? url : peerUrl(context, { ...address, host: '0.0.0.0' })}`,
    ...(isLocal(context) ? [await localClientFlags(address.port)] : []),
    `--initial-advertise-peer-urls ${url} --initial-cluster ${[...peers, `${name}=${url}`].join(',')}`,
  ].join(' ');

  const { member } = await change(context, 'MemberAdd', { peerURLs: [url], isLearner: true });
  const id = toHex(member?.ID ?? 0);
  return {
    text: `added a learner (${id}). Start it with: ${start}; then: member promote ${name}`,
    notes: [
      `Until it has started, it is listed by its id. To take it out again: member remove ${id}`,
      ...(isLocal(context)
        ? ['Link faults are refused while it is a member, because it has no proxy.']
        : []),
    ],
  };
}

const isLocal = ({ observer }: MaintenanceContext): boolean => observer.store.status.dir !== null;

/** Another etcd on this machine may use the default client port. */
async function localClientFlags(peerPort: number): Promise<string> {
  const url = `http://127.0.0.1:${(await findFreePorts(2)).find((port) => port !== peerPort)}`;
  return `--listen-client-urls ${url} --advertise-client-urls ${url}`;
}

async function askForAddress(context: MaintenanceContext, node: NodeId | null): Promise<string> {
  const last = Math.max(
    0,
    ...context.caller.members.map(({ id }) => Number(/^n(\d+)$/.exec(id)?.[1] ?? 0)),
  );
  const example = isLocal(context)
    ? `${node ?? `n${last + 1}`}=127.0.0.1:${(await findFreePorts(1))[0]}`
    : `${node ?? 'NAME'}=HOST:2380`;
  return `On etcd, you start the new member yourself, so it needs a name and a peer address: member add ${example}`;
}

function peerUrl(
  { caller }: MaintenanceContext,
  address: { readonly host: string; readonly port: number },
): string {
  const isSecure = caller.members.some(({ peerUrls }) =>
    peerUrls.some((url) => url.startsWith('https:')),
  );
  return `${isSecure ? 'https' : 'http'}://${formatHostAndPort(address)}`;
}
