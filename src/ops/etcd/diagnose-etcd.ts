/** Tests a connection to an etcd member step by step and reports the failing step. */
import {
  type ConnectionCheckResult,
  type ConnectionCheckStep,
  describeHostNameResolution,
  describeServerTlsCertificate,
  describeTcpReachability,
  parseUrlHostAndPort,
  runConnectionChecks,
} from '../cluster/connection-steps.ts';
import { classifyEtcdFailure } from './gateway-errors.ts';
import { describeEtcdConnectionFailure, type EtcdCredentials, EtcdTransport } from './http-transport.ts';
import { etcdMemberIdToHex } from './members.ts';
import { deriveEtcdClusterName } from './open-etcd.ts';
import { parseEtcdReply } from './replies.ts';

export interface DiagnosedEtcdTarget {
  readonly url: string;
  readonly credentials: EtcdCredentials;
  readonly timeoutMs: number;
}

const OLDEST_VERSION = /^(?:[4-9]|3\.(?:[4-9]|\d\d))/;

/** Tests a connection to an etcd member step by step, up to the first failure. Never rejects. */
export async function diagnoseEtcdConnection({
  credentials,
  timeoutMs,
  url,
}: DiagnosedEtcdTarget): Promise<readonly ConnectionCheckResult[]> {
  const at = parseUrlHostAndPort(url, timeoutMs);
  const transport = new EtcdTransport(credentials);
  const call = (path: string): Promise<unknown> => transport.call(url, path, {}, { timeoutMs });
  const checks: readonly ConnectionCheckStep[] = [
    ['address', () => describeHostNameResolution(at.host)],
    ['connection', () => describeTcpReachability(at)],
    ...(url.startsWith('https:') ? [['certificate', () => describeServerTlsCertificate(at, transport.tls)] as const] : []),
    ['version', () => readVersion(transport, url, timeoutMs)],
    [
      'login',
      async () => {
        await call('cluster/member/list');
        // Reading a key shows whether etcd requires a login. The list of members does not, since some releases return it without
        // a login.
        await transport.call(url, 'kv/range', { key: 'AA==', serializable: true }, { timeoutMs });
        return credentials.user === null ? 'no user is needed' : `${credentials.user} may log in`;
      },
    ],
    [
      'node',
      async () => {
        const { header, members } = parseEtcdReply('members', await call('cluster/member/list'));
        const own = members.find(({ ID }) => ID === header.member_id);
        return `${own?.name || etcdMemberIdToHex(header.member_id)} of cluster ${deriveEtcdClusterName(header.cluster_id)}, which has ${members.length} members`;
      },
    ],
  ];
  try {
    return await runConnectionChecks(checks, (error) => {
      const { message } = classifyEtcdFailure(error, false).error;
      const text =
        error instanceof Error && 'code' in error ? describeEtcdConnectionFailure(url, error) : message.replace(`${url}: `, '');
      return /user name is empty/.test(text) ? `${text}: this cluster wants a user, --user NAME --password-file FILE` : text;
    });
  } finally {
    transport.close();
  }
}

async function readVersion(transport: EtcdTransport, url: string, timeoutMs: number): Promise<string> {
  const answer: unknown = JSON.parse(await transport.read(url, '/version', { timeoutMs }));
  const version = typeof answer === 'object' && answer !== null && 'etcdserver' in answer ? String(answer.etcdserver) : '';
  if (version === '') throw new Error('the server tells no version of etcd');
  if (!OLDEST_VERSION.test(version)) throw new Error(`etcd ${version} is too old: 3.4 or newer is needed`);
  return `etcd ${version}`;
}
