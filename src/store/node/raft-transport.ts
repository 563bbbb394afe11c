/** The path of a replica's messages to its peers. Repeated heartbeats pass the injected faults like any other message. */
import { LIMITS } from '../../base/limits.ts';
import { FaultyRaftTransport } from '../fault/faulty-transport.ts';
import type { LinkFaultApplier } from '../fault/link-filter.ts';
import { HeartbeatRepeater } from '../net/peers/heartbeat-repeater.ts';
import type { RaftTransport } from '../replica/ports.ts';
import type { KvReplica } from '../replica/replica.ts';
import type { NodeConfig } from './config.ts';
import { systemClock } from './real-clock.ts';
import type { TracePublisher } from './trace/trace-publisher.ts';

interface Parts {
  readonly config: NodeConfig;
  readonly links: LinkFaultApplier;
  readonly trace: TracePublisher;
  readonly replica: () => KvReplica;
}

export function createRaftTransport(peers: RaftTransport, { config, links, trace, replica }: Parts): HeartbeatRepeater {
  const { electionMs = LIMITS.electionMs, heartbeatMs = LIMITS.heartbeatMs } = config;
  const faulty = new FaultyRaftTransport(peers, links, systemClock);
  faulty.onDrop = (message) => trace.tracer.dropped(message, 'link-fault');
  return new HeartbeatRepeater(faulty, {
    clock: systemClock,
    heartbeatMs,
    electionMs,
    status: () => (replica().halted === null ? replica().coreStatus() : null),
  });
}
