/**
 * Adds, removes and moves members of a local cluster. Each change also starts, stops or restarts a
 * node process.
 */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { asNodeId, type NodeId } from '../../../base/brand.ts';
import { ClusterError } from '../../../base/cluster-error.ts';
import { RpcError } from '../../../base/errors.ts';
import { rename } from '../../../base/file-system.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import type {
  ClusterActionResult,
  MembershipChangeAction,
  NewMemberAddress,
} from '../../../cluster/actions.ts';
import { createBriefFault } from '../../../cluster/faults/ended-faults.ts';
import { removeNodesFromLedger } from '../../../cluster/faults/ledger.ts';
import { requestMembershipChange } from '../../../cluster/request-change.ts';
import type { MembershipRefusalReason } from '../../../protocol/raft/membership.ts';
import { findFreePorts, isPortFree } from '../../system/ports.ts';
import { createPrivateDir } from '../../system/private-files.ts';
import { withClusterFolderLock } from '../folder/control-lock.ts';
import {
  clusterFilePaths,
  fsyncClusterDir,
  readClusterConfig,
  writeClusterConfig,
  writeNodeConfigs,
} from '../folder/directory.ts';
import { completeEtcdApi } from '../folder/etcd-api.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { readLedger, recordEndedFaults, writeLedger } from '../folder/ledger-file.ts';
import { readNodeExitReason } from '../processes/node-log-file.ts';
import { findNodeProcess, spawnNodeProcess, stopNode } from '../processes/processes.ts';
import { adviseStart, assertCanStartAgain } from '../processes/restart-check.ts';
import { createMemberConfig } from '../processes/usable-ports.ts';
import { NODE_PROGRESS_TIMEOUT_MS } from './wait-for-leader.ts';

/**
 * How long adding a member waits for it to catch up. After that, it continues in the background.
 */
const CATCH_UP_MS = 30_000;
const POLL_MS = 50;
const REQUEST_MS = 1_000;
/**
 * Waited with the cluster's lock held. Other commands wait longer for it, so they can still heal a
 * blocking fault.
 */
const CHANGE_TIMEOUT_MS = 8_000;

type Member = ClusterConfig['nodes'][number];
type Change<Type extends MembershipChangeAction['type']> = Extract<
  MembershipChangeAction,
  { readonly type: Type }
>;

export interface LocalChangeOptions {
  readonly dir: string;
  readonly admin: ClusterClient;
  readonly signal?: AbortSignal | undefined;
}

export async function changeLocalClusterMembers(
  control: LocalChangeOptions,
  action: MembershipChangeAction,
): Promise<ClusterActionResult> {
  switch (action.type) {
    case 'add-member':
      return addLocalMember(control, action);
    case 'remove-member':
      return removeLocalMember(control, action);
    case 'promote-member':
      await request(control, await readNodes(control.dir), 'cluster.promoteMember', action);
      return { text: `${action.node} has a vote`, fault: null };
    case 'update-member':
      return moveLocalMember(control, action);
  }
}

async function addLocalMember(
  control: LocalChangeOptions,
  action: Change<'add-member'>,
): Promise<ClusterActionResult> {
  const { dir, admin } = control;
  const added = await withClusterFolderLock(dir, async () => {
    const file = await readFile(dir);
    const port = await choosePort(action.address);
    const member = await join(control, file, action, port);
    const next: ClusterConfig = { ...file, nodes: [...file.nodes, { ...member, joins: true }] };
    await createPrivateDir(clusterFilePaths.node(dir, member.id));
    await createPrivateDir(clusterFilePaths.data(dir, member.id));
    await recordEndedFaults(dir, [createBriefFault('start', [asNodeId(member.id)], Date.now())]);
    await writeMembers(dir, next);
    admin.replaceMembers(next.nodes);
    await spawnNodeProcess(dir, member.id);
    return member;
  });

  await waitUntilRunning(control, asNodeId(added.id));
  const where = `${added.id} runs at ${added.url}`;
  if (action.staysLearner) return { text: `${where}; it is a learner without a vote`, fault: null };

  const hasVote = await waitUntilVoter(control, asNodeId(added.id));
  const vote = hasVote
    ? 'has caught up and has a vote'
    : 'gets its vote once it has caught up; see member ls';

  return { text: `${where}; it ${vote}`, fault: null };
}

/**
 * Adds a member to the cluster's configuration. If `node` is null, names of former members are
 * skipped.
 *
 * If the cluster already has this member but it has no process here, an interrupted command has
 * left it. This call then completes that command.
 */
async function join(
  control: LocalChangeOptions,
  config: ClusterConfig,
  { force, node, staysLearner }: Change<'add-member'>,
  port: number,
): Promise<Member> {
  const numbers = config.nodes.map(({ id }) => Number(id.slice(1)));
  for (let number = Math.max(...numbers) + 1; ; number += 1) {
    const member = createMemberConfig(node ?? `n${number}`, port);
    try {
      await request(
        control,
        config.nodes,
        'cluster.addMember',
        { node: asNodeId(member.id), force },
        {
          url: member.url,
          learner: staysLearner,
        },
      );
      return member;
    } catch (error) {
      if (
        isRefusedAs(error, 'already-member') &&
        !config.nodes.some(({ id }) => id === member.id)
      ) {
        await request(
          control,
          config.nodes,
          'cluster.updateMember',
          { node: asNodeId(member.id), force },
          { url: member.url },
        );
        return member;
      }
      if (node !== null || !isRefusedAs(error, 'former-member')) throw error;
    }
  }
}

