/** Tests a connection to an etcd member step by step and reports the failing step. */

import {
  type ConnectionCheckResult,
  type ConnectionCheckStep,
  describeHostNameResolution,
  describeServerCertificate,
  describeTcpReachability,
  parseUrlHostAndPort,
  runConnectionChecks,
} from '../../hosting/system/connection-steps.ts';
import { deriveEtcdClusterName } from './open-etcd.ts';
import {
  classifyEtcdFailure,
  needsLogin,
  nullIfRefused,
  reasonOf,
} from './transport/call-error.ts';
import { describeConnectionFailure } from './transport/http-client.ts';
import { type EtcdCredentials, EtcdTransport, toHex } from './transport/transport.ts';

export interface DiagnosedEtcdTarget {
  readonly url: string;
  readonly credentials: EtcdCredentials;
  readonly timeoutMs: number;
}

const TOO_OLD = /^(?:[0-2]\.|3\.[0-3]\.)/;

/** Ends at the first failure. Never rejects. */
export async function diagnoseEtcdConnection(
  target: DiagnosedEtcdTarget,
): Promise<readonly ConnectionCheckResult[]> {
  const { credentials, timeoutMs, url } = target;
  const at = parseUrlHostAndPort(url, timeoutMs);
  const transport = new EtcdTransport([url], credentials);
  const checks: readonly ConnectionCheckStep[] = [
    ['address', () => describeHostNameResolution(at.host)],
    ['connection', () => describeTcpReachability(at)],
    ...(url.startsWith('https:')
      ? [['certificate', () => describeServerCertificate(at, transport.tls)] as const]
      : []),
    ['version', () => describeVersion(transport, target)],
    ['login', () => describeLogin(transport, target)],
    ['node', () => describeMember(transport, target)],
  ];

  try {
    return await runConnectionChecks(checks, (error) => {
      if (error instanceof Error && 'code' in error) return describeConnectionFailure(url, error);
      const text = reasonOf(classifyEtcdFailure(error, false).error, url);
      return needsLogin(error)
        ? `${text}: this cluster requires a login; add --user NAME --password-file FILE`
        : text;
    });
  } finally {
    transport.close();
  }
}

async function describeVersion(
  transport: EtcdTransport,
  target: DiagnosedEtcdTarget,
): Promise<string> {
  await transport.connect(target, target);
  const status = await transport.call(target, 'Status', {}, target).catch(nullIfRefused);
  const version =
    status?.version ??
    /"etcdserver":"(.*?)"/.exec((await transport.read(target, '/version', target)) ?? '')?.[1];
  if (version !== undefined && TOO_OLD.test(version)) {
    throw new Error(`etcd ${version} is too old: 3.4 or newer is needed`);
  }
  return `etcd${version === undefined ? '' : ` ${version}`}, over ${transport.describe(target.url)?.protocol}`;
}

/**
 * Only a read shows whether etcd requires a login. A denied read still proves that the login
 * worked.
 */
async function describeLogin(
  transport: EtcdTransport,
  target: DiagnosedEtcdTarget,
): Promise<string> {
  const { cert, user } = target.credentials;
  const who = user ?? (cert === null ? null : 'the certificate');
  try {
    await transport.call(
      target,
      'Range',
      { key: Buffer.of(0), serializable: true, count_only: true },
      target,
    );
    return who === null ? 'no user is needed' : `${who} may log in`;
  } catch (error) {
    if (classifyEtcdFailure(error, false).error.kind !== 'FORBIDDEN') throw error;
    return `${who} may log in, but may not read all keys`;
  }
}

async function describeMember(
  transport: EtcdTransport,
  target: DiagnosedEtcdTarget,
): Promise<string> {
  const { header, members } = await transport.call(target, 'MemberList', {}, target);
  const name =
    members.find(({ ID }) => ID === header?.member_id)?.name || toHex(header?.member_id ?? 0);
  return `${name} of cluster ${deriveEtcdClusterName(header?.cluster_id ?? 0)}, which has ${members.length} members`;
}
