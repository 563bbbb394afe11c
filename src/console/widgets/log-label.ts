/**
 * Shortens a command for its block in the log, so that it begins with the key and the value: `x=1`,
 * or `x=1 +2 writes`.
 */

import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import { listLoggedCommands } from '../../explain/node-facts.ts';
import type { LoggedCommand, LogRow } from '../../protocol/status/status.ts';
import { isTrafficKey, TRAFFIC_FOLDER } from '../state/traffic-generator.ts';

const MAX_CELLS = 40;

/** `hiddenPrefix` is left out of keys. */
export function labelEntry(
  row: Pick<LogRow, 'commands' | 'kind' | 'sequences' | 'text'>,
  hiddenPrefix = '',
): string {
  if (row.kind !== 'command') return row.kind === 'noop' ? 'no-op' : 'members';
  const { count, listed } = listLoggedCommands(row);
  // The user's write may share its entry with those of the traffic.
  const command =
    listed.find(({ type, key = '' }) => type === 'put' && !isTrafficKey(key)) ?? listed[0];
  const others = listed.reduce((sum, { writeCount = 1 }) => sum + writeCount - 1, count - 1);
  const label = sanitizeUntrustedText(labelCommand(command).replace(hiddenPrefix, ''), MAX_CELLS);
  return others === 0 ? label : `${label} +${formatCountWithNoun(others, 'write')}`;
}

function labelCommand(command: LoggedCommand): string {
  const { type, text, key = '', value = '', valueBytes, isCut, firstWrite } = command;
  // The log does not record whether a condition held, so such a write keeps the name of its
  // command.
  if (firstWrite !== undefined) {
    const put = command.firstWriteFields;
    return put === undefined
      ? `txn ${firstWrite.replace(/^delete /, 'del ')}`
      : `txn ${labelCommand({ ...put, type: 'put', text: firstWrite })}`;
  }
  if (type === 'cas' && /^[^=\s]+$/.test(key)) {
    return `cas ${labelCommand({ ...command, type: 'put' })}`;
  }
  if (type === 'open-session') return 'session';
  if (type !== 'put' || /[=\s]/.test(key)) return text;

  const name = isTrafficKey(key) ? key.replace(TRAFFIC_FOLDER, '') : key;
  if (valueBytes !== undefined) return `${name}=(${valueBytes} bytes)`;
  if (isCut === true) return `${name}="${value}`;

  return /^\S+$/.test(value) ? `${name}=${value}` : `${name}="${value}"`;
}
