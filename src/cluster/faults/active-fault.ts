import type { ActiveFault, StoredFault } from '../driver.ts';
import { formatFaultLabel } from './fault-label.ts';
import { parseFault } from './parse-fault.ts';

export const MAX_ACTIVE_FAULTS = 64;
export const MAX_FAULT_COMMAND_LENGTH = 512;
/**
 * Previous settings kept of a changed link fault, for `fault undo`. Beyond this, the oldest is
 * dropped.
 */
export const MAX_LINK_FAULT_UNDO_STEPS = 32;

export function parseStoredFault(fault: StoredFault): ActiveFault {
  const { kind, command, nodes, former } = fault;
  const action = parseFault(kind, command, nodes);
  return {
    ...fault,
    action,
    label: formatFaultLabel(action, command),
    ...(former && { formerAction: parseFault(kind, former.command, nodes) }),
  };
}

export const toStoredFault = ({
  action: _,
  formerAction: _former,
  label: _label,
  lostReplies: _lost,
  hits: _hits,
  ...stored
}: ActiveFault): StoredFault => stored;
