/**
 * Adds, removes and moves members on other machines. The folder for such a machine is created here, and the operator
 * copies it there.
 */
import { dirname } from 'node:path';
import type { NodeId } from '../../../base/brand.ts';
import { ClusterError } from '../../../base/cluster-error.ts';
import { RpcError } from '../../../base/errors.ts';
import type { ClusterClient } from '../../../client/client.ts';
import type { ClusterActionResult, MembershipChangeAction, NewMemberAddress } from '../driver.ts';
import { formatHostAndPort } from '../files/machine-address.ts';
import { readClusterConnectionConfig, updateClusterConnectionFile } from '../files/operator-folder.ts';
import { requestMembershipChange } from './request-change.ts';

const ASK_MS = 1_000;

export interface RemoteMemberChangeDependencies {
  readonly admin: ClusterClient;
  /** The operator's folder, in which folders for new members are created; null if only the URLs of the nodes are known. */
  readonly operatorDir: string | null;
  readonly nodes: () => readonly { readonly id: NodeId; readonly url: string }[];
}

type Change<Type extends MembershipChangeAction['type']> = Extract<MembershipChangeAction, { readonly type: Type }>;

export async function changeRemoteClusterMembers(
  control: RemoteMemberChangeDependencies,
  action: MembershipChangeAction,
): Promise<ClusterActionResult> {
  const text = await carryOut(control, action);
  return { text, fault: null };
}

async function carryOut(control: RemoteMemberChangeDependencies, action: MembershipChangeAction): Promise<string> {
  const { node, force } = action;
  const requester = { admin: control.admin, nodes: () => control.nodes().map(({ id }) => id) };
  switch (action.type) {
    case 'add-member':
      return addRemoteMember(control, action);
    case 'remove-member':
      await requestMembershipChange(requester, 'cluster.removeMember', { id: action.node, force });
      await noteMembers(control, control.operatorDir, (members) => members.filter(({ id }) => id !== node));
      return `${node} is no member: stop it on its machine, and delete its data there when you like`;
    case 'promote-member':
      await requestMembershipChange(requester, 'cluster.promoteMember', { id: action.node, force });
      return `${node} has a vote`;
    case 'update-member':
      return moveRemoteMember(control, action);
  }
}

async function addRemoteMember(control: RemoteMemberChangeDependencies, action: Change<'add-member'>): Promise<string> {
  const { address, force, staysLearner } = action;
  if (action.node === null || address === null)
    throw new ClusterError('Name the node and where it will run: member add n4=host4:7000');
  const id = action.node;
  const url = urlOf(control, address);
  const present = control.nodes().map((member) => ({ id: member.id, url: member.url }));
  const requester = { admin: control.admin, nodes: () => present.map((member) => member.id) };
  const dir = action.out ?? control.operatorDir;
  if (dir !== null) await noteClusterId(control, dir);
  const { addNodeDeploymentFolder, deleteNodeDeploymentFolder } = await import('../files/machine-folders.ts');
  const folder = dir === null ? null : await addNodeDeploymentFolder(dir, { id, ...address }, [...present, { id, url }]);
  try {
    await requestMembershipChange(requester, 'cluster.addMember', { id, url, learner: staysLearner, force });
  } catch (error) {
    const isDefinite = !(error instanceof RpcError) || error.outcome === 'definite';
    if (folder !== null && isDefinite) await deleteNodeDeploymentFolder(dirname(folder), id);
    throw error;
  }
  await noteMembers(control, dir, (members) => [...members, { id, url }]);
  const then = staysLearner ? 'It stays a learner without a vote.' : 'It gets its vote once it has caught up.';
  if (folder === null) {
    const names = [...present.map((member) => member.id), id].join(', ');
    return `${id} may join. Start it with a node.json that has "joins": true and the members ${names}. ${then}`;
  }
  return `${id} may join. Copy ${folder} to ${address.host} and start it there: raftkv-tui node --config ${id}/node.json. ${then}`;
}

async function moveRemoteMember(control: RemoteMemberChangeDependencies, action: Change<'update-member'>): Promise<string> {
  const { address, force, node: id } = action;
  if (address === null) throw new ClusterError(`Say where ${id} will run: member update ${id}=host9:7000`);
  const url = urlOf(control, address);
  const requester = { admin: control.admin, nodes: () => control.nodes().map((member) => member.id) };
  await requestMembershipChange(requester, 'cluster.updateMember', { id, url, force });
  const dir = action.out ?? control.operatorDir;
  const moved = control.nodes().map((member) => (member.id === id ? { id, url } : { id: member.id, url: member.url }));
  await noteMembers(control, dir, () => moved);
  if (dir === null) return `the others look for ${id} at ${url}: set listen in its node.json, and start it again`;
  await noteClusterId(control, dir);
  const { replaceNodeDeploymentFolder } = await import('../files/machine-folders.ts');
  const folder = await replaceNodeDeploymentFolder(dir, { id, ...address }, moved);
  return `the others look for ${id} at ${url}: copy ${folder} over its folder on ${address.host}, and start it again`;
}

async function noteMembers(
  { nodes }: RemoteMemberChangeDependencies,
  dir: string | null,
  change: (members: readonly { id: string; url: string }[]) => readonly { id: string; url: string }[],
): Promise<void> {
  if (dir !== null) await updateClusterConnectionFile(dir, { members: [...change(nodes().map(({ id, url }) => ({ id, url })))] });
}

/** Updates the cluster id in the operator's folder: recovering a cluster gives it a new id. */
async function noteClusterId({ admin, nodes }: RemoteMemberChangeDependencies, dir: string): Promise<void> {
  const options = { deadlineMs: ASK_MS, retry: false };
  const answers = await Promise.all(
    nodes().map(({ id }) => admin.admin(id, 'cluster.members', {}, options).catch((): { clusterId?: string } => ({}))),
  );
  const clusterId = answers.find((answer) => answer.clusterId !== undefined)?.clusterId;
  if (clusterId !== undefined && clusterId !== (await readClusterConnectionConfig(dir)).clusterId)
    await updateClusterConnectionFile(dir, { clusterId });
}

/** Builds the URL of a new or moved member. It uses TLS if the other members do. */
function urlOf({ nodes }: RemoteMemberChangeDependencies, address: NonNullable<NewMemberAddress>): string {
  const isPlain = nodes().some(({ url }) => url.startsWith('ws:'));
  return `${isPlain ? 'ws' : 'wss'}://${formatHostAndPort(address)}/`;
}
