import { closeSync, constants, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { lazyValue } from '../../../base/once.ts';
import { RUNS_FILE } from '../../../protocol/process/file-names.ts';
import { endedRunSchema, fatalErrorSchema } from '../../../protocol/status/health-schema.ts';
import type { EndedRun, FatalError, RestartReport } from '../../../protocol/status/status.ts';
import { countOutOfMemoryKills } from './cgroup.ts';

/**
 * The file always has this size, so that it can be overwritten on a disk without free blocks or
 * inodes.
 */
const FILE_BYTES = 4_096;
const MAX_RUNS = 8;
/** Even if JSON escapes each character, the error and the runs fit into the file. */
const MAX_ERROR_LENGTH = 500;

export const storedRunsSchema = lazyValue(() =>
  z.object({
    count: z.int().min(0),
    runs: z.array(endedRunSchema()).max(MAX_RUNS),
    lastFatal: fatalErrorSchema().optional(),
    /** The kernel's counter at the last start. */
    outOfMemoryKills: z.int().optional(),
  }),
);
type StoredRuns = z.infer<ReturnType<typeof storedRunsSchema>>;

/** A missing or damaged file counts as an empty history. */
export function readRuns(dataDir: string): StoredRuns {
  try {
    return storedRunsSchema().parse(JSON.parse(readFileSync(join(dataDir, RUNS_FILE), 'utf8')), {
      jitless: true,
    });
  } catch {
    return { count: 0, runs: [] };
  }
}

/**
 * Records how the processes of a node have ended. `begin` stores the present run as killed, and
 * `end` corrects that if the process gets the chance. The file is only a report: it is never
 * synced, and errors are ignored.
 */
export class RunHistory {
  readonly #dataDir: string;
  #stored: StoredRuns | null = null;
  #report: RestartReport | undefined;

  constructor(dataDir: string) {
    this.#dataDir = dataDir;
  }

  /** Undefined before `begin`. */
  get report(): RestartReport | undefined {
    return this.#report;
  }

  /** Call it only when the node has accepted the folder as its own. */
  begin(): void {
    const {
      count,
      lastFatal,
      outOfMemoryKills: killsBefore,
      runs: former,
    } = readRuns(this.#dataDir);

    const outOfMemoryKills = countOutOfMemoryKills();
    const isOutOfMemory = (outOfMemoryKills ?? 0) > (killsBefore ?? Number.POSITIVE_INFINITY);
    const runs = former.map((run) =>
      run === former.at(-1) && run.end === 'killed' && isOutOfMemory
        ? { ...run, isOutOfMemory }
        : run,
    );

    const startedAt = Date.now();
    this.#report = { count, runs, startedAt, lastFatal };
    const present: EndedRun = { startedAt, end: 'killed' };
    this.#write({
      count: count + 1,
      runs: [...runs, present].slice(-MAX_RUNS),
      lastFatal,
      outOfMemoryKills,
    });
  }

  /** `error` is null after an orderly stop. Does nothing before `begin`. */
  end(error: Error | null): void {
    const stored = this.#stored;
    const present = stored?.runs.at(-1);
    if (stored === null || present === undefined) return;

    const lastFatal: FatalError | undefined =
      error === null
        ? stored.lastFatal
        : { time: Date.now(), error: error.message.slice(0, MAX_ERROR_LENGTH) };

    this.#write({
      ...stored,
      runs: stored.runs.with(-1, { ...present, end: error === null ? 'stopped' : 'failed' }),
      lastFatal,
    });
  }

  #write(stored: StoredRuns): void {
    this.#stored = stored;
    const bytes = Buffer.alloc(FILE_BYTES, ' ');
    bytes.write(JSON.stringify(stored));
    try {
      const file = openSync(
        join(this.#dataDir, RUNS_FILE),
        constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW,
        0o600,
      );
      try {
        writeSync(file, bytes);
      } finally {
        closeSync(file);
      }
    } catch {
      // The disk may be the reason why the node ends.
    }
  }
}
