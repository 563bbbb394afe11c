import { parseFault } from '../../../store/fault/parse-fault.ts';
import type { ActiveFault, StoredFault } from '../driver.ts';

export function parseStoredFault(fault: StoredFault): ActiveFault {
  const { kind, command, nodes, former } = fault;
  const action = parseFault(kind, command, nodes);
  return { ...fault, action, ...(former && { formerAction: parseFault(kind, former.command, nodes) }) };
}

export const toStoredFault = ({ action: _, formerAction: _former, ...stored }: ActiveFault): StoredFault => stored;
