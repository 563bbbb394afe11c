/**
 * Encodes what follows the request in the text of a put-all (command-text.ts):
 *
 *     <puts> <per revision> <lease or -> <put>...
 *
 * Each put is `<key length> <key>` and a value as command-fields.ts writes it.
 */

import type { SessionRequestId } from '../../protocol/calls/session-numbers.ts';
import {
  type CommandFields,
  createFlatKeyString,
  encodeKvCommandValueField,
  encodeMarkedNumber,
  TTL_MARK,
} from './command-fields.ts';
import type { BulkPut, PutAllCommand } from './commands.ts';

export function encodePutAllBody({ lease, perRevision, puts }: PutAllCommand): string {
  const texts = puts.map(
    ({ key, ttlMs, value }) =>
      `${encodeMarkedNumber(TTL_MARK, ttlMs)}${key.length} ${key}${encodeKvCommandValueField(value)}`,
  );
  return `${puts.length} ${perRevision} ${lease ?? '-'} ${texts.join('')}`;
}

export function decodePutAllBody(
  fields: CommandFields,
  request: SessionRequestId | null,
): PutAllCommand | null {
  const count = fields.number();
  const perRevision = fields.number();
  const lease = fields.numberOrDash();
  if (count < 1 || perRevision < 1) return null;

  const puts: BulkPut[] = [];
  while (puts.length < count) {
    const ttlMs = fields.markedNumber(TTL_MARK);
    const key = fields.key(fields.number());
    if (key === null) return null;
    const put = { key: createFlatKeyString(key), value: fields.value() };
    puts.push(ttlMs === undefined ? put : { ...put, ttlMs });
  }

  return fields.isComplete ? { type: 'put-all', puts, perRevision, lease, request } : null;
}
