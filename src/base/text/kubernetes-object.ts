/**
 * Reads the kind, namespace and name of a Kubernetes object. Kubernetes stores its objects in etcd
 * as protobuf after the bytes `k8s\0` (runtime.Unknown).
 */

import { textToBytes } from '../byte-text.ts';

export interface KubernetesObjectName {
  readonly kind: string;
  readonly apiVersion: string;
  /** Namespace of the Kubernetes object; null for a cluster-scoped object. */
  readonly namespace: string | null;
  readonly name: string;
}

const MAGIC = 'k8s\0';
/**
 * Maximum number of characters that are read from a stored Kubernetes object: its names are at the
 * beginning.
 */
const MAX_UNITS = 4_096;

/** Kubernetes begins the JSON of an object with its kind and version. */
const JSON_SECRET = /^\{"kind":"Secret","apiVersion":"v1"/;

/**
 * Reads the kind and name of a Kubernetes object from its stored value; null for any other value.
 * Screens show these instead of the value. Objects in JSON are readable text and yield null too,
 * except for Secrets, which must stay hidden.
 */
export function parseKubernetesObjectName(value: string): KubernetesObjectName | null {
  if (JSON_SECRET.test(value)) {
    const field = (name: string): string | undefined =>
      new RegExp(`"${name}":"([^"]*)"`).exec(value.slice(0, MAX_UNITS))?.[1];
    return {
      kind: 'Secret',
      apiVersion: 'v1',
      name: field('name') ?? '',
      namespace: field('namespace') ?? null,
    };
  }
  if (!value.startsWith(MAGIC)) return null;

  const unknown = readFields(textToBytes(value.slice(MAGIC.length, MAGIC.length + MAX_UNITS)));
  const type = readFields(unknown.get(1) ?? EMPTY);
  const metadata = readFields(readFields(unknown.get(2) ?? EMPTY).get(1) ?? EMPTY);
  const apiVersion = textOf(type.get(1));
  const kind = textOf(type.get(2));
  const name = textOf(metadata.get(1));
  const namespace = textOf(metadata.get(3));
  return kind === '' || name === ''
    ? null
    : { kind, apiVersion, name, namespace: namespace === '' ? null : namespace };
}

export function formatKubernetesObject({
  apiVersion,
  kind,
  name,
  namespace,
}: KubernetesObjectName): string {
  return `${kind} ${namespace === null ? '' : `${namespace}/`}${name} (${apiVersion})`;
}

const EMPTY = new Uint8Array();

const textOf = (bytes: Uint8Array | undefined): string =>
  bytes === undefined ? '' : new TextDecoder().decode(bytes);

/**
 * Reads the first length-delimited value of each protobuf field. Skips other wire types, and stops
 * at invalid bytes.
 */
function readFields(bytes: Uint8Array): ReadonlyMap<number, Uint8Array> {
  const fields = new Map<number, Uint8Array>();
  let at = 0;
  const readVarint = (): number => {
    let value = 0;
    for (let shift = 0; at < bytes.length && shift < 35; shift += 7) {
      const byte = bytes[at] ?? 0;
      at += 1;
      value += (byte & 0x7f) * 2 ** shift;
      if (byte < 0x80) break;
    }
    return value;
  };

  while (at < bytes.length) {
    const tag = readVarint();
    const field = Math.floor(tag / 8);
    const wire = tag % 8;
    if (wire === 0) {
      readVarint();
    } else if (wire === 1) {
      at += 8;
    } else if (wire === 5) {
      at += 4;
    } else if (wire === 2) {
      const length = readVarint();
      // The field may be truncated, because only the beginning of a large Kubernetes object was
      // read. The names are at its beginning.
      if (!fields.has(field)) fields.set(field, bytes.subarray(at, at + length));
      at += length;
    } else {
      break;
    }
  }

  return fields;
}
