/**
 * The real client, handlers and state machine under fake timers, with a network that a test
 * controls.
 */
import { onTestFinished, vi } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { realClock } from '../../src/base/clock.ts';
import { RpcError } from '../../src/base/errors.ts';
import { pause } from '../../src/base/wait.ts';
import { type ClientOptions, ClusterClient } from '../../src/client/cluster-client.ts';
import type { RpcCallContext } from '../../src/protocol/connection/rpc/rpc-handler.ts';
import type { KvCommand } from '../../src/store/kv/commands.ts';
import { createPublicRpcHandlers } from '../../src/store/net/api/client-api.ts';
import type { AppliedCommandReply } from '../../src/store/net/api/service.ts';
import { FakeService } from './fake-service.ts';

/** What happens to one attempt of a write. */
export type Network = (
  serve: () => Promise<unknown>,
  params: Readonly<Record<string, unknown>>,
) => Promise<unknown>;

/** Like a leader, it refuses a write that arrives before one that it must follow. */
export class OrderedStore extends FakeService {
  protected refuseIfEarly(command: KvCommand): void {
    const request = command.type === 'open-session' ? null : command.request;
    if (request?.after?.some((each) => !this.machine.hasUsedSequence(request.session, each))) {
      throw new RpcError('OVERLOADED');
    }
  }
}

class LoggingStore extends OrderedStore {
  /** The numbers in the values `#N`, in the order in which their writes changed the store. */
  readonly applied: number[] = [];

  override async propose(command: KvCommand): Promise<AppliedCommandReply> {
    this.refuseIfEarly(command);
    const before = this.machine.revision;
    const reply = super.propose(command);
    if (this.machine.revision > before) {
      this.applied.push(Number(/#(\d+)/.exec(JSON.stringify(command))?.[1]));
    }

    return reply;
  }
}

export function connect(
  network: Network,
  options: Partial<ClientOptions> = {},
  reads: Network = (serve) => serve(),
): {
  readonly kv: ClusterClient;
  readonly store: LoggingStore;
} {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  const self = asNodeId('n1');
  const store = new LoggingStore(self);
  const handlers = createPublicRpcHandlers({
    self,
    clusterId: 'c',
    service: store,
    admin: store,
    forwarder: null,
    clock: realClock,
  });

  const context = { role: 'client', connection: { callerName: null } } as unknown as RpcCallContext;
  const request = async (method: string, params: Record<string, unknown>): Promise<unknown> => {
    if (method === 'node.role') return { id: self, role: 'leader', term: 1, leader: self };
    const serve = async (): Promise<unknown> => handlers.get(method)?.(params, context);
    if ('consistency' in params) return reads(serve, params);
    return 'session' in params ? network(serve, params) : serve();
  };

  const dial = async () => ({
    open: true,
    request: (method: string, params: object) => request(method, { ...params }),
    close: () => {},
  });

  const kv = new ClusterClient({
    endpoints: [{ id: self, url: 'ws://127.0.0.1/n1' }],
    token: 'secret',
    dial,
    ...options,
  });

  onTestFinished(() => {
    kv.close();
    vi.useRealTimers();
  });

  return { kv, store };
}

/** Returns a client that has opened its session. After `hang`, no call is answered for a while. */
export async function connectForOutage(
  roundTripMs: number,
  options: Partial<ClientOptions>,
): Promise<{ readonly kv: ClusterClient; readonly hang: (ms: number) => void }> {
  let outage: Promise<unknown> = Promise.resolve();
  const network: Network = (serve, params) => outage.then(() => slow(roundTripMs)(serve, params));
  const { kv } = connect(network, options, network);
  await settle([kv.put('connected', '')]);

  const hang = (ms: number): void => {
    outage = pause(ms);
  };
  return { kv, hang };
}

export const slow =
  (ms: number): Network =>
  (serve) =>
    pause(ms).then(serve);

export const outcomeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'applied',
    (error: RpcError) => error.outcome,
  );

export async function settle<T>(calls: readonly Promise<T>[], ms = 60_000): Promise<T[]> {
  const all = Promise.all(calls);
  await vi.advanceTimersByTimeAsync(ms);
  return all;
}
