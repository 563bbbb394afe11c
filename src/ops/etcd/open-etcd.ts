/** Connects to an etcd cluster by the URLs of some or all of its members. */
import { ClusterError, errorMessageOf } from '../../base/cluster-error.ts';
import { EtcdDriver } from './etcd-driver.ts';
import { EtcdGatewayCaller } from './gateway-caller.ts';
import { type EtcdCredentials, EtcdTransport } from './http-transport.ts';
import { assignEtcdMemberNamesAndUrls, type EtcdMember, etcdMemberIdToHex } from './members.ts';
import { type EtcdReply, parseEtcdReply } from './replies.ts';

const CONNECT_MS = 3_000;
/** Milliseconds to wait for the other etcd members after the first one has responded. */
const LATE_MS = 300;

export interface OpenEtcdOptions {
  readonly watch: boolean;
  readonly credentials: EtcdCredentials;
}

/** Connects to an etcd cluster. Rejects with a ClusterError if no member responds. */
export async function openEtcdCluster(urls: readonly string[], { credentials, watch }: OpenEtcdOptions): Promise<EtcdDriver> {
  const transport = new EtcdTransport(credentials);
  try {
    const found = await discoverMembers(
      transport,
      urls.map((url) => url.replace(/\/+$/, '')),
    );
    const caller = new EtcdGatewayCaller(transport, found.members);
    const { clusterId, known } = found;
    return new EtcdDriver({
      name: deriveEtcdClusterName(clusterId),
      dir: null,
      caller,
      known,
      findProcess: null,
      local: null,
      watch,
    });
  } catch (error) {
    transport.close();
    throw error;
  }
}

/**
 * Derives a name from the cluster's id, since etcd clusters have no name. It is the same for every member through which
 * the cluster is reached.
 */
export const deriveEtcdClusterName = (clusterId: string): string =>
  `etcd-${etcdMemberIdToHex(clusterId).padStart(16, '0').slice(0, 8)}`;

export interface DiscoveredEtcdMembers {
  readonly clusterId: string;
  readonly members: readonly EtcdMember[];
  /** The URLs that the user gave for the etcd cluster, by the id of the member that responds there. */
  readonly known: ReadonlyMap<string, string>;
}

type MembersAnswer = { readonly url: string } & (EtcdReply<'members'> | { readonly reason: string });

async function askForMembers(transport: EtcdTransport, url: string): Promise<MembersAnswer> {
  try {
    const reply = await transport.call(url, 'cluster/member/list', { linearizable: false }, { timeoutMs: CONNECT_MS });
    return { url, ...parseEtcdReply('members', reply) };
  } catch (error) {
    return { url, reason: errorMessageOf(error).replace(`${url}: `, '') };
  }
}

/** Collects the member lists that the etcd members return. Once one has responded, silent ones are waited for only briefly. */
function collectAnswers(transport: EtcdTransport, urls: readonly string[]): Promise<readonly MembersAnswer[]> {
  return new Promise((resolve) => {
    const answers: MembersAnswer[] = [];
    let timer: NodeJS.Timeout | undefined;
    const end = (): void => {
      clearTimeout(timer);
      resolve([...answers]);
    };
    for (const url of urls) {
      void askForMembers(transport, url).then((answer) => {
        answers.push(answer);
        if (answers.length === urls.length) end();
        else if ('members' in answer) timer ??= setTimeout(end, LATE_MS);
      });
    }
  });
}

async function discoverMembers(transport: EtcdTransport, urls: readonly string[]): Promise<DiscoveredEtcdMembers> {
  const answers = await collectAnswers(transport, urls);
  const found = answers.filter((answer) => 'members' in answer);
  const [first] = found;
  if (first === undefined) {
    const reasons = answers.flatMap((answer) => ('reason' in answer ? [`${answer.url}: ${answer.reason}`] : []));
    throw new ClusterError(
      `No etcd member answers: ${reasons.join('; ')}. raftkv-tui attach ${urls[0]} --diagnose says which step fails.`,
    );
  }
  const other = found.find(({ header }) => header.cluster_id !== first.header.cluster_id);
  if (other !== undefined) throw new ClusterError(`${first.url} and ${other.url} belong to different clusters.`);
  const known = new Map(found.map(({ header, url }) => [header.member_id, url]));
  return { clusterId: first.header.cluster_id, members: assignEtcdMemberNamesAndUrls(first.members, known, first.url), known };
}
