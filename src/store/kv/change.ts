import type { Revision } from '../../base/brand.ts';
import type { KeyChangeOrigin } from '../../protocol/keys/history.ts';
import type { StoredKeyValue } from './commands.ts';

interface ChangeStamp {
  readonly revision: Revision;
  readonly origin: KeyChangeOrigin;
}
/**
 * Change of one key by a log entry; `previous` is the version that it replaced, or null. All
 * changes of an entry share a revision and have different keys.
 */
export type KeyChange =
  | (ChangeStamp & {
      readonly type: 'put';
      readonly kv: StoredKeyValue;
      readonly previous: StoredKeyValue | null;
      /**
       * When the key was deleted before this put. Null if the put replaced a version, or if no
       * deletion is known.
       */
      readonly deletedAt: Revision | null;
    })
  | (ChangeStamp & {
      readonly type: 'delete';
      readonly key: string;
      readonly previous: StoredKeyValue;
    });

export function getChangedKey(change: KeyChange): string {
  return change.type === 'put' ? change.kv.key : change.key;
}

/**
 * Returns the size of a key's change in UTF-16 units: key and value of the written and of the
 * replaced version. A version thus counts twice: in the change that wrote it and in the one that
 * replaced it. A binary value counts with its bytes.
 */
export function countKeyChangeUtf16Units(change: KeyChange): number {
  return unitsOfVersion(change.type === 'put' ? change.kv : null) + unitsOfVersion(change.previous);
}

function unitsOfVersion(kv: StoredKeyValue | null): number {
  return kv === null ? 0 : kv.key.length + kv.value.length;
}

/** The revision of the same key's change before this one; null if none is known. */
export function earlierRevisionOf(change: KeyChange): Revision | null {
  return change.previous?.modRevision ?? (change.type === 'put' ? change.deletedAt : null);
}