async function removeLocalMember(
  control: LocalChangeOptions,
  action: Change<'remove-member'>,
): Promise<ClusterActionResult> {
  const { dir, admin } = control;
  const { node } = action;
  return withClusterFolderLock(dir, async () => {
    const file = await readFile(dir);
    await request(control, file.nodes, 'cluster.removeMember', action).catch((error: unknown) => {
      // The error 'unknown-member' is ignored: an interrupted command has already removed the
      // member from the cluster, but not its process.
      if (!isRefusedAs(error, 'unknown-member')) throw error;
    });

    const next = { ...file, nodes: file.nodes.filter(({ id }) => id !== node) };
    await writeLedger(
      dir,
      removeNodesFromLedger(await readLedger(dir), [node], ['kill', 'power-loss', 'pause']),
    );

    await stopNode(dir, node);
    await writeMembers(dir, next);
    admin.replaceMembers(next.nodes);
    if (!existsSync(clusterFilePaths.node(dir, node))) {
      return { text: `removed ${node} and stopped it`, fault: null };
    }

    const movedTo = `${clusterFilePaths.node(dir, node)}-removed`;
    await rename(clusterFilePaths.node(dir, node), movedTo);
    return {
      text: `removed ${node} and stopped it; its data is kept in ${movedTo} until you delete it`,
      fault: null,
    };
  });
}

async function moveLocalMember(
  control: LocalChangeOptions,
  action: Change<'update-member'>,
): Promise<ClusterActionResult> {
  const { dir, admin } = control;
  const { node } = action;
  const { url, wasUp } = await withClusterFolderLock(dir, async () => {
    const file = await readFile(dir);
    const member = createMemberConfig(node, await choosePort(action.address));
    await assertCanStartAgain(dir, [node]);
    await request(control, file.nodes, 'cluster.updateMember', action, { url: member.url });
    const next = {
      ...file,
      nodes: file.nodes.map((each) => (each.id === node ? { ...each, ...member } : each)),
    };

    const wasUp = (await findNodeProcess(dir, node)).state !== 'down';
    if (wasUp) await recordEndedFaults(dir, [createBriefFault('restart', [node], Date.now())]);
    await stopNode(dir, node);
    await writeMembers(dir, next);
    admin.replaceMembers(next.nodes);
    if (wasUp) await spawnNodeProcess(dir, node);
    return { url: member.url, wasUp };
  });

  if (wasUp) await waitUntilRunning(control, node);
  return { text: `${node} ${wasUp ? 'runs' : 'will run'} at ${url}`, fault: null };
}

/**
 * Writes the member list into every node's folder. A node that loses its data needs this list to
 * rejoin.
 */
async function writeMembers(dir: string, members: ClusterConfig): Promise<void> {
  const file = await completeEtcdApi(dir, members, false);
  const ids = file.nodes.map(({ id }) => id);
  await writeClusterConfig(dir, file);
  await writeNodeConfigs(dir, file, ids);
  await fsyncClusterDir(dir, ids);
}

function request(
  { admin, signal }: LocalChangeOptions,
  nodes: readonly Member[],
  method: Parameters<typeof requestMembershipChange>[1],
  { node, force }: { readonly node: NodeId; readonly force: boolean },
  more: { readonly url?: string; readonly learner?: boolean } = {},
): Promise<void> {
  const requester = {
    admin,
    signal,
    nodes: () => nodes.map(({ id }) => asNodeId(id)),
    timeoutMs: CHANGE_TIMEOUT_MS,
  };
  return requestMembershipChange(requester, method, { id: node, force, ...more });
}

function isRefusedAs(error: unknown, reason: MembershipRefusalReason): boolean {
  return error instanceof RpcError && error.data.reason === reason;
}

/**
 * Waits until a process that was just started answers. A large store may continue to load after the
 * timeout.
 */
async function waitUntilRunning({ dir, admin }: LocalChangeOptions, node: NodeId): Promise<void> {
  const giveUpAt = performance.now() + NODE_PROGRESS_TIMEOUT_MS;
  while (performance.now() < giveUpAt) {
    if (
      (await admin.status(node, { deadlineMs: REQUEST_MS, retry: false }).catch(() => null)) !==
      null
    ) {
      return;
    }
    if ((await findNodeProcess(dir, node)).state === 'down') {
      const reason = await readNodeExitReason(dir, node);
      throw new ClusterError(
        `${node} is a member, but its process has ended: ${reason}\n${adviseStart(dir, node)}`,
      );
    }
    await sleep(POLL_MS);
  }
}

async function waitUntilVoter(
  { admin, signal }: LocalChangeOptions,
  node: NodeId,
): Promise<boolean> {
  const giveUpAt = performance.now() + CATCH_UP_MS;
  while (performance.now() < giveUpAt && !signal?.aborted) {
    const members = await admin
      .members(node, { deadlineMs: REQUEST_MS, retry: false })
      .catch(() => []);
    if (members.some(({ id, role }) => id === node && role === 'voter')) return true;
    await sleep(POLL_MS);
  }
  return false;
}

async function choosePort(address: NewMemberAddress): Promise<number> {
  if (address === null) return (await findFreePorts(1))[0] ?? 0;
  if (address.host !== '127.0.0.1' && address.host !== 'localhost') {
    throw new ClusterError(
      'The nodes of this cluster run on this machine. Leave the address out, or write 127.0.0.1:PORT.',
    );
  }
  if (await isPortFree(address.port)) return address.port;
  throw new ClusterError(`Port ${address.port} is in use by another program. Choose another one.`);
}

async function readFile(dir: string): Promise<ClusterConfig> {
  const file = await readClusterConfig(dir);
  if (file === null) throw new ClusterError(`The cluster in ${dir} no longer exists.`);
  return file;
}

const readNodes = async (dir: string): Promise<readonly Member[]> => (await readFile(dir)).nodes;
