/**
 * A node that has halted for a conflict of logs applies its whole log. `backup --from` says what
 * that means for the file.
 */
import type { NodeId } from '../../base/brand.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import { poll } from '../../base/wait.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { PAGE_DEADLINE_MS } from '../../cluster/keys/copy-revision.ts';

const POLL_MS = 100;

export interface LogEnd {
  /** Entries in the backup that the node does not know to be committed. */
  readonly uncommittedEntries: number;
  /** Entries in the node's log that the backup lacks. */
  readonly omittedEntries: number;
}

/**
 * Waits while the node applies the end of its log. Null for a node that has not halted in this way.
 */
export async function awaitLogEnd(
  kv: KvClient,
  node: NodeId,
  signal: AbortSignal,
): Promise<LogEnd | null> {
  let end: LogEnd | null = null;
  const isApplied = async (): Promise<true | null> => {
    const options = { node, signal, deadlineMs: PAGE_DEADLINE_MS, retry: false };
    const { appliedIndex, commitIndex, halted, lastIndex } = await kv.call(
      'node.status',
      {},
      options,
    );
    if (halted?.cause !== 'log-conflict') return true;

    end = {
      uncommittedEntries: Math.max(0, commitIndex - (halted.index ?? commitIndex)),
      omittedEntries: lastIndex - appliedIndex,
    };

    return appliedIndex >= commitIndex || null;
  };

  await poll(isApplied, { timeoutMs: PAGE_DEADLINE_MS, intervalMs: POLL_MS });
  return end;
}

export function describeLogEnd(node: NodeId | null, end: LogEnd | null): readonly string[] {
  const { omittedEntries = 0, uncommittedEntries = 0 } = end ?? {};
  const entries = (count: number): string =>
    `${formatCountWithNoun(count, 'log entry', 'log entries')} of ${node}`;
  if (omittedEntries > 0) {
    return [
      `It leaves out ${entries(omittedEntries)} that may hold acknowledged writes. Keep that data folder.`,
    ];
  }
  return uncommittedEntries > 0
    ? [`It includes ${entries(uncommittedEntries)} that may never have been committed.`]
    : [];
}
