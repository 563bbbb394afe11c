import { defined } from '../../../base/defined.ts';
import { readProcFile } from '../../../base/platform.ts';
import type { ProcessHealth } from '../../../protocol/status/health.ts';
import type { DiskSpace, GroupMemory, TcpCounters } from '../../../protocol/status/status.ts';
import type { NeededFile } from '../../storage/open-log-store.ts';
import type { NodeLogger } from '../log/node-log.ts';
import { readGroupMemory } from './cgroup.ts';
import { measureSpace } from './disk-space.ts';
import { FileChecker } from './file-checker.ts';
import { LINK_WINDOW_MS, LinkMonitor } from './link-monitor.ts';
import type { RunHistory } from './run-history.ts';

const SAMPLE_MS = 2_000;
const TCP_WINDOW_MS = 10_000;

export interface HealthMonitorOptions {
  readonly dataDir: string;
  readonly neededFiles: () => readonly NeededFile[];
  readonly stalledMs: () => number;
  readonly log: NodeLogger;
}

interface Sample {
  readonly at: number;
  readonly stalledMs: number;
  readonly tcp: TcpCounters | null;
  /** The nanoseconds for which the main thread has run, and has waited for a processor. */
  readonly scheduled: readonly number[];
}

/**
 * Watches the machine of a real node for `doctor`. It samples in the background, so reading the
 * report costs nothing.
 */
export class HealthMonitor {
  readonly links = new LinkMonitor();
  readonly #dataDir: string;
  readonly #runs: RunHistory | null;
  readonly #files: FileChecker;
  readonly #stalledMs: () => number;
  #timer: NodeJS.Timeout | undefined;
  #space: DiskSpace | undefined;
  #isMeasuringSpace = false;
  #groupMemory: GroupMemory | undefined;
  /** Oldest first. */
  #samples: readonly Sample[] = [];

  constructor(
    { dataDir, log, neededFiles, stalledMs }: HealthMonitorOptions,
    runs: RunHistory | null,
  ) {
    this.#dataDir = dataDir;
    this.#runs = runs;
    this.#stalledMs = stalledMs;
    this.#files = new FileChecker(neededFiles, log);
  }

  start(): void {
    this.#timer = setInterval(() => this.#sample(), SAMPLE_MS).unref();
    this.#sample();
    void this.#files.run();
  }

  report(): ProcessHealth {
    return defined({
      restarts: this.#runs?.report,
      space: this.#space,
      fileCheck: this.#files.report,
      groupMemory: this.#groupMemory,
      tcp: this.#recentTcp(),
      scheduling: this.#scheduling(),
      stalledShare: this.#stalledShare(),
    });
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#files.stop();
    this.links.stop();
  }

  #recentTcp(): TcpCounters | undefined {
    const first = this.#samples.slice(-1 - TCP_WINDOW_MS / SAMPLE_MS)[0]?.tcp;
    const last = this.#samples.at(-1)?.tcp;
    if (first == null || last == null) return undefined;
    const growthOf = (name: keyof TcpCounters): number => Math.max(0, last[name] - first[name]);
    return {
      sent: growthOf('sent'),
      resent: growthOf('resent'),
      outOfOrder: growthOf('outOfOrder'),
    };
  }

  #scheduling(): ProcessHealth['scheduling'] {
    const first = this.#samples[0];
    const last = this.#samples.at(-1);
    if (
      first === undefined ||
      last === undefined ||
      first === last ||
      !first.scheduled[0] ||
      !last.scheduled[0]
    ) {
      return undefined;
    }

    const shareOf = (at: number): number =>
      Math.round(
        ((last.scheduled[at] ?? 0) - (first.scheduled[at] ?? 0)) / (last.at - first.at) / 1e4,
      ) / 100;

    return { runningShare: shareOf(0), waitingShare: shareOf(1) };
  }

  #stalledShare(): number | undefined {
    const [first] = this.#samples;
    if (first === undefined) return undefined;
    return (
      Math.round(
        (100 * (this.#stalledMs() - first.stalledMs)) / Math.max(1, performance.now() - first.at),
      ) / 100
    );
  }

  #sample(): void {
    this.#groupMemory = readGroupMemory() ?? undefined;
    const scheduled = readProcFile('self/schedstat').toString().split(' ').map(Number);
    const sample = {
      scheduled,
      at: performance.now(),
      stalledMs: this.#stalledMs(),
      tcp: readTcpCounters(),
    };

    this.#samples = [...this.#samples.slice(-LINK_WINDOW_MS / SAMPLE_MS), sample];
    // A disk that hangs must not block more than one thread.
    if (this.#isMeasuringSpace) return;

    this.#isMeasuringSpace = true;
    void measureSpace(this.#dataDir).then((space) => {
      this.#space = space;
      this.#isMeasuringSpace = false;
    });
  }
}

/** Null on systems without these counters. OutSegs leaves out the retransmissions. */
function readTcpCounters(): TcpCounters | null {
  const tcp = readCounters('net/snmp', 'Tcp:');
  const extended = readCounters('net/netstat', 'TcpExt:');
  const counters = {
    sent: tcp('OutSegs') + tcp('RetransSegs'),
    resent: tcp('RetransSegs'),
    outOfOrder: extended('TCPOFOQueue'),
  };
  return Object.values(counters).some(Number.isNaN) ? null : counters;
}

/** These files have a line of names and a line of values for each protocol. */
function readCounters(file: string, protocol: string): (name: string) => number {
  const lines = readProcFile(file).toString().split('\n');
  const [names = [], values = []] = lines
    .filter((line) => line.startsWith(protocol))
    .map((line) => line.split(' '));
  return (name) => Number(values[names.indexOf(name)]);
}
