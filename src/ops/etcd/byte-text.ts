/**
 * Converts keys and values of etcd. etcd's gateway sends their bytes as base64; this program holds them as strings
 * (base/byte-text.ts).
 */
import { asRevision } from '../../base/brand.ts';
import { bytesToText, textToBytes } from '../../base/byte-text.ts';
import type { KeyValue } from '../../store/kv/commands.ts';
import type { EtcdKeyValue } from './replies.ts';

export const decodeBase64Text = (base64: string): string => bytesToText(Buffer.from(base64, 'base64'));

export const encodeBase64Text = (text: string): string => textToBytes(text).toString('base64');

export function decodeEtcdKeyValue({ key, value, create_revision, mod_revision, version }: EtcdKeyValue): KeyValue {
  return {
    key: decodeBase64Text(key),
    value: decodeBase64Text(value),
    createRevision: asRevision(create_revision),
    modRevision: asRevision(mod_revision),
    version,
  };
}
