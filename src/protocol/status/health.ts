/**
 * What a node's process observes about itself and its machine. It only reports these facts: no
 * decision depends on them.
 */
import type { MemberStatus, PeerConnectionStatus } from './status.ts';

export type ProcessHealth = Pick<
  MemberStatus,
  'restarts' | 'space' | 'fileCheck' | 'groupMemory' | 'tcp' | 'scheduling' | 'stalledShare'
>;
export type LinkHealth = Pick<
  PeerConnectionStatus,
  'pings' | 'shortRuns' | 'answer' | 'incomingIp' | 'breaks' | 'failedStart'
>;

/**
 * A ping is late if it takes this much longer than usual. TCP repeats a lost segment only after a
 * later one, such as a heartbeat.
 */
export const LATE_PING_MS = 40;

/** A process of a peer that ends within this time of connecting counts towards `shortRuns`. */
export const SHORT_RUN_MS = 30_000;

/** A snapshot and a new segment of the log need a few files at once. */
export const MIN_INODES = 8;
