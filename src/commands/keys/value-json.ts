/**
 * Formats values for `--json` as JSON-RPC does: a value that is not UTF-8 has an empty `value`, and
 * its bytes in `base64`.
 */
import { isNonUtf8ByteText } from '../../base/byte-text.ts';
import type { KeyVersionWithOptionalOrigin, PutOrDeleteEvent } from '../../client/kv-client.ts';
import { encodeWireValue } from '../../client/values.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';

export function keyValueToJson(kv: KeyValue): KeyValue {
  return isNonUtf8ByteText(kv.value) ? { ...kv, value: '', ...encodeWireValue(kv.value) } : kv;
}

export function keyVersionToJson(
  version: KeyVersionWithOptionalOrigin,
): KeyVersionWithOptionalOrigin {
  return version.type === 'put' ? { ...version, kv: keyValueToJson(version.kv) } : version;
}

export function watchEventToJson({ previous, ...event }: PutOrDeleteEvent): PutOrDeleteEvent {
  const former =
    previous === undefined ? {} : { previous: previous === null ? null : keyValueToJson(previous) };
  return event.type === 'put'
    ? { ...event, kv: keyValueToJson(event.kv), ...former }
    : { ...event, ...former };
}
