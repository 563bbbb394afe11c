/**
 * The log keeps its entries until a snapshot covers them, which may be long after the history has
 * been compacted. The rows of such entries leave out their values, so that a compacted value
 * cannot be read from the log instead.
 */

import type { LogIndex } from '../../base/brand.ts';
import type { LogEntry } from '../../protocol/raft/log-entry.ts';
import { countWrites } from '../kv/command-text.ts';
import type { EtcdStep, EtcdTransaction, KvCommand } from '../kv/commands.ts';
import type { ReadonlyRevisionHistory } from '../kv/history.ts';

/** A row shows this in place of a value, as if it had cut all of it. */
const LEFT_OUT = '…';

export function isEntryCompacted(
  { index, data }: LogEntry,
  history: ReadonlyRevisionHistory,
  appliedIndex: LogIndex,
): boolean {
  const oldest = history.compactedBelow + 1;
  if (oldest === 1) return false;
  if (history.countOf(oldest) === 0) return index <= appliedIndex;

  // The earlier writes of a batch or a put-all have earlier revisions.
  const oldestIndex = history.changeOf(oldest, 0, true).origin.index;
  return index < oldestIndex || (index === oldestIndex && countWrites(data) > 1);
}

export function withoutValues(command: KvCommand): KvCommand {
  switch (command.type) {
    case 'put':
      return { ...command, value: LEFT_OUT };
    case 'put-all':
      return { ...command, puts: command.puts.map((put) => ({ ...put, value: LEFT_OUT })) };
    case 'cas':
      return { ...command, value: LEFT_OUT, expect: command.expect === null ? null : LEFT_OUT };
    case 'transaction':
    case 'etcd-transaction':
      return { ...command, ...transactionWithoutValues(command) } as KvCommand;
    default:
      return command;
  }
}

const transactionWithoutValues = ({
  compares,
  success,
  failure,
}: EtcdTransaction): EtcdTransaction => ({
  compares: compares.map((each) =>
    each.target === 'value' ? { ...each, operand: LEFT_OUT } : each,
  ),
  success: success.map(stepWithoutValues),
  failure: failure.map(stepWithoutValues),
});

function stepWithoutValues(step: EtcdStep): EtcdStep {
  if (step.type === 'nested') return { ...step, ...transactionWithoutValues(step) };
  return step.type === 'put' ? { ...step, value: LEFT_OUT } : step;
}
