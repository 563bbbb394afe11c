import type { NodeId } from '../../../base/brand.ts';
import { defined } from '../../../base/defined.ts';
import type { ConnectFailureCause } from '../../../base/errors.ts';
import { AddressProbes } from '../../../protocol/connection/address-probes.ts';
import { LATE_PING_MS, type LinkHealth, SHORT_RUN_MS } from '../../../protocol/status/health.ts';
import type { LoggedError, PeerConnectionStatus } from '../../../protocol/status/status.ts';

export const LINK_WINDOW_MS = 30_000;
const RESTART_WINDOW_MS = 600_000;
const BREAK_WINDOW_MS = 600_000;
const MAX_BREAKS = 1_000;

interface Incident {
  readonly at: number;
  readonly text: string;
}

interface PeerRecord {
  /** Oldest first. */
  breaks: Incident[];
  incoming?: { readonly ip: string } | undefined;
  failedStart?: Incident | undefined;
  pings: readonly { readonly at: number; readonly ms: number }[];
  process: string | null;
  /**
   * When that process first connected; null once it has ended, or if it may be older than this
   * node's process.
   */
  connectedAt: number | null;
  shortRuns: number;
  endedAt: number;
}

/**
 * Collects the recent history of a node's links: late pings, breaks, restarts of the peers, and
 * what answers where a peer should.
 */
export class LinkMonitor {
  readonly #peers = new Map<NodeId, PeerRecord>();
  readonly #probes = new AddressProbes(() => {});

  noteRoundTrip(peer: NodeId, ms: number): void {
    const record = this.#recordOf(peer);
    const at = performance.now();
    record.pings = [...record.pings.filter((ping) => at - ping.at < LINK_WINDOW_MS), { at, ms }];
  }

  /** `process` is the random id in a peer's handshake. */
  noteProcess(peer: NodeId, process: string): void {
    const record = this.#recordOf(peer);
    if (record.process === process) return;
    endRun(record);
    record.connectedAt = record.process === null ? null : performance.now();
    record.process = process;
    record.pings = [];
    record.breaks = [];
  }

  /** Notes a connection from the peer. Returns the function to call when it closes. */
  noteIncoming(peer: NodeId, ip: string): () => void {
    const record = this.#recordOf(peer);
    const incoming = { ip };
    record.incoming = incoming;
    record.failedStart = undefined;
    return () => {
      if (record.incoming === incoming) record.incoming = undefined;
    };
  }

  noteBreak(peer: NodeId, text: string): void {
    const { breaks } = this.#recordOf(peer);
    if (breaks.push({ at: performance.now(), text }) > MAX_BREAKS) breaks.shift();
  }

  /**
   * While the peer is connected, the report comes from a second process, and says nothing about the
   * member.
   */
  noteFailedStart(peer: NodeId, text: string): void {
    const record = this.#recordOf(peer);
    if (record.incoming === undefined) record.failedStart = { at: performance.now(), text };
  }

  noteFailure(peer: NodeId, url: string, failure: string, cause: ConnectFailureCause): void {
    if (cause === 'not-listening') endRun(this.#recordOf(peer));
    this.#probes.noteFailure(peer, url, failure, cause);
  }

  describe({ failure, peer }: PeerConnectionStatus): LinkHealth {
    const record = this.#recordOf(peer);
    const now = performance.now();
    const times = record.pings.filter(({ at }) => now - at < LINK_WINDOW_MS).map(({ ms }) => ms);
    const fastestMs = Math.min(...times);
    const late = times.filter((ms) => ms > 2 * fastestMs + LATE_PING_MS).length;
    while (now - (record.breaks[0]?.at ?? now) > BREAK_WINDOW_MS) record.breaks.shift();
    const lastBreak = record.breaks.at(-1);
    const withAge = ({ at, text }: Incident): LoggedError => ({
      agoMs: Math.round(now - at),
      text,
    });

    return defined({
      incomingIp: record.incoming?.ip,
      breaks: lastBreak && { count: record.breaks.length, last: withAge(lastBreak) },
      failedStart: record.failedStart && withAge(record.failedStart),
      pings: times.length === 0 ? undefined : { count: times.length, late },
      shortRuns: (now - record.endedAt < RESTART_WINDOW_MS && record.shortRuns) || undefined,
      answer: failure === undefined ? undefined : this.#probes.answerOf(peer, failure),
    });
  }

  stop(): void {
    this.#probes.stop();
  }

  #recordOf(peer: NodeId): PeerRecord {
    const record = this.#peers.get(peer) ?? {
      breaks: [],
      pings: [],
      process: null,
      connectedAt: null,
      shortRuns: 0,
      endedAt: 0,
    };
    this.#peers.set(peer, record);
    return record;
  }
}

function endRun(record: PeerRecord): void {
  if (record.connectedAt === null) return;
  record.endedAt = performance.now();
  record.shortRuns = record.endedAt - record.connectedAt < SHORT_RUN_MS ? record.shortRuns + 1 : 0;
  record.connectedAt = null;
}
