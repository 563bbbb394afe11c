/** Maximum number of active faults in one cluster. At the limit, further faults are refused. */
export const MAX_ACTIVE_FAULTS = 64;
/**
 * Maximum number of previous settings that are stored of a changed link fault, for `fault undo`. Beyond it, the oldest is
 * dropped.
 */
export const MAX_LINK_FAULT_UNDO_STEPS = 32;
