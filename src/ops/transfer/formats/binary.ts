/** Names the binary files that users try to import, and the way to their keys. */
import { isUtf8 } from 'node:buffer';

type Refusal = readonly [what: string, next: string];

const AS_CSV = 'save it as CSV';
const UTF32: Refusal = ['UTF-32', 'import <(iconv -f UTF-32 -t UTF-8 FILE) FLAGS'];

/** Offset and bytes of each signature. */
const SIGNATURES: readonly (readonly [number, string, Refusal])[] = [
  [0, '\x1f\x8b', ['compressed with gzip', 'import <(zcat FILE) FLAGS']],
  [0, '\x28\xb5\x2f\xfd', ['compressed with zstd', 'import <(zstdcat FILE) FLAGS']],
  [0, '\xfd7zXZ\0', ['compressed with xz', 'import <(xzcat FILE) FLAGS']],
  [4, '1AY&SY', ['compressed with bzip2', 'import <(bzcat FILE) FLAGS']],
  [0, 'PK\x03\x04', ['a zip archive or a spreadsheet', AS_CSV]],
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
  [0, 'SQLite format 3\0', ['an SQLite database', 'import <(sqlite3 -csv -header FILE "select key, value from TABLE") FLAGS']],
  [0, 'REDIS00', ['a Redis dump', 'write its keys as NDJSON or CSV']],
  [0, 'PAR1', ['a Parquet file', AS_CSV]],
  [257, 'ustar', ['a tar archive', 'unpack it: tar -xf FILE']],
];
const PROBE_BYTES = 4_096;

/** A text may begin with the same four letters, but not with the zero bytes of the version. */
export function isBackup(head: Buffer): boolean {
  return head.toString('latin1', 0, 4) === '3RSN' && head.subarray(8, 12).includes(0);
}

/** Null if the file may be text. A key may begin like a signature or hold zero bytes, so neither decides alone. */
export function identifyBinary(head: Buffer, encoding: string): Refusal | null {
  const probe = head.subarray(0, PROBE_BYTES);
  // The probe may end inside a character.
  const isValid = [0, 1, 2, 3].some((cut) => isUtf8(head.subarray(0, PROBE_BYTES - cut)));
  if (isValid && probe.every((byte) => byte >= 0x09)) return null;
  const known = SIGNATURES.find(([at, bytes]) => probe.toString('latin1', at, at + bytes.length) === bytes);
  if (known !== undefined) return known[2];
  if (isValid || !probe.includes(0) || encoding.startsWith('utf-16')) return null;
  return ['binary', 'store it as one value with: put KEY - < FILE; for UTF-16 text, add --encoding utf-16le'];
}
