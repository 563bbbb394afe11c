/**
 * What a node does between SIGTERM and closing its ports, so that no client is left with an unknown
 * outcome.
 *
 * 1. A leader hands over its leadership. From the start it refuses the calls that followers
 *    forward, which they then repeat.
 * 2. Both ports announce the stop, each in its own protocol.
 * 3. The calls in flight finish. The replica still runs, and forwards them if they need the new
 *    leader.
 *
 * All of it is bounded. It ends early when a majority is out of reach, as when the whole cluster is
 * stopped, since no write can finish then.
 */
import type { NodeId } from '../../base/brand.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import { LIMITS } from '../../base/limits.ts';
import { tallyVotes } from '../../protocol/raft/quorum.ts';
import type { RaftStatus } from '../../protocol/raft/status.ts';
import type { PeerConnectionStatus } from '../../protocol/status/status.ts';
import { type HasCaughtUp, rankSuccessors } from '../raft/successors.ts';

const POLL_MS = 5;

export interface DrainablePort {
  /** Tells the clients to send no more calls. */
  announceStop(): void;
  /** Whether the port can close without cutting off a call. */
  readonly isDrained: boolean;
}

export interface OrderlyStopParts {
  readonly clock: Pick<Clock, 'now' | 'after'>;
  readonly electionMs: number;
  readonly status: () => Pick<
    RaftStatus,
    'id' | 'role' | 'leader' | 'configuration' | 'peers' | 'transferTo'
  >;
  readonly links: () => readonly Pick<PeerConnectionStatus, 'peer' | 'connected'>[];
  readonly hasCaughtUp: HasCaughtUp;
  readonly transferLeadership: (to: NodeId) => void;
  readonly refuseForwardedCalls: () => void;
  readonly ports: readonly DrainablePort[];
}

/** Resolves with whether all calls have finished. */
export async function stopInOrder(parts: OrderlyStopParts): Promise<boolean> {
  const { clock, ports } = parts;
  const startedAt = clock.now();
  parts.refuseForwardedCalls();
  await handOver(parts, startedAt + LIMITS.stopMs / 2);
  for (const port of ports) port.announceStop();
  const isDrained = (): boolean => ports.every((port) => port.isDrained);
  while (!isDrained() && reachesMajority(parts) && clock.now() < startedAt + LIMITS.stopMs) {
    await sleep(clock, POLL_MS);
  }
  return isDrained();
}

/**
 * Waits until another node leads. If the chosen voter disconnects or does not take over, the next
 * one is tried.
 */
async function handOver(parts: OrderlyStopParts, until: number): Promise<void> {
  const { clock } = parts;
  if (parts.status().role !== 'leader') return;

  const tried = new Set<NodeId>();
  while (clock.now() < until && reachesMajority(parts)) {
    const status = parts.status();
    if (status.leader !== null && status.leader !== status.id) return;
    const connected = connectedPeers(parts);
    if (
      status.role === 'leader' &&
      (status.transferTo === null || !connected.has(status.transferTo))
    ) {
      const voters = status.peers
        .filter(
          ({ id }) =>
            connected.has(id) && !tried.has(id) && status.configuration.voters.includes(id),
        )
        .filter(({ heardAgoMs }) => heardAgoMs !== null && heardAgoMs < parts.electionMs);
      const [best] = rankSuccessors(voters, parts.hasCaughtUp);
      if (best === undefined) return;
      tried.add(best.id);
      parts.transferLeadership(best.id);
    }
    await sleep(clock, POLL_MS);
  }
}

function connectedPeers({ links }: OrderlyStopParts): ReadonlySet<NodeId> {
  return new Set(links().flatMap(({ peer, connected }) => (connected ? [peer] : [])));
}

function reachesMajority(parts: OrderlyStopParts): boolean {
  const { id, configuration } = parts.status();
  return tallyVotes(configuration, new Set([id, ...connectedPeers(parts)]), new Set()) === 'won';
}
