/**
 * Parses and formats a node's name and address, as typed for `init` and `member`: `n1=host1:7000`.
 */
import { isIP } from 'node:net';
import { UsageError } from '../../base/usage-error.ts';

export interface MachineAddress {
  readonly id: string;
  /** Host name or IP address of a node's machine. An IPv6 address has no brackets. */
  readonly host: string;
  readonly port: number;
}

const NODE_ID = /^[A-Za-z0-9][A-Za-z0-9_-]{0,31}$/;
const HOST_NAME =
  /^(?=.{1,253}$)[A-Za-z0-9_]([A-Za-z0-9_-]{0,62})(\.[A-Za-z0-9_]([A-Za-z0-9_-]{0,62}))*$/;
const MAX_PORT = 65_535;

/**
 * Parses the names and addresses of nodes, such as `n1=host1:7000`. Throws a UsageError that lists
 * all errors at once.
 */
export function parseMachineAddresses(texts: readonly string[]): readonly MachineAddress[] {
  const parsed = texts.map((text) => ({ text, result: parseMachineAddress(text) }));
  const machines = parsed.flatMap(({ result }) => (typeof result === 'string' ? [] : [result]));
  const problems = [
    ...parsed.flatMap(({ text, result }) =>
      typeof result === 'string' ? [`"${text}" ${result}`] : [],
    ),
    ...duplicatesOf(machines.map(({ id }) => id)).map((id) => `${id} is listed twice`),
    ...duplicatesOf(machines.map(formatHostAndPort)).map(
      (address) => `two nodes have the address ${address}`,
    ),
  ];
  if (problems.length > 0) {
    throw new UsageError(problems.join('; '), {
      next: 'write each node as NAME=HOST:PORT, like n1=host1:7000',
    });
  }

  return machines;
}

/**
 * Parses other names of a cluster into the form of `hostNames` in node.json, where an IPv6 address
 * has brackets.
 */
export function parseHostNames(texts: readonly string[]): readonly string[] {
  const names = texts.map((text) => {
    const name = text.toLowerCase().replace(/^\[(.*)\]$/, '$1');
    if (isIP(name) === 6 && !name.includes('%')) return new URL(`wss://[${name}]`).hostname;
    if (HOST_NAME.test(name)) return name;
    throw new UsageError(`--host-name cannot be "${text}"`, {
      next: 'write a name or an address without a port: kv.example.org',
    });
  });
  return [...new Set(names)];
}

export function formatHostAndPort({ host, port }: Omit<MachineAddress, 'id'>): string {
  return `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
}

export function machineOf({
  id,
  url,
}: {
  readonly id: string;
  readonly url: string;
}): MachineAddress {
  const { hostname, port, protocol } = new URL(url);
  return {
    id,
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port || (protocol === 'wss:' ? 443 : 80)),
  };
}

/** Parses a node's name and address, `NAME=HOST:PORT`. Returns an error text if this fails. */
function parseMachineAddress(text: string): MachineAddress | string {
  const [, id = '', bracketed, plain = '', digits = ''] =
    /^([^=]*)=(?:\[(.*)\]|([^:]*)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  if (id === '' && host === '') {
    return /^[^=]+=[^:]+$/.test(text) ? 'has no port' : 'is not in the form NAME=HOST:PORT';
  }
  if (!NODE_ID.test(id)) return 'has an invalid node name: use at most 32 letters, digits, _ and -';

  const isHost =
    bracketed === undefined ? isIP(host) === 4 || HOST_NAME.test(host) : isIP(host) === 6;
  if (!isHost) return 'has an invalid host name or address';

  const port = Number(digits);
  return port >= 1 && port <= MAX_PORT
    ? { id, host: host.toLowerCase(), port }
    : `needs a port from 1 to ${MAX_PORT}`;
}

function duplicatesOf(values: readonly string[]): readonly string[] {
  return [...new Set(values.filter((value, index) => values.indexOf(value) !== index))];
}
