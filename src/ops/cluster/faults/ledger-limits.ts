export const MAX_ACTIVE_FAULTS = 64;
/** Previous settings kept of a changed link fault, for `fault undo`. Beyond this, the oldest is dropped. */
export const MAX_LINK_FAULT_UNDO_STEPS = 32;
