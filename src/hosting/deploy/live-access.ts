/**
 * Asks a running cluster what the operator's folder should say, with the folder's own tokens and
 * authority.
 */

import { ClusterError, errorMessageOf } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { formatLine } from '../../base/text/advised-line.ts';
import { poll } from '../../base/wait.ts';
import type { NodeConnection } from '../../client/connection/connection.ts';
import { isSafeTokenDestination } from '../../client/routing/leader-finder.ts';
import { parseRpcResult } from '../../protocol/calls/check.ts';
import { parseRelayPath, relayUrlOf } from '../../protocol/connection/relay-protocol.ts';
import type { MemberStatus } from '../../protocol/status/status.ts';
import { parseFirstAccessToken } from '../../store/node/config/access-tokens.ts';
import type { AccessTokenRole } from '../local/folder/directory.ts';
import { askUntilJoined } from './emptied-nodes.ts';
import {
  type ConnectionConfig,
  operatorFolderPaths as paths,
  readConnectionConfig,
  readOperatorFile,
} from './operator-folder.ts';

const REQUEST_MS = 3_000;
const ELECTION_WAIT_MS = 15_000;
const RETRY_MS = 200;

/** A node that the operator has named, with its own address if that was given too. */
export interface Contact {
  readonly id: string;
  readonly url: string | null;
}

type ClusterChoice = Contact | { readonly clusterId: string } | null;

export interface LiveAccess {
  readonly access: ConnectionConfig;
  /**
   * The cluster that runs. After a restore or a recovery over the network, `access` and node.json
   * keep their first id.
   */
  readonly runningClusterId: string;
  readonly statuses: readonly MemberStatus[];
}

interface NodeResponse extends Pick<ConnectionConfig, 'clusterId' | 'members'> {
  readonly url: string;
  readonly status: MemberStatus;
  readonly isEmpty: boolean;
  /** The id that node.json keeps after a restore or a recovery over the network. */
  readonly configuredId?: string | undefined;
}

/**
 * Returns `access.json` with the leader's cluster id and members, and the statuses of the nodes
 * that answer. `from` selects one cluster. `tunnels` are further URLs to ask, which never become a
 * member's address. Rejects with a ClusterError if two clusters answer, if none has a leader, or if
 * a token of the folder is refused.
 */
export async function readLiveAccess(
  dir: string,
  from: ClusterChoice = null,
  tunnels: readonly string[] = [],
  onWait: (text: string) => void = () => {},
): Promise<LiveAccess> {
  const access = await readConnectionConfig(dir);
  const listed = access.members.map(({ url }) => url);
  const urls = from !== null && 'url' in from && from.url !== null ? [from.url, ...listed] : listed;
  let responses: readonly NodeResponse[] = [];
  const findLeader = async (): Promise<NodeResponse | null> => {
    responses = selectCluster(
      dir,
      await askUntilJoined(() => survey(dir, [...tunnels, ...urls])),
      from,
    );
    const [leader] = responses
      .filter(({ status }) => status.role === 'leader')
      .sort((a, b) => b.status.term - a.status.term);
    return leader === undefined
      ? null
      : { ...leader, members: locateMembers(leader, responses, urls) };
  };

  const awaitLeader = (): Promise<NodeResponse | null> => {
    onWait(`waiting up to ${ELECTION_WAIT_MS / 1_000} s for a leader to answer`);
    return poll(findLeader, { timeoutMs: ELECTION_WAIT_MS, intervalMs: RETRY_MS });
  };

  const leader = (await findLeader()) ?? (await awaitLeader());
  if (leader === null) throw new ClusterError(explainNoLeader(responses));

  // A relay does not pass on a peer token.
  const direct =
    [leader, ...responses].find(({ url }) => parseRelayPath(new URL(url).pathname) === null) ??
    leader;

  await Promise.all((['client', 'peer'] as const).map((role) => assertAccepted(dir, role, direct)));
  const statuses = responses.map(({ status }) => status);
  const { clusterId, configuredId = clusterId, members } = leader;
  return {
    access: { ...access, clusterId: configuredId, members },
    runningClusterId: clusterId,
    statuses,
  };
}

export function explainNoLeader(
  responses: readonly Pick<NodeResponse, 'members' | 'status'>[],
): string {
  const [named] = responses.flatMap(({ members, status }) =>
    members.filter(({ id }) => id === status.leader),
  );
  if (named === undefined) return 'There is no leader, so nothing was changed. See status.';
  return `The leader ${named.id} does not answer at ${named.url}, so nothing was changed. If it has not moved there yet, stop it first.`;
}

/**
 * Peers correct a wrong address in the log. A sole member has none, so it keeps the one of `urls`
 * at which it answers.
 */
function locateMembers(
  { members }: NodeResponse,
  responses: readonly NodeResponse[],
  urls: readonly string[],
): NodeResponse['members'] {
  if (members.length > 1) return members;
  return members.map(({ id, url }) => {
    const reached = responses
      .filter(({ status }) => status.id === id)
      .map((response) => response.url);
    return { id, url: [url, ...urls].find((each) => reached.includes(each)) ?? url };
  });
}

