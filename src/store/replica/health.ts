/** What a node's process observes about itself and its machine. It only reports these facts: no decision depends on them. */

/** A former process of the node. Times are milliseconds since 1970. */
export interface EndedRun {
  readonly startedAt: number;
  /** `killed`: the process left no word, as after SIGKILL or a power failure. `failed`: it exited with a fatal error. */
  readonly end: 'stopped' | 'failed' | 'killed';
  /** Set if the kernel has killed a process of the node's cgroup for lack of memory between this start and the next. */
  readonly isOutOfMemory?: boolean | undefined;
}

export interface FatalError {
  readonly time: number;
  readonly error: string;
}

export interface RestartReport {
  /** The number of former processes with this data folder. */
  readonly count: number;
  /** The latest of them, oldest first. */
  readonly runs: readonly EndedRun[];
  /** When the present process began to serve. */
  readonly startedAt: number;
  readonly lastFatal?: FatalError | undefined;
}

/** The file system of the data folder. Totals leave out what is reserved for the superuser, as `df` does. */
export interface DiskSpace {
  readonly dir: string;
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** Absent if the file system has no fixed number of inodes. */
  readonly freeInodes?: number | undefined;
  readonly totalInodes?: number | undefined;
}

export interface DamagedFile {
  readonly file: string;
  readonly detail: string;
}

export interface FileCheckReport {
  /** When the last pass over the files ended. Absent during the first. */
  readonly checkedAt?: number | undefined;
  readonly damaged: readonly DamagedFile[];
}

/** The cgroup whose memory limit is the lowest, and the memory that all its processes use and the kernel cannot drop. */
export interface GroupMemory {
  readonly group: string;
  readonly usedBytes: number;
  readonly limitBytes: number;
}

/** The TCP segments of the whole machine in the last ten seconds. */
export interface TcpCounters {
  readonly sent: number;
  /** The retransmissions among them. */
  readonly resent: number;
  /** Segments that arrived after a gap. A link that is cut causes retransmissions too, but none of these. */
  readonly outOfOrder: number;
}

/** A ping is late if it takes this much longer than usual. TCP repeats a lost segment only after a later one, such as a heartbeat. */
export const LATE_PING_MS = 40;

/** All fields are absent from nodes up to release 0.4.0, and from simulated ones. */
export interface ProcessHealth {
  readonly restarts?: RestartReport | undefined;
  readonly space?: DiskSpace | undefined;
  readonly fileCheck?: FileCheckReport | undefined;
  readonly groupMemory?: GroupMemory | undefined;
  readonly tcp?: TcpCounters | undefined;
  /** The share of the last half minute in which the process itself would have made a ping late. */
  readonly stalledShare?: number | undefined;
}

export const ADDRESS_ANSWER_KINDS = ['node', 'other-program', 'closed', 'mute', 'nothing'] as const;

/** What has answered at an address that fails. `mute`: it accepts connections and says nothing. `nothing`: it accepts none. */
export interface AddressAnswer {
  readonly kind: (typeof ADDRESS_ANSWER_KINDS)[number];
  /** A clause that can follow "At HOST:PORT,". It contains text from the other end. */
  readonly text: string;
}

export const SHORT_RUN_MS = 30_000;

/** What a node's process observes about its link with one peer. */
export interface LinkHealth {
  /** The pings of the last half minute, and how many of them took much longer than the fastest. */
  readonly pings?: { readonly count: number; readonly late: number } | undefined;
  /** How many processes of the peer in a row have ended within `SHORT_RUN_MS`, the last one in the last ten minutes. */
  readonly shortRuns?: number | undefined;
  /** Set while connections to the peer fail. */
  readonly answer?: AddressAnswer | undefined;
}
