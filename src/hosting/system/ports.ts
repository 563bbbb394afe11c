/** TCP ports on 127.0.0.1 for the nodes of a local cluster. */

import { randomInt } from 'node:crypto';
import { connect, createServer, type Server } from 'node:net';
import { ClusterError } from '../../base/cluster-error.ts';
import { LIMITS } from '../../base/limits.ts';

const HOST = '127.0.0.1';

/**
 * Finds `count` different free TCP ports for nodes. All stay open until the last is found, so that
 * they differ.
 */
export async function findFreePorts(count: number): Promise<readonly number[]> {
  const servers = await Promise.all(Array.from({ length: count }, () => listen(0)));
  const ports = servers.map(portOf);
  await Promise.all(
    servers.map((server) => leaveInTimeWait(server).then(() => closeServer(server))),
  );
  return ports;
}

/**
 * Closes one connection from the server's end, which leaves its port in TIME_WAIT. For about a
 * minute the system then gives the port to no program that asks for any free one, while a node that
 * names it can listen.
 */
function leaveInTimeWait(server: Server): Promise<void> {
  server.on('connection', (socket) => socket.destroy());
  // After an error the port is only unprotected.
  return new Promise((resolve) =>
    connect(portOf(server), HOST)
      .on('error', () => {})
      .on('close', () => resolve())
      .resume(),
  );
}

/** Below the ports that the system assigns automatically. */
const BLOCKS = { first: 20_000, count: 1_000, size: LIMITS.maxNodes + 1 } as const;

/**
 * Reserves consecutive ports for one cluster, so that no other caller takes the port of a node that
 * is down. The reservation is a listener on the port before them, which ends with this process.
 */
export async function reservePorts(): Promise<{
  readonly basePort: number;
  readonly release: () => Promise<void>;
}> {
  const offset = randomInt(BLOCKS.count);
  for (let tried = 0; tried < BLOCKS.count; tried += 1) {
    const port = BLOCKS.first + ((offset + tried) % BLOCKS.count) * BLOCKS.size;
    const server = await listen(port).catch(() => null);
    if (server === null) continue;
    server.unref().on('connection', (socket) => socket.destroy());
    const areFree = await Promise.all(
      Array.from({ length: LIMITS.maxNodes }, (_, at) => isPortFree(port + 1 + at)),
    );
    if (areFree.every(Boolean)) return { basePort: port + 1, release: () => closeServer(server) };
    await closeServer(server);
  }

  throw new ClusterError(`There are no free ports on ${HOST} from ${BLOCKS.first} on.`);
}

export async function isPortFree(port: number): Promise<boolean> {
  try {
    await closeServer(await listen(port));
    return true;
  } catch {
    return false;
  }
}

function listen(port: number): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', reject);
    server.listen({ port, host: HOST, exclusive: true }, () => resolve(server));
  });
}

function closeServer(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}

function portOf(server: Server): number {
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}
