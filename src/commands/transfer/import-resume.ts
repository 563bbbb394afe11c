/**
 * Decides where an interrupted import resumes: after its checkpoint, if the file is parsed in the
 * same way and the cluster is the same.
 */
import { RpcError } from '../../base/errors.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import type { KvClient } from '../../client/kv-client.ts';
import {
  IMPORT_START_POSITION,
  type ImportCheckpoint,
  type ImportPosition,
  readImportCheckpoint,
  type VerificationKey,
} from './checkpoint.ts';
import type { ImportReader } from './import-reader.ts';

export interface ImportResumeState {
  readonly start: ImportPosition;
  readonly witness: VerificationKey | null;
  /**
   * A message for the user about the position at which the import resumes; null for an ordinary
   * start.
   */
  readonly remark: string | null;
}

const FROM_START: ImportResumeState = { start: IMPORT_START_POSITION, witness: null, remark: null };

export async function loadImportResumeState(
  kv: KvClient,
  checkpoint: string | null,
  { settings, isPlain }: ImportReader,
): Promise<ImportResumeState> {
  if (checkpoint === null) return FROM_START;
  const found = readImportCheckpoint(checkpoint);
  if (found === null || found.records === 0) return FROM_START;

  const after = `after line ${formatWithCommas(found.line)}`;
  if (found.reading === null ? !isPlain : found.reading !== settings) {
    return {
      ...FROM_START,
      remark: `the import that stopped ${after} read this file with different options: starting from the beginning`,
    };
  }
  if (!(await hasImportedWrites(kv, found))) {
    return {
      ...FROM_START,
      remark: `the cluster lacks the keys of the import that stopped ${after}: starting from the beginning`,
    };
  }

  const { offset, line, records, witness } = found;
  return {
    start: { offset, line, records },
    witness,
    remark: `continuing ${after}; --restart starts from the beginning`,
  };
}

/**
 * Whether the cluster still has the writes of the interrupted import. False if a new cluster was
 * created at the same address.
 */
async function hasImportedWrites(
  kv: KvClient,
  { witness, records }: ImportCheckpoint,
): Promise<boolean> {
  // Checkpoints of the first release contain no key to verify. Each imported record has created at
  // least one revision, so a lower revision means another cluster.
  if (witness === null) return (await kv.range({ limit: 1, keysOnly: true })).revision >= records;
  const { key, revision } = witness;
  try {
    return (await kv.get(key, { revision })).kv?.modRevision === revision;
  } catch (error) {
    // INVALID_PARAMS: the import checkpoint's revision is newer than any in this cluster, so this
    // is another cluster.
    if (error instanceof RpcError && error.kind === 'INVALID_PARAMS') return false;
    if (!(error instanceof RpcError) || error.kind !== 'COMPACTED') throw error;
    const { kv: newest } = await kv.get(key);
    return newest !== null && newest.createRevision <= revision;
  }
}
