/**
 * A Unix socket that shows that a process is alive: the kernel closes it when the process ends for
 * any reason, and keeps it open while the process is paused. The process answers each connection
 * with a line that contains its process id.
 */

import { readlinkSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { hostname } from 'node:os';
import { systemErrorCodeOf } from '../../base/cluster-error.ts';
import { procPath } from '../../base/platform.ts';

export interface DirectoryLockHolder {
  /**
   * Process id of the lock's holder; null if the holder does not answer or is in another process
   * namespace.
   */
  readonly pid: number | null;
  readonly description: string;
}

/**
 * Who holds a directory lock, as found by connecting to its socket. `dead`: the socket exists, but
 * no process listens. `closing`: the socket was closed during the query. `absent`: the socket does
 * not exist.
 */
export type DirectoryLockHolderState = DirectoryLockHolder | 'dead' | 'closing' | 'absent';

/**
 * Milliseconds to wait for the answer of a lock's holder. A holder that does not answer in time
 * counts as paused.
 */
const ANSWER_MS = 500;
const MAX_ANSWER_CHARACTERS = 400;
const ANSWER = /^(\d{1,10})(?: (\S+) (\S+))?\n$/;
export const UNRESPONSIVE_HOLDER: DirectoryLockHolder = {
  pid: null,
  description: 'another process, which does not answer (it may be paused)',
};

/** The holder answers only with its process id, since some older releases understand no more. */
export const lockHolderPidResponse = (): string => `${process.pid}\n`;

export const lockHolderIdentityResponse = (): string =>
  `${process.pid} ${processNamespace()} ${hostname() || '-'}\n`;

/** Answers each connection with `answer`. Resolves to null if another process has the socket. */
export function listenOnSocketPath(path: string, answer: string): Promise<Server | null> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => {
      socket.on('error', () => {});
      // Answers and closes the connection immediately, since an open connection would delay the
      // release of the lock.
      socket.end(answer);
      socket.destroySoon();
    });

    server.once('error', (error) =>
      systemErrorCodeOf(error) === 'EADDRINUSE' ? resolve(null) : reject(error),
    );

    server.listen({ path, exclusive: true }, () => {
      // The socket of the lock does not keep the process running.
      server.unref();
      resolve(server);
    });
  });
}

export function closeServer(server: Server): Promise<void> {
  return new Promise((closed) => void server.close(() => closed()));
}

export function queryDirectoryLockHolder(path: string): Promise<DirectoryLockHolderState> {
  return new Promise((resolve) => {
    let text = '';
    const socket = connect(path);
    const settle = (state: DirectoryLockHolderState): void => {
      socket.destroy();
      resolve(state);
    };

    socket.setTimeout(ANSWER_MS, () => settle(UNRESPONSIVE_HOLDER));
    socket.once('error', (error) => settle(stateAfter(systemErrorCodeOf(error))));
    socket.on('data', (chunk) => {
      text += chunk.toString('utf8');
      if (text.length > MAX_ANSWER_CHARACTERS) settle(UNRESPONSIVE_HOLDER);
    });

    socket.once('end', () => settle(text === '' ? 'closing' : holderOf(text)));
  });
}

/**
 * EAGAIN: the queue of a paused holder is full. EACCES: this user may not connect, so there may be
 * a holder.
 */
function stateAfter(code: unknown): DirectoryLockHolderState {
  if (code === 'ECONNREFUSED') return 'dead';
  if (code === 'ENOENT') return 'absent';
  return code === 'ECONNRESET' || code === 'EPIPE' ? 'closing' : UNRESPONSIVE_HOLDER;
}

function holderOf(text: string): DirectoryLockHolder {
  const [, id, namespace, host] = ANSWER.exec(text) ?? [];
  if (id === undefined) return UNRESPONSIVE_HOLDER;
  if (namespace === undefined || namespace === processNamespace()) {
    return { pid: Number(id), description: `process ${id}` };
  }
  return {
    pid: null,
    description: `process ${id} of another container, host name ${JSON.stringify(host)}`,
  };
}

/** A process id from another namespace means nothing to this process. */
function processNamespace(): string {
  const link = procPath('self/ns/pid');
  try {
    return link === null ? '-' : readlinkSync(link);
  } catch {
    return '-';
  }
}