/** Asks the nodes at `urls`, and the members that they report. */
async function survey(dir: string, urls: readonly string[]): Promise<readonly NodeResponse[]> {
  const queried = new Set<string>();
  const problems: string[] = [];
  const visit = async (url: string): Promise<readonly NodeResponse[]> => {
    if (queried.has(url)) return [];
    queried.add(url);
    try {
      const response = await queryNode(dir, url);
      const others = response.members.filter((member) => isSafeTokenDestination(member.url, url));
      return [response, ...(await Promise.all(others.map((member) => visit(member.url)))).flat()];
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      problems.push(errorMessageOf(error));
      return [];
    }
  };

  const responses = (await Promise.all(urls.map(visit))).flat();
  const [entry] = responses;
  if (entry === undefined) {
    throw new ClusterError(
      `No node of ${dir} answers, so nothing was changed: ${problems.join('; ')}\n` +
        'To reach them through a forwarded port, add --url wss://localhost:PORT.\n' +
        "To write only the tokens and settings into the nodes' folders, as before the first start, use sync --offline.",
    );
  }

  // Behind a forwarded port, only one node can be reached directly.
  const unreached = entry.members.filter(
    ({ id }) => id === entry.status.leader && responses.every(({ status }) => status.id !== id),
  );

  return [
    ...responses,
    ...(await Promise.all(unreached.map(({ id }) => visit(relayUrlOf(entry.url, id))))).flat(),
  ];
}

async function queryNode(dir: string, url: string): Promise<NodeResponse> {
  const connection = await dial(dir, 'admin', url);
  try {
    const status = parseRpcResult(
      'node.status',
      await connection.request('node.status', {}, REQUEST_MS),
    );
    const listed = parseRpcResult(
      'cluster.members',
      await connection.request('cluster.members', {}, REQUEST_MS),
    );
    const { clusterId, members } = listed;
    return {
      url,
      status,
      isEmpty: status.lastIndex === 0,
      clusterId,
      configuredId: listed.configuredId,
      members: members.map((member) => ({ id: member.id, url: member.url })),
    };
  } finally {
    connection.close();
  }
}

function selectCluster(
  dir: string,
  responses: readonly NodeResponse[],
  from: ClusterChoice,
): readonly NodeResponse[] {
  if (from !== null && 'clusterId' in from) {
    return responses.filter(({ clusterId }) => clusterId === from.clusterId);
  }

  const node = from?.id;
  const isContact = ({ status, url }: NodeResponse): boolean =>
    status.id === node && url === (from?.url ?? url);
  const isReplaced = ({ status }: NodeResponse): boolean =>
    status.halted?.recovery === 'replaced-cluster';
  if (responses.some((response) => isContact(response) && isReplaced(response))) {
    throw new ClusterError(
      `${node} has halted, because a restore or a recovery has replaced its cluster. Name another node.`,
    );
  }

  const running = responses.every(isReplaced)
    ? responses
    : responses.filter((response) => !isReplaced(response));

  const clusters = [...Map.groupBy(running, ({ clusterId }) => clusterId).values()];
  const [only, ...others] = clusters.filter((nodes) => from === null || nodes.some(isContact));
  if (only === undefined) {
    throw new ClusterError(
      `${node} does not answer. Start it, or name its address: ${formatLine('argv', `sync ${node}=HOST:PORT`, [], { cluster: dir })}`,
    );
  }
  if (others.length === 0) return only;

  const groups = clusters
    .map((nodes) => nodes.map(({ status }) => status.id).join(', '))
    .join(' | ');

  throw new ClusterError(
    `Nodes of different clusters answer (${groups}), so nothing was changed. ` +
      `Name a node of the right one, such as the recovered node: ${formatLine('argv', 'sync NODE[=HOST:PORT]', [], { cluster: dir })}`,
  );
}

async function assertAccepted(
  dir: string,
  role: AccessTokenRole,
  { status, url }: NodeResponse,
): Promise<void> {
  try {
    (await dial(dir, role, url)).close();
  } catch (error) {
    // The node knows the peer token, and refuses only because this program is not a peer.
    if (error instanceof RpcError && error.kind === 'FORBIDDEN') return;
    if (!(error instanceof RpcError) || error.kind !== 'UNAUTHENTICATED') throw error;
    throw new ClusterError(
      `${status.id} refuses the token in ${paths.token(dir, role)}, so nothing was changed. Copy ${role}.token from its machine to ${dir}.`,
    );
  }
}

async function dial(dir: string, role: AccessTokenRole, url: string): Promise<NodeConnection> {
  const token = parseFirstAccessToken(await readOperatorFile(paths.token(dir, role)));
  const ca = await readOperatorFile(paths.authority(dir));
  const { createFolderDialer } = await import('./published-ports.ts');
  return (await createFolderDialer(dir))({
    url,
    token,
    ca,
    timeoutMs: REQUEST_MS,
    onNotification: () => {},
    onClose: () => {},
  });
}
