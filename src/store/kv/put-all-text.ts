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
} from './command-fields.ts';
import type { BulkPut, PutAllCommand } from './commands.ts';

export function encodePutAllBody({ lease, perRevision, puts }: PutAllCommand): string {
  const texts = puts.map(
    ({ key, value }) => `${key.length} ${key}${encodeKvCommandValueField(value)}`,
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
    const key = fields.key(fields.number());
    if (key === null) return null;
    puts.push({ key: createFlatKeyString(key), value: fields.value() });
  }

  return fields.isComplete ? { type: 'put-all', puts, perRevision, lease, request } : null;
}
