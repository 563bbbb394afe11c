/** Connects to an etcd cluster by the URLs of some or all of its members. */

import { ClusterError, NoAnswerError } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { ClientDeadline } from '../../client/waiting/deadline.ts';
import { chooseMainCause } from '../../protocol/connection/connect-problem.ts';
import type { Int64, MemberListResponse } from '../../protocol/etcd/generated/messages.ts';
import { EtcdCaller } from './caller.ts';
import { describeListedMembers } from './cluster-observer.ts';
import { EtcdDriver } from './etcd-driver.ts';
import {
  causeOfEtcdFailure,
  classifyEtcdFailure,
  EtcdCallError,
  isRefusal,
  lacksLeader,
  reasonOf,
} from './transport/call-error.ts';
import { type EtcdCredentials, EtcdTransport, toHex } from './transport/transport.ts';

const CONNECT_MS = 5_000;
const ADVICE =
  'Add other members to --endpoints; raftkv-tui attach ENDPOINT --diagnose says which step fails.';
/** How long the other endpoints are awaited after the first one has answered. */
const LATE_MS = 300;
const RETRY_MS = 200;

export interface OpenEtcdOptions {
  readonly watch: boolean;
  readonly credentials: EtcdCredentials;
}

/** Rejects if no endpoint answers. */
export async function openEtcdCluster(
  urls: readonly string[],
  { credentials, watch }: OpenEtcdOptions,
): Promise<EtcdDriver> {
  const transport = new EtcdTransport(
    [...new Set(urls.map((url) => url.replace(/\/+$/, '')))],
    credentials,
  );

  try {
    const { header, members } = await listMembers(transport);
    const caller = new EtcdCaller(transport, await describeListedMembers(transport, members));
    const id = header?.cluster_id ?? 0;
    return new EtcdDriver({
      name: deriveEtcdClusterName(id),
      clusterId: toHex(id),
      dir: null,
      caller,
      findProcess: null,
      local: null,
      watch,
    });
  } catch (error) {
    transport.close();
    throw error;
  }
}

/** etcd clusters have no name. This one is the same through every member. */
export const deriveEtcdClusterName = (clusterId: Int64): string =>
  `etcd-${toHex(clusterId).padStart(16, '0').slice(0, 8)}`;

async function listMembers(transport: EtcdTransport): Promise<MemberListResponse> {
  const { endpoints } = transport;
  const failures = new Map<string, unknown>();
  const done = new AbortController();
  const election = new ClientDeadline(CONNECT_MS, done.signal);
  const calls = endpoints.map((url) => queryEndpoint(transport, url, election));
  const all = Promise.all(
    calls.map((call, at) =>
      call.catch((error: unknown) => failures.set(endpoints[at] ?? '', error)),
    ),
  );

  const first = await Promise.any(calls).catch(() => null);
  await new ClientDeadline(LATE_MS).within(all);
  done.abort();
  const reasons = [...failures].map(([url, error]) => `${url}: ${reasonOf(error, url)}`);
  const mixed = reasons[[...failures.values()].findIndex(isOtherCluster)];
  if (mixed !== undefined) {
    throw new ClusterError(`The endpoints belong to different clusters. ${mixed}.`);
  }
  if (first !== null) return first;

  const refusal = [...failures.values()]
    .filter(isRefusal)
    .map((error) => classifyEtcdFailure(error, false).error);

  const denial = refusal.find(({ kind }) => kind === 'UNAUTHENTICATED');
  if (denial !== undefined) throw denial;
  if ([...failures.values()].some(lacksLeader)) {
    throw new RpcError('NO_QUORUM', { detail: reasons.join('; ') });
  }

  throw new NoAnswerError(
    `No etcd member answers: ${reasons.join('; ')}. ${ADVICE}`,
    chooseMainCause([...failures.values()].map(causeOfEtcdFailure)),
  );
}

const isOtherCluster = (error: unknown): boolean =>
  error instanceof EtcdCallError && error.problem === 'other-cluster';

/** If the list needs a login, this waits for a leader until `election` ends. */
async function queryEndpoint(
  transport: EtcdTransport,
  url: string,
  election: ClientDeadline,
): Promise<MemberListResponse> {
  const timing = { timeoutMs: CONNECT_MS };
  try {
    const response = await transport.call({ url }, 'MemberList', {}, timing);
    // Some releases report their cluster only now, after the login.
    await transport.connect({ url }, timing);
    // A wrong password fails here. Without a quorum, the cluster opens and shows what needs no
    // login.
    await transport.logIn({ url }, timing).catch((error: unknown) => {
      if (classifyEtcdFailure(error, false).error.kind !== 'NO_QUORUM') throw error;
    });
    return response;
  } catch (error) {
    if (!lacksLeader(error)) throw error;
    await election.sleep(RETRY_MS);
    if (election.remainingMs === 0) throw error;
    return queryEndpoint(transport, url, election);
  }
}
