/**
 * Members of etcd with the flags of a test, as operators start them. Unlike a local cluster, they
 * need no proxy and no guard.
 */
import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer as createHttpServer, request } from 'node:http';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { poll } from '../../src/base/wait.ts';
import {
  type EtcdCredentials,
  NO_CREDENTIALS,
} from '../../src/drivers/etcd/transport/transport.ts';
import {
  createCertificateAuthority,
  issueNodeCertificate,
} from '../../src/hosting/system/certificates.ts';
import { reservePorts } from '../../src/hosting/system/ports.ts';

const run = promisify(execFile);
/**
 * Go spends much of a small member's processor time on threads that look for work, and on
 * collections.
 */
const FRUGAL_GO = { GOMAXPROCS: '1', GOGC: '400' };
const START_MS = 40_000;
/**
 * A member that is alone waits for one election timeout at its start, and cannot lose the election.
 */
const QUICK_ELECTION = ['--heartbeat-interval=50', '--election-timeout=250'];

export interface EtcdMembersOptions {
  readonly names?: readonly string[];
  /**
   * As kubeadm and k3s: TLS with client certificates, and no gateway. The client's certificate
   * names the user `ann`.
   */
  readonly isSecure?: boolean;
  /**
   * Whether the members advertise a loopback address at which they do not listen, so that only
   * their own URLs work.
   */
  readonly isHidden?: boolean;
  /** For each member, the snapshot from which it starts. */
  readonly snapshots?: readonly string[];
  /** Further flags for each member. */
  readonly etcdFlags?: readonly string[];
}

export interface EtcdMembers {
  readonly dir: string;
  readonly urls: readonly string[];
  /** The same addresses as `host:port`. */
  readonly endpoints: readonly string[];
  readonly processes: readonly ChildProcess[];
  readonly credentials: EtcdCredentials;
  /** The flags for TLS, which etcdctl and this program both take. */
  readonly flags: readonly string[];
  /** Runs etcdctl on the first member, unless `args` name others, and returns its output. */
  etcdctl(...args: string[]): Promise<string>;
  /** Resolves when the member with this index has exited. */
  stop(at: number, signal: NodeJS.Signals): Promise<void>;
  /** Starts a stopped member again, and resolves when it serves. */
  start(at: number): Promise<void>;
  close(): Promise<void>;
}

