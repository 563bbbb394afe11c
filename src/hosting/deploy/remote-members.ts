/**
 * Adds, removes and moves members on other machines. The folder for such a machine is created here,
 * and the operator copies it there.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { NodeId } from '../../base/brand.ts';
import { ClusterError } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { formatLine } from '../../base/text/advised-line.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type {
  ClusterActionResult,
  MembershipChangeAction,
  NewMemberAddress,
} from '../../cluster/actions.ts';
import type { NodeRoute } from '../../cluster/driver.ts';
import { nextMemberId, podOf } from '../../cluster/platform/pod-names.ts';
import { requestMembershipChange } from '../../cluster/request-change.ts';
import { formatHostAndPort, type MachineAddress, machineOf } from '../system/machine-address.ts';
import type { UpdateOptions } from './folder-update.ts';
import { readLiveAccess } from './live-access.ts';
import { type ConnectionConfig, readConnectionConfig } from './operator-folder.ts';

const REQUEST_MS = 15_000;

export interface RemoteChangeOptions {
  readonly admin: ClusterClient;
  readonly signal?: AbortSignal | undefined;
  /**
   * The operator's folder, in which folders for new members are created; null if only the URLs of
   * the nodes are known.
   */
  readonly operatorDir: string | null;
  readonly nodes: () => readonly { readonly id: NodeId; readonly url: string }[];
  /**
   * The named URLs at which a node has answered. They may be forwarded ports, or a load balancer.
   */
  readonly entryUrls?: readonly string[];
  readonly routeOf?: (id: NodeId) => NodeRoute | undefined;
}

type Change<Type extends MembershipChangeAction['type']> = Extract<
  MembershipChangeAction,
  { readonly type: Type }
>;

type Members = ConnectionConfig['members'];

export async function changeRemoteClusterMembers(
  control: RemoteChangeOptions,
  action: MembershipChangeAction,
): Promise<ClusterActionResult> {
  const dir = ('out' in action ? action.out : null) ?? control.operatorDir;
  const [text = '', ...notes] = [await execute({ ...control, operatorDir: dir }, action)].flat();
  return { text, notes, fault: null };
}

/** Resolves with what was done, followed by any notes. */
async function execute(
  control: RemoteChangeOptions,
  action: MembershipChangeAction,
): Promise<string | readonly string[]> {
  switch (action.type) {
    case 'add-member':
      return add(control, action);
    case 'remove-member':
      return remove(control, action);
    case 'promote-member':
      await request(control, 'cluster.promoteMember', { id: action.node, force: action.force });
      return `${action.node} has a vote`;
    case 'update-member':
      return move(control, action);
  }
}

async function add(
  control: RemoteChangeOptions,
  action: Change<'add-member'>,
): Promise<string | readonly string[]> {
  const { address, node } = action;
  if (node === null || address === null) {
    throw new ClusterError('Give the name and address of the new node: member add n4=host4:7000');
  }

  const dir = control.operatorDir;
  const { readDeployment } = await import('./deployment.ts');
  if (dir === null || (await readDeployment(dir))?.platform !== 'kubernetes') {
    return addAs(control, action, { ...address, id: node });
  }

  const pod = podOf(node);
  const present = control.nodes().find(({ id }) => podOf(id) === pod);
  if (present !== undefined) return addAs(control, action, { ...address, id: present.id });

  // The folders of former members may have been deleted, and the cluster forgets their ids in a
  // recovery. So both are asked.
  const refused = new Set<string>();
  for (;;) {
    const id = nextMemberId(pod, (each) => refused.has(each) || existsSync(resolve(dir, each)));
    try {
      const lines = await addAs(control, action, { ...address, id });
      const note = `The pod ${pod} returns as the member ${id}, because ids are never reused. If its old pod still runs, delete that afterwards.`;
      return id === pod ? lines : [lines, note].flat();
    } catch (error) {
      if (!(error instanceof RpcError) || error.data.reason !== 'former-member') throw error;
      refused.add(id);
    }
  }
}

