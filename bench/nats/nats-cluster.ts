/** Three NATS servers on this machine, with a key-value bucket that is synced on each of them. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Kvm } from '@nats-io/kv';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import type { Cleanup } from '../cleanup.ts';
import { freePort } from '../etcd/contenders.ts';
import { stopProcess } from '../etcd/etcd-cluster.ts';
import type { Measurable } from '../etcd/measure.ts';

const PROGRAM = process.env['NATS_SERVER'] ?? 'nats-server';
const OLDEST_VERSION = '2.11';
const NAMES: readonly string[] = ['s1', 's2', 's3'];
const BUCKET = 'bench';
const READY_MS = 60_000;
const RETRY_MS = 100;
/** A server without a leader does not answer, so a short timeout lets the next attempt begin. */
const SET_UP_TIMEOUT_MS = 1_000;

interface Server {
  readonly name: string;
  readonly address: string;
  readonly child: ChildProcess;
}

export const NATS_MISSING = `The comparison with NATS needs nats-server ${OLDEST_VERSION} or newer. Put it on the PATH, or set NATS_SERVER to its path.`;

/** Null if the server is missing or too old. */
export function natsVersion(): string | null {
  const { stdout } = spawnSync(PROGRAM, ['--version'], { encoding: 'utf8' });
  const [version] = /\d+\.\d+\S*/.exec(stdout ?? '') ?? [];
  if (version === undefined) return null;
  return version.localeCompare(OLDEST_VERSION, 'en', { numeric: true }) >= 0 ? version : null;
}

/** The clients connect to the leader of the bucket. `cleanup` stops the servers. */
export async function startNats(home: string, cleanup: Cleanup): Promise<Measurable> {
  const basePort = await freePort(2 * NAMES.length);
  const servers: Server[] = [];
  cleanup.add(() => Promise.all(servers.map(({ child }) => stopProcess(child))));
  servers.push(...NAMES.map((name) => launch(name, home, basePort)));
  await findLeader(servers);

  return {
    open: async () => {
      const { address } = await findLeader(servers);
      const connection = await connect({ servers: address, reconnect: false });
      const bucket = await bucketsOf(connection).open(BUCKET);
      const refuseRead = (): Promise<never> =>
        Promise.reject(new Error('NATS has no linearizable reads'));
      return {
        // NATS allows no colon in a key.
        put: (key, value) => bucket.put(key.replace(':', '_'), value),
        get: refuseRead,
        range: refuseRead,
        close: () => void connection.close(),
      };
    },
    servers: async () => {
      const leader = await findLeader(servers);
      const pidOf = ({ child }: Server): number => child.pid ?? 0;
      return {
        leader: pidOf(leader),
        followers: servers.filter((server) => server !== leader).map(pidOf),
      };
    },
  };
}

/** The two packages depend on different minor releases of nats-core, whose types differ. */
function bucketsOf(connection: NatsConnection): Kvm {
  return new Kvm(connection as unknown as ConstructorParameters<typeof Kvm>[0]);
}

function launch(name: string, home: string, basePort: number): Server {
  const addressOf = (server: string, offset: number): string =>
    `127.0.0.1:${basePort + 2 * NAMES.indexOf(server) + offset}`;
  const address = addressOf(name, 0);
  const config = {
    server_name: name,
    listen: address,
    jetstream: { store_dir: join(home, `nats-${name}`), sync_interval: 'always' },
    cluster: {
      name: 'bench',
      listen: addressOf(name, 1),
      routes: NAMES.map((other) => `nats://${addressOf(other, 1)}`),
    },
  };

  const file = join(home, `nats-${name}.conf`);
  writeFileSync(file, JSON.stringify(config, null, 2));
  return { name, address, child: spawn(PROGRAM, ['--config', file], { stdio: 'ignore' }) };
}

/** Creates the bucket if it is missing, and waits until it has a leader. */
async function findLeader(servers: readonly Server[]): Promise<Server> {
  let cause: unknown;
  for (const end = performance.now() + READY_MS; performance.now() < end; await sleep(RETRY_MS)) {
    try {
      const leaderName = await askForLeader(servers.map(({ address }) => address));
      const leader = servers.find(({ name }) => name === leaderName);
      if (leader !== undefined) return leader;
    } catch (error) {
      cause = error;
    }
  }
  throw new Error(`NATS has no leader after ${READY_MS / 1_000} s`, { cause });
}

async function askForLeader(addresses: string[]): Promise<string | undefined> {
  const connection = await connect({ servers: addresses, reconnect: false });
  try {
    const bucket = await bucketsOf(connection).create(BUCKET, {
      replicas: NAMES.length,
      timeout: SET_UP_TIMEOUT_MS,
    });
    return (await bucket.status()).streamInfo.cluster?.leader;
  } finally {
    await connection.close();
  }
}
