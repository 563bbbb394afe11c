/** Shortens a command for its block in the log, so that it begins with the key and the value: `x=1`, or `x=1 +2` for a batch. */

import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { listLoggedWrites, parseLoggedCommand } from '../../ops/explain/node-texts.ts';
import type { LogRow } from '../../store/replica/status.ts';
import { isTrafficKey, TRAFFIC_FOLDER } from '../state/traffic-generator.ts';

const MAX_CELLS = 40;

export function labelEntry({ kind, text }: Pick<LogRow, 'kind' | 'text'>): string {
  if (kind !== 'command') return kind === 'noop' ? 'no-op' : 'members';
  if (parseLoggedCommand(text).type === 'open-session') return 'session';
  const { count, writes } = listLoggedWrites(text);
  // The user's write may share its entry with those of the traffic.
  const { put, text: whole } = writes.find((write) => write.put !== null && !isTrafficKey(write.put.key)) ?? writes[0];
  const key = put !== null && isTrafficKey(put.key) ? put.key.replace(TRAFFIC_FOLDER, '') : put?.key;
  const label = put === null || put.key.includes('=') ? whole : `${key}=${put.value.replace(/^"(\S+)"$/, '$1')}`;
  return sanitizeUntrustedText(label, MAX_CELLS) + (count > 1 ? ` +${count - 1}` : '');
}