export async function startEtcdMembers(options: EtcdMembersOptions = {}): Promise<EtcdMembers> {
  const {
    names = ['m1'],
    isSecure = false,
    isHidden = false,
    snapshots = [],
    etcdFlags = [],
  } = options;

  const dir = await mkdtemp(join(tmpdir(), 'raftkv-etcd-'));
  const { basePort, release } = await reservePorts();
  const scheme = isSecure ? 'https' : 'http';
  const urls = names.map((_, at) => `${scheme}://127.0.0.1:${basePort + at}`);
  const peers = names.map((_, at) => `http://127.0.0.1:${basePort + names.length + at}`);
  const file = (name: string): string => join(dir, name);
  const credentials = isSecure ? await writeCertificates(dir) : NO_CREDENTIALS;
  const tls = [
    `--cert-file=${file('server.crt')}`,
    `--key-file=${file('server.key')}`,
    `--trusted-ca-file=${file('ca.crt')}`,
  ];

  const flags = isSecure
    ? ['--cacert', file('ca.crt'), '--cert', file('ann.crt'), '--key', file('ann.key')]
    : [];

  const commandLines: (readonly string[])[] = [];
  for (const [at, name] of names.entries()) {
    const identity = [
      `--name=${name}`,
      `--data-dir=${file(name)}`,
      `--initial-advertise-peer-urls=${peers[at]}`,
      `--initial-cluster=${names.map((each, place) => `${each}=${peers[place]}`).join(',')}`,
    ];
    const snapshot = snapshots[at];
    const tool =
      snapshot !== undefined && spawnSync('etcdutl', ['version']).status === 0
        ? 'etcdutl'
        : 'etcdctl';
    if (snapshot !== undefined) await run(tool, ['snapshot', 'restore', snapshot, ...identity]);
    const advertised = isHidden
      ? `${scheme}://localhost:${basePort + 2 * names.length + at}`
      : urls[at];
    const addresses = [
      `--listen-client-urls=${urls[at]}`,
      `--advertise-client-urls=${advertised}`,
      `--listen-peer-urls=${peers[at]}`,
    ];
    const security = isSecure
      ? [...tls, '--client-cert-auth', '--enable-grpc-gateway=false', '--bcrypt-cost=4']
      : ['--bcrypt-cost=4'];
    commandLines.push([
      ...identity,
      ...addresses,
      ...security,
      ...(names.length === 1 ? QUICK_ELECTION : []),
      ...etcdFlags,
    ]);
  }

  const processes: ChildProcess[] = [];
  const start = (at: number): Promise<void> => {
    const env = { ...process.env, ...FRUGAL_GO };
    const member = spawn('etcd', commandLines[at] ?? [], {
      env,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    processes[at] = member;
    return untilServing(member.stderr);
  };

  const stop = async (at: number, signal: NodeJS.Signals): Promise<void> => {
    const member = processes[at];
    if (member?.kill(signal) === true) await once(member, 'exit');
  };

  const etcdctl = async (...args: string[]): Promise<string> => {
    const endpoints = args.includes('--endpoints') ? [] : ['--endpoints', urls[0] ?? ''];
    return (await run('etcdctl', [...endpoints, ...flags, ...args])).stdout;
  };

  const close = async (): Promise<void> => {
    await Promise.all(processes.map((_, at) => stop(at, 'SIGKILL')));
    await Promise.all([release(), rm(dir, { recursive: true, force: true })]);
  };

  try {
    await Promise.all(names.map((_, at) => start(at)));
  } catch (error) {
    await close();
    throw error;
  }

  const endpoints = urls.map((url) => new URL(url).host);
  return { dir, urls, endpoints, processes, credentials, flags, etcdctl, stop, start, close };
}

/**
 * A member logs that it is ready once the cluster has committed its client URLs, so there is a
 * leader.
 */
async function untilServing(output: Readable): Promise<void> {
  let log = '';
  const append = (data: Buffer): void => {
    log += data;
  };
  output.on('data', append);
  const isServing = (): boolean => log.includes('ready to serve client requests');
  await poll(() => isServing() || output.closed, { timeoutMs: START_MS, intervalMs: 20 });
  output.off('data', append).resume();
  if (!isServing()) throw new Error(`etcd did not start:\n${log}`);
}

async function writeCertificates(dir: string): Promise<EtcdCredentials> {
  const authority = await createCertificateAuthority('etcd');
  await writeFile(join(dir, 'ca.crt'), authority.certificate);
  const issue = async (name: string) => {
    const issued = await issueNodeCertificate(authority, name, 'localhost');
    await writeFile(join(dir, `${name}.crt`), issued.certificate);
    await writeFile(join(dir, `${name}.key`), issued.key);
    return issued;
  };
  const [{ certificate, key }] = await Promise.all([issue('ann'), issue('server')]);
  return { ...NO_CREDENTIALS, ca: authority.certificate, cert: certificate, key };
}

/**
 * A port in front of a plain member that lets only one protocol through, as with
 * --listen-client-http-urls.
 */
export async function portServingOnly(
  protocol: 'gRPC' | 'HTTP',
  member: string,
): Promise<{ readonly url: string; readonly close: () => void }> {
  const server: Server =
    protocol === 'HTTP'
      ? createHttpServer((incoming, response) => {
          const { method, headers, url = '' } = incoming;
          const outgoing = request(member + url, { method, headers, agent: false }, (answer) =>
            answer
              .on('error', () => response.destroy())
              .pipe(response.writeHead(answer.statusCode ?? 502)),
          );
          response.on('close', () => outgoing.destroy());
          incoming.pipe(outgoing.on('error', () => response.destroy()));
        })
      : createServer((socket) =>
          socket.once('data', (first) => {
            if (!first.toString('latin1').startsWith('PRI * HTTP/2')) return void socket.destroy();
            const upstream = connect(Number(new URL(member).port), '127.0.0.1');
            upstream.write(first);
            upstream.on('error', () => {}).on('close', () => socket.destroy());
            socket
              .on('close', () => upstream.destroy())
              .pipe(upstream)
              .pipe(socket);
          }),
        );

  const sockets = new Set<Socket>();
  server.on('connection', (socket) => sockets.add(socket.on('error', () => {})));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const close = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };

  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, close };
}
