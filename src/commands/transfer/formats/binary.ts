/** Names the binary files that users try to import, and the way to their keys. */
import { isUtf8 } from 'node:buffer';
import type { Advice } from './items.ts';

type Refusal = readonly [what: string, next: Advice];

const AS_CSV = 'save it as CSV';
const UTF32: Refusal = ['UTF-32', { converter: 'iconv -f UTF-32 -t UTF-8 FILE' }];

export interface Compression {
  readonly name: string;
  /** A command that writes the file's contents to standard output. */
  readonly reader: string;
}

/** Offset and bytes of each signature. */
const COMPRESSIONS: readonly (readonly [number, string, Compression])[] = [
  [0, '\x1f\x8b', { name: 'gzip', reader: 'zcat' }],
  [0, '\x28\xb5\x2f\xfd', { name: 'zstd', reader: 'zstdcat' }],
  [0, '\xfd7zXZ\0', { name: 'xz', reader: 'xzcat' }],
  [4, '1AY&SY', { name: 'bzip2', reader: 'bzcat' }],
  [0, '\x04\x22\x4d\x18', { name: 'lz4', reader: 'lz4cat' }],
  [0, 'PK\x03\x04', { name: 'zip', reader: 'unzip -p' }],
];
/** `identifyCompression` needs this many bytes. */
export const COMPRESSION_HEAD_BYTES = 10;

/** The first match counts. */
const SIGNATURES: readonly (readonly [number, string, Refusal])[] = [
  [0, 'PK\x03\x04', ['a zip archive or a spreadsheet', AS_CSV]],
  ...COMPRESSIONS.map(
    ([at, bytes, { name, reader }]) =>
      [at, bytes, [`compressed with ${name}`, { converter: `${reader} FILE` }]] as const,
  ),
  [0, '\xd0\xcf\x11\xe0', ['an Excel or Office file', AS_CSV]],
  [0, '\xff\xfe\0\0', UTF32],
  [0, '\0\0\xfe\xff', UTF32],
  [
    16,
    '\xed\xda\x0c\xed',
    [
      'a snapshot of etcd (a bbolt database)',
      'restore it with etcdutl snapshot restore, then: etcdctl get --prefix "" -w json | raftkv-tui import - FLAGS',
    ],
  ],
  [
    0,
    'SQLite format 3\0',
    [
      'an SQLite database',
      { converter: 'sqlite3 -csv -header FILE "select key, value from TABLE"' },
    ],
  ],
  [0, 'REDIS00', ['a Redis dump', 'write its keys as NDJSON or CSV']],
  [0, 'PAR1', ['a Parquet file', AS_CSV]],
  [257, 'ustar', ['a tar archive', 'unpack it: tar -xf FILE']],
];
const PROBE_BYTES = 4_096;

/** A text may begin with the same four letters, but not with the zero bytes of the version. */
export function isBackup(head: Buffer): boolean {
  return head.toString('latin1', 0, 4) === '3RSN' && head.subarray(8, 12).includes(0);
}

function findSignature<T>(
  head: Buffer,
  signatures: readonly (readonly [number, string, T])[],
): T | null {
  return (
    signatures.find(
      ([at, bytes]) => head.toString('latin1', at, at + bytes.length) === bytes,
    )?.[2] ?? null
  );
}

export const identifyCompression = (head: Buffer): Compression | null =>
  findSignature(head, COMPRESSIONS);

/**
 * Null if the file may be text. A key may begin like a signature or hold zero bytes, so neither
 * decides alone.
 */
export function identifyBinary(head: Buffer, encoding: string): Refusal | null {
  const probe = head.subarray(0, PROBE_BYTES);
  // The probe may end inside a character.
  const isValid = [0, 1, 2, 3].some((cut) => isUtf8(head.subarray(0, PROBE_BYTES - cut)));
  if (isValid && probe.every((byte) => byte >= 0x09)) return null;
  const known = findSignature(probe, SIGNATURES);
  if (known !== null) return known;
  if (isValid || !probe.includes(0) || encoding.startsWith('utf-16')) return null;
  return [
    'binary',
    'store it as one value with: put KEY - < FILE; for UTF-16 text, add --encoding utf-16le',
  ];
}