async function addAs(
  control: RemoteChangeOptions,
  { force, staysLearner }: Change<'add-member'>,
  { id, ...address }: MachineAddress,
): Promise<string | readonly string[]> {
  const url = urlOf(control, address);
  const { members, notes } = await change(
    control,
    { target: id, learners: staysLearner ? [id] : [] },
    (present) => {
      assertFree(present, id, url);
      const same = present.find((member) => member.id === id);
      if (same?.url === url) return { members: present, send: null };
      const send = (): Promise<void> =>
        request(control, 'cluster.addMember', { id, url, learner: staysLearner, force });
      // The leader refuses a name that is taken.
      return { members: same === undefined ? [...present, { id, url }] : present, send };
    },
  );

  const then = staysLearner
    ? 'It stays a learner without a vote.'
    : 'It gets its vote once it has caught up.';
  if (control.operatorDir === null) {
    const names = members.map((member) => member.id).join(', ');
    return `${id} may join. Start it with a node.json that has "joins": true and the members ${names}. ${then}`;
  }

  const [command] = await findApplyCommands(control.operatorDir, { id, ...address });
  if (command !== undefined) {
    return [`${id} may join. ${then} Start it with:`, `  ${command}`, ...notes];
  }

  const folder = resolve(control.operatorDir, id);
  return [
    `${id} may join. Copy ${folder} to ${address.host} and start it there: raftkv-tui node --config ${id}/node.json. ${then}`,
    ...notes,
  ];
}

async function remove(
  control: RemoteChangeOptions,
  { node: id, force }: Change<'remove-member'>,
): Promise<readonly string[]> {
  const listed =
    control.operatorDir === null ? [] : (await readConnectionConfig(control.operatorDir)).members;
  const { notes } = await change(control, {}, (present) => {
    const members = present.filter((member) => member.id !== id);
    if (members.length < present.length) {
      return { members, send: () => request(control, 'cluster.removeMember', { id, force }) };
    }
    if (listed.some((member) => member.id === id)) return { members, send: null };
    throw new UsageError(`${id} is not a member`, {
      next: `the members are ${members.map((member) => member.id).join(', ')}`,
    });
  });

  const commands = await findRetireCommands(
    control.operatorDir,
    listed.find((member) => member.id === id),
  );

  return [
    `removed ${id}. Stop it if it still runs; its data can then be deleted.`,
    ...commands.map((line) => `  ${line}`),
    ...notes,
  ];
}

async function move(
  control: RemoteChangeOptions,
  action: Change<'update-member'>,
): Promise<string> {
  const { address, force, node: id } = action;
  if (address === null) {
    throw new ClusterError(`Say where ${id} will run: member update ${id}=host9:7000`);
  }

  const url = urlOf(control, address);
  const former = control.nodes().find((node) => node.id === id)?.url ?? url;
  const { members: moved } = await change(control, { target: id }, (present) => {
    assertFree(present, id, url);
    const members = present.map((member) => (member.id === id ? { id, url } : member));
    return { members, send: () => request(control, 'cluster.updateMember', { id, url, force }) };
  });

  const update =
    control.operatorDir === null
      ? 'set listen and its entry under members in its node.json'
      : `copy the files of ${resolve(control.operatorDir, id)} into it, except for data`;
  if (former === url && moved.length === 1) return `${id} stays at ${url}`;

  const [command] = await findApplyCommands(control.operatorDir, { id, ...address });
  if (command !== undefined && former !== url && moved.length > 1) {
    return `${id} moves to ${url}. Stop it, move its data to ${address.host} if that is another machine, and run: ${command}`;
  }

  const steps = `${id} moves to ${url}. If it is not running there yet, stop it, move its folder with its data to ${address.host}, ${update}, and start it.`;
  if (moved.length > 1) return steps;
  if (control.operatorDir === null) return steps;

  const back = formatLine(
    'argv',
    `sync ${id}=${formatHostAndPort(machineOf({ id, url: former }))}`,
    [],
    {
      cluster: control.operatorDir,
    },
  );

  return `${steps} Until then, commands do not reach it. To keep the old address: ${back}`;
}

/**
 * Checks the folder, changes the cluster, then writes the folder. `plan` gives the members after
 * the change. Its `send` is null if an interrupted command has changed the cluster already.
 */
