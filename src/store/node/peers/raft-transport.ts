/**
 * The path of a replica's messages to its peers. Repeated heartbeats pass the injected faults like
 * any other message.
 */
import { LIMITS } from '../../../base/limits.ts';
import { HeartbeatRepeater } from '../../net/peers/heartbeat-repeater.ts';
import type { RaftTransport, ReplicaClock } from '../../replica/ports.ts';
import type { Replica } from '../../replica/replica.ts';
import type { NodeConfig } from '../config/config.ts';

interface Parts {
  readonly config: NodeConfig;
  readonly clock: ReplicaClock;
  readonly replica: () => Replica;
}

export function createRaftTransport(
  faulty: RaftTransport,
  { config, clock, replica }: Parts,
): HeartbeatRepeater {
  const { electionMs = LIMITS.electionMs, heartbeatMs = LIMITS.heartbeatMs } = config;
  return new HeartbeatRepeater(faulty, {
    clock,
    heartbeatMs,
    electionMs,
    status: () => (replica().halted === null ? replica().coreStatus() : null),
  });
}
