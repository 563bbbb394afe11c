/**
 * Keeps the format mark of an open data directory at or above the level of its data, so that an
 * older release never opens what it cannot read. The log and the snapshot store call `raise` before
 * they store anything of a higher level, and so does a leader before it appends such an entry.
 */
import type { ClusterLevel } from '../../protocol/raft/level.ts';
import type { LogEntry } from '../../protocol/raft/log-entry.ts';
import { raisedLevelOf } from '../kv/command-text.ts';
import type { ErrorFirstCallback, FormatMark } from '../replica/ports.ts';
import { writeFileAtomically } from './directory.ts';
import type { DirectoryContext } from './directory-context.ts';
import { encodeFormatMark, FORMAT_FILE } from './format-mark.ts';

export function levelAfterEntries(level: ClusterLevel, entries: Iterable<LogEntry>): ClusterLevel {
  let highest = level;
  for (const { data, kind } of entries) {
    const raised = kind === 'command' ? raisedLevelOf(data) : null;
    if (raised !== null && raised > highest) highest = raised;
  }
  return highest;
}

export class FormatMarker implements FormatMark {
  onDemand: () => void = () => {};
  readonly #context: Pick<DirectoryContext, 'dir' | 'disk' | 'reserve'>;
  #demandedLevel: ClusterLevel;
  #storedLevel: ClusterLevel;
  /** The calls of `raise` that wait for the write in progress; null if there is none. */
  #waiting: (() => void)[] | null = null;

  /** `demandedLevel` is above `storedLevel` if the disk had no room for the mark. */
  constructor(
    context: Pick<DirectoryContext, 'dir' | 'disk' | 'reserve'>,
    storedLevel: ClusterLevel,
    demandedLevel: ClusterLevel,
  ) {
    this.#context = context;
    this.#storedLevel = storedLevel;
    this.#demandedLevel = demandedLevel;
  }

  get demandedLevel(): ClusterLevel {
    return this.#demandedLevel;
  }

  get storedLevel(): ClusterLevel {
    return this.#storedLevel;
  }

  /** Raises `demandedLevel` without writing the mark yet. */
  demand(level: ClusterLevel): void {
    if (level <= this.#demandedLevel) return;
    this.#demandedLevel = level;
    this.onDemand();
  }

  raise(level: ClusterLevel, done: ErrorFirstCallback): void {
    this.demand(level);
    if (level <= this.#storedLevel) done(null);
    else if (this.#waiting === null) this.#write(level, done);
    else this.#waiting.push(() => this.raise(level, done));
  }

  #write(level: ClusterLevel, done: ErrorFirstCallback): void {
    const { dir, disk, reserve } = this.#context;
    const waiting: (() => void)[] = [];
    this.#waiting = waiting;

    const write = (next: ErrorFirstCallback): void =>
      writeFileAtomically(disk, dir, FORMAT_FILE, encodeFormatMark(level), next);
    reserve.attempt(write, (error) => {
      this.#waiting = null;
      if (error === null) this.#storedLevel = level;
      done(error);
      for (const retry of waiting) retry();
    });
  }
}