async function change(
  control: RemoteChangeOptions,
  options: Pick<UpdateOptions, 'target' | 'learners'>,
  plan: (present: Members) => {
    readonly members: Members;
    readonly send: (() => Promise<void>) | null;
  },
): Promise<{ readonly members: Members; readonly notes: readonly string[] }> {
  const dir = control.operatorDir;
  if (dir === null) {
    const { members, send } = plan(control.nodes().map(({ id, url }) => ({ id, url })));
    await send?.();
    return { members, notes: [] };
  }

  const { planFolderUpdate } = await import('./folder-update.ts');
  const { clusterId, urls } = await findCluster(control, dir);
  const { access, statuses } = await readLiveAccess(dir, { clusterId }, urls);
  const { members, send } = plan(access.members);
  const { notes, write } = await planFolderUpdate(
    dir,
    { ...access, members },
    { ...options, statuses, previous: access.members },
  );

  await send?.();
  await write();
  return { members, notes };
}

/**
 * The commands that start a node on the platform of the operator's folder; none if its nodes are
 * started by hand.
 */
async function findApplyCommands(
  dir: string | null,
  machine: MachineAddress,
): Promise<readonly string[]> {
  if (dir === null) return [];
  const { applyCommands, readDeployment } = await import('./deployment.ts');
  const deployment = await readDeployment(dir);
  return deployment === null ? [] : applyCommands(deployment, dir, [machine]);
}

async function findRetireCommands(
  dir: string | null,
  member: Members[number] | undefined,
): Promise<readonly string[]> {
  if (dir === null || member === undefined) return [];
  const { readDeployment, retireCommand } = await import('./deployment.ts');
  const deployment = await readDeployment(dir);
  return deployment === null ? [] : [retireCommand(deployment, dir, machineOf(member))];
}

/**
 * Returns the cluster that is to change, and URLs that reach it from here. Throws if `dir` is the
 * folder of another cluster.
 */
async function findCluster(
  { admin, entryUrls = [], nodes, routeOf }: RemoteChangeOptions,
  dir: string,
): Promise<{ readonly clusterId: string; readonly urls: readonly string[] }> {
  const answered = new AbortController();
  const query = async ({
    id,
    url,
  }: ReturnType<typeof nodes>[number]): Promise<{
    id: NodeId;
    url: string;
    clusterId?: string;
    configuredId?: string;
  }> => ({
    ...(await admin.admin(
      id,
      'cluster.members',
      {},
      { deadlineMs: REQUEST_MS, signal: answered.signal },
    )),
    id,
    url,
  });

  const access = await readConnectionConfig(dir);
  const {
    id,
    url,
    clusterId = access.clusterId,
    configuredId = clusterId,
  } = await Promise.any(nodes().map(query)).catch(() => {
    throw new ClusterError('No node answers, so nothing was changed. See status.');
  });

  answered.abort();
  // After `recover`, a node of the folder answers with a new id.
  const isRecovered = nodes().some((node) =>
    access.members.some((member) => member.id === node.id && member.url === node.url),
  );

  const isRelayed = routeOf?.(id) !== undefined;
  if (configuredId === access.clusterId || isRecovered) {
    return { clusterId, urls: isRelayed ? entryUrls : [...entryUrls, url] };
  }

  throw new ClusterError(
    `${dir} is the folder of another cluster, so nothing was changed. Name the right one with --out.`,
  );
}

function assertFree(members: Members, id: string, url: string): void {
  const addressOf = (text: string): string =>
    new URL(text).host.replace(/^localhost\b/, '127.0.0.1');
  const owner = members.find(
    (member) => member.id !== id && addressOf(member.url) === addressOf(url),
  );
  if (owner === undefined) return;
  throw new ClusterError(
    `${new URL(url).host} is the address of ${owner.id}. Choose another, or first: member remove ${owner.id}`,
  );
}

function request(
  { admin, nodes, signal }: RemoteChangeOptions,
  method: Parameters<typeof requestMembershipChange>[1],
  params: Parameters<typeof requestMembershipChange>[2],
): Promise<void> {
  return requestMembershipChange(
    { admin, signal, nodes: () => nodes().map(({ id }) => id) },
    method,
    params,
  );
}

/** Builds the URL of a new or moved member. It uses TLS if the other members do. */
function urlOf({ nodes }: RemoteChangeOptions, address: NonNullable<NewMemberAddress>): string {
  const isPlain = nodes().some(({ url }) => url.startsWith('ws:'));
  return `${isPlain ? 'ws' : 'wss'}://${formatHostAndPort(address)}/`;
}
