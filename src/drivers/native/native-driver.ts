/**
 * The driver through which the console and the commands control a cluster of real node processes.
 */

import { existsSync } from 'node:fs';
import type { LogIndex, NodeId } from '../../base/brand.ts';
import { ClusterError, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { formatDuration } from '../../base/text/duration.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type { KvClient } from '../../client/kv-client.ts';
import {
  type ActionHandlers,
  groupsOf,
  runHandler,
  throwIfInterrupted,
} from '../../cluster/action-handlers.ts';
import type {
  ActionGroup,
  ClusterAction,
  ClusterActionResult,
  RepairAction,
} from '../../cluster/actions.ts';
import type { ClusterAudit, LogReadOptions } from '../../cluster/audit-report.ts';
import { LiveChecks } from '../../cluster/checks/live-checks.ts';
import type {
  ClientList,
  ClusterDriver,
  ClusterEvent,
  ClusterStatus,
  KeyStorageUsageByPrefix,
  MessageFeed,
  ObservedNode,
  UsageOptions,
} from '../../cluster/driver.ts';
import { isClientFaultAction } from '../../cluster/faults/client-faults.ts';
import {
  type FaultAction,
  isLastingFaultAction,
  type LastingFaultAction,
} from '../../cluster/faults/cluster-faults.ts';
import { limitToReadableKeys, readReadableUsage } from '../../cluster/keys/readable-keys.ts';
import type { DriverChecks } from '../../cluster/safety-checks.ts';
import { addLogRowFacts } from '../../cluster/status/add-facts.ts';
import { ClusterStatusStore } from '../../cluster/status/status-store.ts';
import type { TraceTap } from '../../cluster/trace/trace-tap.ts';
import { listVoters } from '../../cluster/voters.ts';
import { operatorFolderPaths } from '../../hosting/deploy/operator-folder.ts';
import { changeRemoteClusterMembers } from '../../hosting/deploy/remote-members.ts';
import { stopAllNodes } from '../../hosting/local/launch/lifecycle.ts';
import { changeLocalClusterMembers } from '../../hosting/local/launch/local-members.ts';
import { refillNodeFromLeader } from '../../hosting/local/launch/refill.ts';
import { spawnFaultExpiryGuard } from '../../hosting/local/processes/guard-process.ts';
import { findNodeProcess } from '../../hosting/local/processes/processes.ts';
import { saveLastCopies } from '../../hosting/local/saving/last-copies.ts';
import type { LogRow } from '../../protocol/status/status.ts';
import { listClients, readUsage, warnOfUnknownClient } from './callers.ts';
import { ClusterWatch } from './cluster-watch.ts';
import { MemberTracker } from './member-tracker.ts';
import type {
  LocalDriverOptions,
  NativeDriverOptions,
  RemoteDriverOptions,
} from './native-driver-options.ts';
import { TraceWatch } from './trace-watch.ts';
import { trustDisks } from './trust-disks.ts';

const NO_LOCAL_NODES =
  'Faults and process control need nodes that raftkv-tui start has launched on this machine, selected with --cluster NAME.';
const NO_DATABASE_FILE =
  'This store keeps its data in memory: there is no database file to compact, to defragment or to fill up.';

export class NativeDriver implements ClusterDriver {
  readonly kv: KvClient;
  readonly clusterId: string | undefined;
  readonly kvAt: ClusterDriver['kvAt'];
  readonly actionGroups: readonly ActionGroup[];
  readonly checks: DriverChecks | undefined;
  readonly detach: (() => void) | undefined;
  readonly ownFaults: ClusterDriver['ownFaults'];
  readonly saveLastCopies: ClusterDriver['saveLastCopies'];
  readonly #handlers: ActionHandlers;
  readonly #client: ClusterClient;
  readonly #checks: LiveChecks;
  readonly #statuses: ClusterStatusStore;
  readonly #watch: ClusterWatch;
  readonly #local: LocalDriverOptions | null;
  readonly #remote: RemoteDriverOptions | null;
  readonly #members: MemberTracker;
  readonly #watches: boolean;
  #ownsNodes: boolean;
  #traces: TraceWatch | null = null;
  #hasPolled = false;
  #closing: Promise<void> | null = null;

  constructor({
    start,
    clusterId,
    client,
    callAt,
    local,
    remote = null,
    watch,
    ownsNodes,
  }: NativeDriverOptions) {
    this.clusterId = clusterId;
    this.#client = client;
    this.#checks = new LiveChecks({
      // The checks read every entry of every node, and need no commands, which would triple the
      // size of the rows.
      logRows: (node, from, limit) => this.#client.logRows(node, from, limit, { retry: false }),
      onBreach: (text) => this.#watch.breach(text),
    });

    const offer = (kv: KvClient): KvClient =>
      limitToReadableKeys(watch ? this.#checks.watched(kv) : kv, start.limitedToken);
    this.kv = offer(client);
    this.kvAt = callAt && ((node) => offer(client.wrap(() => callAt(this.#urlOf(node)))));
    this.checks = watch ? this.#checks : undefined;
    this.detach = local === null ? undefined : () => this.#detach(local);
    this.ownFaults = local?.faults.ownFaults;
    this.saveLastCopies =
      local === null
        ? undefined
        : (nodes, options) => saveLastCopies(local.dir, { ...options, nodes });
    this.#handlers = local === null ? this.#remoteHandlers(remote) : this.#localHandlers(local);
    this.actionGroups = groupsOf(this.#handlers);
    this.#local = local;
    this.#remote = remote;
    this.#watches = watch;
    this.#ownsNodes = ownsNodes;
    this.#statuses = new ClusterStatusStore(start);
    const admin = local?.admin ?? remote?.admin;
    const clients = admin === undefined ? [client] : [client, admin];
    this.#members = new MemberTracker({ clients, statuses: this.#statuses, local });
    const options = {
      client,
      statuses: this.#statuses,
      members: this.#members,
      dir: start.dir,
      checks: this.#checks,
    };

    this.#watch = new ClusterWatch({
      ...options,
      routeOf: remote?.routeOf,
      onPoll: () => void this.#endDueFaults(),
    });

    if (watch) this.#watch.start();
  }

  readonly ownsNodes = (): boolean => this.#ownsNodes;

  readonly status = (): ClusterStatus => this.#statuses.status;

  #urlOf(node: NodeId): string {
    const url = this.#statuses.node(node)?.url;
    if (url === undefined) throw new ClusterError(`There is no node ${node}.`);
    return url;
  }

  readonly poll = (): Promise<void> => this.#watch.poll();

  /**
   * Requests the status of all nodes. Never rejects: a node that does not respond keeps its old
   * status.
   */
  readonly refresh = async (timeoutMs: number): Promise<void> => {
    await this.#watch.poll();
    await this.#pollAll(timeoutMs);

    // On a slow machine, the first call spends its time on loading code and connecting.
    if (!this.#hasPolled) {
      await this.#pollAll(2 * timeoutMs, isSilent);
      await this.#pollLateRelays(timeoutMs);
    }

    this.#hasPolled = true;
    const { leader } = this.#statuses.status;
    const status = this.#statuses.status.nodes.find(({ id }) => id === leader)?.status ?? null;
    if (status !== null && (await this.#members.onStatus(status))) await this.#pollAll(timeoutMs);
    await this.#watch.awaitAnswers('prompt');
  };

  /**
   * A relay starts only after the direct attempt's head start, so the deadline of a call may pass
   * while it still connects.
   */
  async #pollLateRelays(timeoutMs: number): Promise<void> {
    const silent = this.#statuses.status.nodes.filter(isSilent);
    await Promise.all(
      silent.map(async ({ id }) => {
        if (await this.#remote?.awaitRelay?.(id)) {
          await this.#pollAll(timeoutMs, (node) => node.id === id);
        }
      }),
    );
  }

  async #pollAll(
    timeoutMs: number,
    isWanted: (node: ObservedNode) => boolean = () => true,
  ): Promise<void> {
    const sentAt = performance.now();
    await Promise.all(
      this.#statuses.status.nodes.filter(isWanted).map(async ({ id, state }) => {
        if (this.#local !== null && state !== 'up') return;
        try {
          this.#watch.noteStatus(
            id,
            await this.#client.status(id, { deadlineMs: timeoutMs, retry: false }),
          );
        } catch (error) {
          if ((this.#statuses.node(id)?.seenAt ?? 0) < sentAt) this.#watch.noteFailure(id, error);
        }
      }),
    );
  }

  readonly audit = async (timeoutMs: number, reading?: LogReadOptions): Promise<ClusterAudit> => {
    const { auditCluster } = await import('./audit.ts');
    await this.#watch.awaitAnswers('all');
    const audit = await auditCluster(
      this.#local?.admin ?? this.#remote?.admin ?? this.#client,
      this.#statuses.status,
      timeoutMs,
      this.#remote?.ownNode,
      reading,
    );
    return { ...audit, replacedNodes: await this.#remote?.findReplacedNodes?.() };
  };

  readonly onStatus = (listener: () => void): (() => void) => this.#statuses.onChange(listener);

  readonly onEvent = (listener: (event: ClusterEvent) => void): (() => void) =>
    this.#watch.onEvent(listener);

  readonly followMessages = (onChange: () => void): MessageFeed => {
    this.#traces = new TraceWatch(
      this.#local?.admin ?? this.#remote?.admin ?? this.#client,
      this,
      onChange,
    );
    return this.#traces;
  };

  readonly tapMessages = (node: NodeId, tap: TraceTap): (() => void) =>
    this.#traces?.tap(node, tap) ?? (() => {});

  readonly logRows = async (
    node: NodeId,
    from: LogIndex,
    limit: number,
  ): Promise<readonly LogRow[]> => {
    const params = { from, limit: Math.min(limit, 256), commands: true };
    const { rows } = await this.#client.call('node.log', params, { node, retry: false });
    return rows.map(addLogRowFacts);
  };

  readonly usage = async (
    prefix: string,
    options: UsageOptions = {},
  ): Promise<KeyStorageUsageByPrefix> => {
    const leader = await this.#findLeader();
    const { separators } = options;
    return readReadableUsage(this.status().limitedToken, { parent: prefix, separators }, (part) =>
      readUsage(this.#client, this.status(), leader, part, options),
    );
  };

  readonly clients = (): Promise<ClientList> => listClients(this.#client, this.status());

  /** Rejects with a ClusterError, or with an RpcError from a node. */
  readonly act: ClusterDriver['act'] = async (action, options): Promise<ClusterActionResult> => {
    const known = new Set(this.#statuses.status.nodes.map(({ id }) => id));
    const stranger = nodesNamed(action).find((node) => !known.has(node));
    const mayBeGone = action.type === 'remove-member' && this.hasFolderOf(action.node);
    if (stranger !== undefined && !mayBeGone) {
      throw new ClusterError(`There is no node ${stranger} in this cluster.`);
    }
    const result = await (runHandler(this.#handlers, action, options) ?? this.#refuse(action));
    await this.#watch.poll();
    return result;
  };

  readonly hasFolderOf = (node: string): boolean => {
    const dir = this.#remote?.operatorDir ?? null;
    return dir !== null && existsSync(operatorFolderPaths.config(dir, node));
  };

  readonly close = (): Promise<void> => {
    this.#closing ??= this.#close();
    return this.#closing;
  };

  #detach(local: LocalDriverOptions): void {
    this.#ownsNodes = false;
    local.guard?.keepNodes();
  }

  #localHandlers(local: LocalDriverOptions): ActionHandlers {
    const faults = (action: FaultAction | RepairAction): Promise<ClusterActionResult> =>
      this.#runFault(local, action);
    return {
      'process-faults': faults,
      'link-faults': faults,
      'client-faults': async (action) => {
        const done = await faults(action);
        const name = isClientFaultAction(action) ? action.client : null;
        return name === null
          ? done
          : { ...done, notes: warnOfUnknownClient(name, await this.clients()) };
      },
      'node-faults': faults,
      ...(local.file.options.operationLog === true && { 'power-loss': faults }),
      'transfer-leadership': ({ to }, { signal }) => this.#transfer(local.admin, to, signal),
      elections: ({ node }) => this.#campaign(local.admin, node),
      'member-changes': (action, { signal }) =>
        changeLocalClusterMembers({ ...local, signal }, action),
      refill: ({ node }, { signal }) =>
        refillNodeFromLeader(
          {
            ...local,
            file: this.#members.file ?? local.file,
            client: this.#client,
            voters: listVoters(this.status()),
            signal,
          },
          node,
        ),
      trust: ({ nodes }, { signal }) => this.#trust(local.admin, nodes, signal),
      'stop-cluster': () => stop(local),
    };
  }

  /** These actions need only an admin token, not the folder of the nodes. */
  #remoteHandlers(remote: RemoteDriverOptions | null): ActionHandlers {
    if (remote === null) return {};
    const nodes = (): readonly ObservedNode[] => this.#statuses.status.nodes;
    return {
      'transfer-leadership': ({ to }, { signal }) =>
        this.#transfer(remote.admin, to, signal).catch(askForAdminToken),
      elections: ({ node }) => this.#campaign(remote.admin, node).catch(askForAdminToken),
      trust: (action, { signal }) =>
        this.#trust(remote.admin, action.nodes, signal).catch(askForAdminToken),
      'member-changes': (action, { signal }) =>
        changeRemoteClusterMembers({ ...remote, nodes, signal }, action).catch(askForAdminToken),
    };
  }

  async #refuse(action: ClusterAction): Promise<ClusterActionResult> {
    if (['compact', 'defragment', 'disarm'].includes(action.type)) {
      throw new ClusterError(NO_DATABASE_FILE);
    }
    // The fault controller refuses this one, and names the node that has no operation log.
    if (action.type === 'power-loss' && this.#local !== null) {
      return this.#setFault(this.#local, action);
    }
    throw new ClusterError(NO_LOCAL_NODES);
  }

  #runFault(
    local: LocalDriverOptions,
    action: FaultAction | RepairAction,
  ): Promise<ClusterActionResult> {
    if (isLastingFaultAction(action)) return this.#setFault(local, action);
    if (action.type === 'rot') return this.#rot(local, action);
    if (action.type === 'stall') return this.#stall(local, action.nodes, action.stallMs);
    return this.#repair(local, action);
  }

  async #repair(local: LocalDriverOptions, action: RepairAction): Promise<ClusterActionResult> {
    const started: NodeId[] = [];
    const result = await local.faults.repair(action, (nodes) => started.push(...nodes));
    if (started.length === 0) return result;
    const { waitForStart } = await import('../../hosting/local/launch/wait-for-start.ts');
    await waitForStart(local.dir, local.admin, started);
    return result;
  }

  async #setFault(
    local: LocalDriverOptions,
    action: LastingFaultAction,
  ): Promise<ClusterActionResult> {
    await local.guard?.stand();
    const result = await local.faults.set(action);
    // A fault with a time limit must be healed when it expires. A driver that watches the cluster
    // does that itself; otherwise a separate guard process does.
    if (result.fault !== null && action.forMs !== null && !this.#watches) {
      await spawnFaultExpiryGuard(local.dir, result.fault, Date.now() + action.forMs);
    }
    return result;
  }

  async #rot(
    local: LocalDriverOptions,
    action: Extract<ClusterAction, { readonly type: 'rot' }>,
  ): Promise<ClusterActionResult> {
    await local.guard?.stand();
    if (!action.force) await this.refresh(1_000);
    const result = await local.faults.rot(action, listVoters(this.status()));
    this.#watch.reportFault(`rot ${action.nodes.join(',')}`, {
      action: 'rot',
      nodes: action.nodes,
    });
    return result;
  }

  async #stall(
    local: LocalDriverOptions,
    nodes: readonly NodeId[],
    ms: number,
  ): Promise<ClusterActionResult> {
    await Promise.all(
      nodes.map((node) => local.admin.admin(node, 'fault.stall', { ms }, { retry: false })),
    );
    const label = `stall ${nodes.join(',')} ${formatDuration(ms)}`;
    this.#watch.reportFault(label, { action: 'stall', nodes, lengthMs: ms });
    await local.faults.recordStall(nodes, ms);
    return { text: `stall ${nodes.join(',')} ${ms}ms`, label, fault: null };
  }

  async #transfer(
    admin: ClusterClient,
    to: NodeId,
    signal?: AbortSignal,
  ): Promise<ClusterActionResult> {
    const leader = await this.#findLeader();
    if (leader === to) throw new ClusterError(`${to} is already the leader.`);
    await this.#requireUp(to, 'become leader');
    throwIfInterrupted(signal);
    await admin.admin(leader, 'cluster.transferLeadership', { to }, { retry: false });
    return { text: `asked ${leader} to transfer leadership to ${to}`, fault: null };
  }

  async #campaign(admin: ClusterClient, node: NodeId): Promise<ClusterActionResult> {
    await this.#requireUp(node, 'start an election');
    await admin.admin(node, 'cluster.campaign', {}, { retry: false });
    return { text: `asked ${node} to start an election`, fault: null };
  }

  async #trust(
    admin: ClusterClient,
    nodes: readonly NodeId[],
    signal?: AbortSignal,
  ): Promise<ClusterActionResult> {
    await this.refresh(1_000);
    for (const node of nodes) await this.#requireUp(node, 'trust its disk');
    throwIfInterrupted(signal);
    return trustDisks(admin, this.#statuses.status, nodes);
  }

  async #requireUp(node: NodeId, purpose: string): Promise<void> {
    const state = (
      this.#local === null
        ? this.#statuses.node(node)
        : await findNodeProcess(this.#local.dir, node)
    )?.state;
    const absence = this.#local === null ? 'not answering' : 'not running';
    if (state !== 'up') {
      throw new ClusterError(
        `${node} is ${state === 'paused' ? state : absence}: it cannot ${purpose}.`,
      );
    }
  }

  async #findLeader(): Promise<NodeId> {
    if (!this.#watches || this.#statuses.status.leader === null) await this.refresh(1_000);
    const { leader } = this.#statuses.status;
    if (leader === null) throw new ClusterError('There is no leader now.');
    return leader;
  }

  /**
   * Only a long-lived driver heals expired faults. For a one-shot command, a guard process does.
   */
  async #endDueFaults(): Promise<void> {
    if (this.#local === null || this.#closing !== null) return;
    const now = Date.now();
    const { faults } = this.#statuses.status;
    const isOvertaken = faults.some(
      ({ kind, nodes, owner }) =>
        kind === 'pause' &&
        owner !== 'cli' &&
        nodes.some((id) => this.#statuses.node(id)?.state !== 'paused'),
    );

    const isDue = faults.some(({ until }) => until !== null && until <= now);
    if (isOvertaken) await this.#local.faults.endOvertakenPauses().catch(() => null);
    if (isDue) await this.#local.faults.expire(now).catch(() => null);
    if (isOvertaken || isDue) await this.#watch.poll();
  }

  async #close(): Promise<void> {
    this.#watch.stop();
    const local = this.#local;
    this.#checks.stop();
    this.#client.close();
    this.#remote?.admin.close();
    if (local === null) return;

    try {
      if (this.#ownsNodes) await stopAllNodes(local.dir);
      else if (local.owner !== 'cli') await local.faults.endOwner(local.owner);
      // If stopping the nodes or healing the faults fails, the guard process is not released: it
      // cleans up when this program ends.
      local.guard?.release();
    } catch (error) {
      // ENOENT while the driver closes: another command has removed the cluster, so there is no
      // node to stop and no fault to heal.
      if (systemErrorCodeOf(error) !== 'ENOENT') throw error;
      local.guard?.release();
    } finally {
      local.admin.close();
    }
  }
}

function askForAdminToken(error: unknown): never {
  if (error instanceof RpcError && error.kind === 'FORBIDDEN' && error.data.reason === undefined) {
    throw new ClusterError('This needs the admin token: give --token-file admin.token.');
  }
  throw error;
}

async function stop(local: LocalDriverOptions): Promise<ClusterActionResult> {
  const stopped = await stopAllNodes(local.dir);
  return {
    text: stopped.length === 0 ? 'no node was running' : `stopped ${stopped.join(', ')}`,
    fault: null,
  };
}

function nodesNamed(action: ClusterAction): readonly NodeId[] {
  switch (action.type) {
    case 'partition':
      return action.groups.flat();
    case 'link':
      return [...action.from, ...action.to];
    case 'transfer':
      return [action.to];
    case 'campaign':
    case 'refill':
    case 'remove-member':
    case 'promote-member':
    case 'update-member':
      return [action.node];
    case 'add-member':
    case 'heal':
    case 'undo':
    case 'compact':
    case 'disarm':
    case 'stop':
      return [];
    default:
      return action.nodes;
  }
}

const isSilent = ({ failureCause }: ObservedNode): boolean => failureCause === 'silent';
