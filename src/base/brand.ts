/** Nominal types for numbers and names that must not be mixed up. Only this file casts to them. */
declare const brand: unique symbol;
type Brand<T, Name extends string> = T & { readonly [brand]: Name };

/**
 * Name of a cluster member, such as `n1`. The members of a local cluster are named `n1` to `nN`.
 */
export type NodeId = Brand<string, 'NodeId'>;
/**
 * A Raft term, the logical clock of elections (Raft §5.1). It starts at 0 and is a safe integer.
 */
export type Term = Brand<number, 'Term'>;
/**
 * Index of an entry in the Raft log (Raft §5.3). The first entry has index 1; 0 means "before the
 * first".
 */
export type LogIndex = Brand<number, 'LogIndex'>;
/**
 * Version number of the whole key-value store, counted from 1 as in etcd. All changes of one
 * command share a revision.
 */
export type Revision = Brand<number, 'Revision'>;
/** A duration or a monotonic time, in milliseconds. */
export type Millis = Brand<number, 'Millis'>;
/** Milliseconds on the cluster's clock, by which keys expire. It stops while no member runs. */
export type ClusterTime = Brand<number, 'ClusterTime'>;
/**
 * The leader's wall-clock time in a log entry, in milliseconds since 1970. It is used for display
 * and expiry, never for safety.
 */
export type WallClockTime = Brand<number, 'ClusterTime'>;

export const asNodeId = (name: string): NodeId => name as NodeId;
export const asTerm = (value: number): Term => value as Term;
export const asLogIndex = (value: number): LogIndex => value as LogIndex;
export const asRevision = (value: number): Revision => value as Revision;
export const asClusterTime = (value: number): ClusterTime => value as ClusterTime;
export const asMillis = (value: number): Millis => value as Millis;
export const asWallClockTime = (value: number): WallClockTime => value as WallClockTime;

export const logIndexAfter = (index: LogIndex, count = 1): LogIndex => (index + count) as LogIndex;
export const logIndexBefore = (index: LogIndex): LogIndex => (index - 1) as LogIndex;
export const nextTerm = (current: Term): Term => (current + 1) as Term;
