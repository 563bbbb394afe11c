/** Checks that a node can listen at its address, and resolves the host names of the members. */
import { createServer, isIP } from 'node:net';
import { errorMessageOf, systemErrorCodeOf } from '../../../base/cluster-error.ts';
import { resolveHost } from '../../../protocol/connection/real-lookup.ts';
import type { ResolvedName, StartProblem } from '../../../protocol/status/status.ts';
import type { NodeConfig } from '../config/config.ts';
import { CheckTimeoutError, withinTimeout } from './timeout.ts';

const REMEDIES: Readonly<Record<string, string>> = {
  EADDRINUSE: 'end the program that uses this port; ss -ltnp names it',
  EACCES: 'choose a port above 1023, or allow the node to bind this one',
};

const NO_EPHEMERAL_PORT: StartProblem = {
  topic: 'address',
  level: 'warning',
  text: 'this machine has no free ephemeral port, so connections to its peers may fail',
  remedy: 'find what holds those ports with ss -tanp, or widen net.ipv4.ip_local_port_range',
};

export const listPorts = ({ etcdApi, listen }: NodeConfig): readonly number[] =>
  etcdApi === undefined ? [listen.port] : [listen.port, etcdApi.port];

export const hostNameOf = (url: string): string =>
  URL.parse(url)?.hostname.replace(/^\[|\]$/g, '') ?? '';

export async function checkAddress(
  config: NodeConfig,
  ownPorts: readonly number[],
): Promise<readonly StartProblem[]> {
  const { host } = config.listen;
  const problems = [...compareWithMemberUrl(config)];
  for (const port of listPorts(config)) {
    // Port 0 still shows whether the host is an address of this machine.
    const code = await tryListening(host, ownPorts.includes(port) ? 0 : port);
    if (code === null) continue;
    if (code === 'EADDRINUSE' && ownPorts.includes(port)) {
      if (!problems.includes(NO_EPHEMERAL_PORT)) problems.push(NO_EPHEMERAL_PORT);
      continue;
    }
    const remedy =
      REMEDIES[code] ??
      'check that listen.host is an address of this machine, or set it to 0.0.0.0';
    problems.push({
      topic: 'address',
      level: 'fatal',
      text: `it cannot listen on ${host} port ${port} (${code})`,
      remedy,
    });
  }

  return problems;
}

/** Resolves with the code of the error, or with null. */
function tryListening(host: string, port: number): Promise<string | null> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error) => resolve(systemErrorCodeOf(error) ?? error.message));
    // As for the node's own port, `::` stands for all addresses, also on a machine without IPv6.
    server.listen({ ...(host !== '::' && { host }), port }, () =>
      server.close(() => resolve(null)),
    );
  });
}

/** A proxy or a forwarded port can bridge the difference, so it is only a note. */
function compareWithMemberUrl({ id, listen, members }: NodeConfig): readonly StartProblem[] {
  const url = members.find((member) => member.id === id)?.url ?? '';
  const port = Number(URL.parse(url)?.port) || (url.startsWith('wss:') ? 443 : 80);
  if (port === listen.port && ['0.0.0.0', '::', hostNameOf(url)].includes(listen.host)) return [];
  const text = `it listens only on ${listen.host} port ${listen.port}, and its peers connect to ${url}`;
  return [{ topic: 'address', level: 'note', text }];
}

/** What the host names in these URLs mean on this machine. Never rejects. */
export function resolveNames(urls: readonly string[], timeoutMs?: number): Promise<ResolvedName[]> {
  const hosts = [...new Set(urls.map(hostNameOf))].filter(
    (host) => host !== '' && isIP(host) === 0,
  );
  const resolveName = (host: string): Promise<ResolvedName> =>
    withinTimeout(resolveHost(host), timeoutMs).then(
      (found) => ({ host, ips: [...new Set(found.map(({ address }) => address))].sort() }),
      (error) => ({
        host,
        ips: [],
        error: systemErrorCodeOf(error) ?? errorMessageOf(error),
        ...(error instanceof CheckTimeoutError && { isUnfinished: true }),
      }),
    );
  return Promise.all(hosts.map(resolveName));
}
