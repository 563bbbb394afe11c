/** Prints the events of a cluster as lines until it is interrupted. */

import { escapeForTerminal } from '../../base/safe.ts';
import type { ClusterDriver, ClusterEvent } from '../../cluster/driver.ts';
import { toPublishedEvent } from '../../cluster/driver.ts';
import { stringifyTerminalSafeJson } from '../../commands/render-result.ts';
import { clusterStatusJson, formatClusterStatus } from '../../commands/status-report.ts';
import {
  describeClosing,
  exitCodeOfSignal,
  installInterruptHandler,
} from '../../commands/terminal/interrupt.ts';
import type { CliIo } from '../../commands/terminal/io.ts';

/**
 * Prints the state of the cluster, then its events. Resolves with the exit code, which is 0 after
 * Ctrl-C and when the reader has left.
 */
export async function streamEvents(
  io: CliIo,
  driver: ClusterDriver,
  plain: boolean,
): Promise<number> {
  const interrupt = installInterruptHandler({ finishing: describeClosing(driver) });
  const status = driver.status();
  const first = plain
    ? formatClusterStatus(status).map(escapeForTerminal).join('\n')
    : stringifyTerminalSafeJson({ type: 'status', status: clusterStatusJson(status) });
  io.out.write(`${first}\n`);
  const stop = driver.onEvent((event) => io.out.write(`${formatEventLine(event, plain)}\n`));
  const signal = await interrupt.interrupted;
  interrupt.done();
  stop();
  return signal === 'SIGINT' || signal === 'SIGPIPE' ? 0 : exitCodeOfSignal(signal);
}

export function formatEventLine(
  event: ClusterEvent,
  plain: boolean,
  now: number = Date.now(),
): string {
  if (plain) return eventText(event, now);
  return stringifyTerminalSafeJson({ type: 'event', ...toPublishedEvent(event) });
}

/**
 * Times are in UTC, so the day is that of UTC too. It comes last, since scripts may rely on the
 * columns.
 */
function eventText(event: ClusterEvent, now: number): string {
  const stamp = new Date(event.time).toISOString();
  const day = stamp.slice(0, 10);
  const time = stamp.slice(11, 23);
  const date = new Date(now).toISOString().startsWith(day) ? '' : ` (${day})`;
  return escapeForTerminal(
    `${time} ${(event.node ?? '--').padEnd(3)} ${event.kind.padEnd(8)} ${event.text}${date}`,
  );
}
