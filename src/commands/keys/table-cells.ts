/**
 * A table shows only the start of each value. If nothing else is printed, a list of changes keeps
 * only that start.
 */
import { formatStoredValueStart } from '../../base/text/stored-value.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import type { CommandContext } from '../command.ts';

export interface TableCells {
  /** Returns what is needed of a change that has just been read. */
  readonly keep: <Change extends object>(change: Change & { kv?: KeyValue | null }) => Change;
  /** Formats the value of a change that `keep` has returned. */
  readonly format: (value: string) => string;
}

const WHOLE_VALUES: TableCells = { keep: (change) => change, format: formatStoredValueStart };

const ONLY_CELLS: TableCells = {
  keep: (change) =>
    change.kv == null
      ? change
      : { ...change, kv: { ...change.kv, value: formatStoredValueStart(change.kv.value) } },
  format: (cell) => cell,
};

export const chooseTableCells = ({
  printedForms,
}: Pick<CommandContext, 'printedForms'>): TableCells =>
  printedForms?.[0] === 'table' ? ONLY_CELLS : WHOLE_VALUES;
