/** Reads the revision of a backup without loading its keys. */
import { createReadStream } from 'node:fs';
import { SnapshotSummarizer } from '../kv/snapshot-summarizer.ts';
import { SnapshotParser } from '../storage/snapshots/snapshot-format.ts';

/**
 * Reads only as far as the first chunk, which has the revision. Null if the file is unreadable,
 * since that must not fail a start.
 */
export async function readBackupRevision(file: string): Promise<number | null> {
  const summary = new SnapshotSummarizer();
  let hasChunk = false;
  const parser = new SnapshotParser(null, (chunk) => {
    summary.add(chunk);
    hasChunk = true;
  });

  try {
    for await (const bytes of createReadStream(file)) {
      parser.push(bytes);
      if (hasChunk) break;
    }
    return summary.finish().revision;
  } catch {
    return null;
  }
}
