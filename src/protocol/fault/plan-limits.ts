/**
 * Maximum number of link fault rules in a fault plan, since nodes check them for every message.
 * More are refused.
 */
export const MAX_LINK_FAULT_RULES = 256;
export const MAX_NODE_FAULT_RULES = 64;
/**
 * Two for each of the 64 faults that may be active. A plan with all of them fits into one frame.
 */
export const MAX_CLIENT_FAULT_RULES = 128;
export const MAX_FAULT_DELAY_MS = 60_000;
export const MAX_LOST_REPLIES = 1_000;
export const MAX_CLIENT_NAME_LENGTH = 64;
/** The highest number by which a fault can select a write. */
export const MAX_WRITE_NUMBER = 1_000;
export const MAX_FAULT_PREFIX_LENGTH = 128;
export const MAX_FAULT_SEED = 2 ** 32 - 1;
