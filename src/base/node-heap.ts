/**
 * Sizes the heap of a node's process. V8 lets the young generation grow with the garbage of any steady load, however light, and
 * the process keeps that memory. Node documents an option that bounds it, but reads it only when a process starts.
 */

/** The young generation takes twice this many MiB. */
const SEMI_SPACE_MIB = 8;
const SEMI_SPACE_OPTION = /--max[-_]semi[-_]space[-_]size\b/;

/** Adds the bound to a value of NODE_OPTIONS, unless it has one already. */
export function withNodeHeapSize(nodeOptions = ''): string {
  return SEMI_SPACE_OPTION.test(nodeOptions) ? nodeOptions : `--max-semi-space-size=${SEMI_SPACE_MIB} ${nodeOptions}`.trimEnd();
}
