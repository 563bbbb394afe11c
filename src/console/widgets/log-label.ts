/** Shortens a command for its block in the log, so that it begins with the key and the value: `x=1`, or `x=1 +2` for a batch. */

import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { listLoggedCommands } from '../../ops/explain/node-texts.ts';
import type { LoggedCommand, LogRow } from '../../store/replica/status.ts';
import { isTrafficKey, TRAFFIC_FOLDER } from '../state/traffic-generator.ts';

const MAX_CELLS = 40;

/** `hiddenPrefix` is left out of keys. */
export function labelEntry(row: Pick<LogRow, 'commands' | 'kind' | 'sequences' | 'text'>, hiddenPrefix = ''): string {
  if (row.kind !== 'command') return row.kind === 'noop' ? 'no-op' : 'members';
  const { count, listed } = listLoggedCommands(row);
  // The user's write may share its entry with those of the traffic.
  const command = listed.find(({ type, key = '' }) => type === 'put' && !isTrafficKey(key)) ?? listed[0];
  return sanitizeUntrustedText(labelCommand(command).replace(hiddenPrefix, ''), MAX_CELLS) + (count > 1 ? ` +${count - 1}` : '');
}

function labelCommand({ type, text, key = '', value = '', valueBytes, isCut }: LoggedCommand): string {
  if (type === 'open-session') return 'session';
  if (type !== 'put' || /[=\s]/.test(key)) return text;
  const name = isTrafficKey(key) ? key.replace(TRAFFIC_FOLDER, '') : key;
  if (valueBytes !== undefined) return `${name}=(${valueBytes} bytes)`;
  if (isCut === true) return `${name}="${value}`;
  return /^\S+$/.test(value) ? `${name}=${value}` : `${name}="${value}"`;
}
