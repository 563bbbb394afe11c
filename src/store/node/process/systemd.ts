/** Notifies systemd that the node is ready or stopping, if a unit of `Type=notify` started it. */
import { execFile } from 'node:child_process';
import type { NodeLogger } from '../log/node-log.ts';

/**
 * Runs systemd's own program `systemd-notify`, since Node.js has no Unix datagram sockets. The unit
 * needs `NotifyAccess=all`.
 */
export function notifySystemd(
  state: 'ready' | 'stopping',
  log: NodeLogger,
  env: NodeJS.ProcessEnv = process.env,
): void {
  if (env['NOTIFY_SOCKET'] === undefined) return;
  // The flag --stopping exists only since systemd 253.
  const message = state === 'ready' ? '--ready' : 'STOPPING=1';
  execFile('systemd-notify', [message, `--pid=${process.pid}`], { env }, (error) => {
    if (error !== null) {
      log('warn', `cannot notify systemd that the node is ${state}`, {
        state,
        error: error.message,
      });
    }
  });
}
