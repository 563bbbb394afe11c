import { type Clock, sleep } from '../../../base/clock.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { KeyValue, ResponseHeader } from '../../../protocol/etcd/generated/messages.ts';
import type { Init } from '../../../protocol/etcd/schema.ts';
import type { MethodName, RequestOf, ResponseOf } from '../../../protocol/etcd/services.ts';
import type { NodeKvService } from '../api/service.ts';
import type { WatchRegistry } from '../api/watch-registry.ts';
import type { AccessCheck } from './access-check.ts';
import type { Call, Stream, StreamMethod } from './call.ts';
import { toClientRequest } from './client-request.ts';
import { etcdError, ownError } from './errors.ts';
import type { LeaderRoute } from './leader-route.ts';
import type { LockService } from './lock-service.ts';
import type { OpenCalls } from './open-calls.ts';
import { WatchStream } from './watch-stream.ts';

const TICK_MS = 50;
/** etcd's default is ten minutes, which Kubernetes' installers shorten to this. */
const PROGRESS_MS = 5_000;
const KEEP_ALIVES_AT_ONCE = 256;

interface StreamParts {
  readonly clock: Clock;
  readonly service: NodeKvService;
  readonly watches: Pick<WatchRegistry, 'follow'>;
  readonly access: AccessCheck;
  readonly open: OpenCalls;
  readonly leader: LeaderRoute;
  readonly locks: LockService;
  readonly header: (revision?: ResponseHeader['revision']) => ResponseHeader;
  readonly count: (method: MethodName, call: Call) => void;
  readonly renew: (
    request: RequestOf<'LeaseKeepAlive'>,
    call: Call,
  ) => Promise<Init<ResponseOf<'LeaseKeepAlive'>>>;
}

/** The methods that are streams: watches, renewals of leases, and observers of elections. */
export class EtcdStreams {
  readonly #parts: StreamParts;
  readonly #streams = new Set<WatchStream>();

  constructor(parts: StreamParts) {
    this.#parts = parts;
  }

  get watches(): number {
    return [...this.#streams].reduce((sum, { size }) => sum + size, 0);
  }

  /** Resolves when the stream is to end without an error. */
  async serve(method: StreamMethod, stream: Stream<StreamMethod>, call: Call): Promise<void> {
    await this.#parts.open.admitStream(method);
    if (call.needsLeader && !this.#parts.open.seesLeader()) {
      await this.#parts.open.waitForElection();
    }

    if (call.needsLeader && this.#parts.service.leader() === null) throw etcdError('noLeader');
    // The deadline ends the stream as a whole, and does not apply to each of its messages.
    const each = {
      ...call,
      needsLeader: false,
      expiresAt: Number.POSITIVE_INFINITY,
      isCancelled: () => false,
    };

    await this.#parts.open.run(method, call, async (ended) => {
      if (method === 'Observe') return this.#observe(stream as Stream<'Observe'>, each, ended);
      const { promise, resolve, reject } = Promise.withResolvers<void>();
      const cleanups: (() => void)[] = [];
      const life = { cleanups, reject, ended };
      ended.addEventListener('abort', () => reject(ended.reason));
      if (method === 'LeaseKeepAlive') {
        this.#keepAlive(stream as Stream<'LeaseKeepAlive'>, each, life).then(resolve, reject);
      } else {
        this.#watch(stream as Stream<'Watch'>, each, life).catch(reject);
      }

      await promise.finally(() => {
        for (const cleanup of cleanups.splice(0)) cleanup();
      });
    });
  }

  async #observe(stream: Stream<'Observe'>, call: Call, ended: AbortSignal): Promise<void> {
    for await (const request of stream.requests) {
      await receiveMessage(call, 'Observe', request, () =>
        call.connection.admitMessage(async () => this.#parts.count('Observe', call)),
      );
      if (!this.#parts.access.allows('Observe', request, call)) throw etcdError('denied');
      const send = (revision: number, kv: KeyValue): void =>
        stream.send({ header: this.#parts.header(revision), kv });
      return this.#parts.locks.observe(request, call, ended, stream, send);
    }
    throw ownError('unimplemented', 'this method takes exactly one request');
  }

  /** Renewals run together, and are answered in the order of their requests. */
  async #keepAlive(
    stream: Stream<'LeaseKeepAlive'>,
    call: Call,
    { reject, ended }: StreamLife,
  ): Promise<void> {
    const { connection, link } = call;
    const unanswered: Promise<void>[] = [];
    for await (const request of stream.requests) {
      const renew = () => connection.admitMessage(() => this.#parts.renew(request, call));
      const renewed = link.isFaulty
        ? receiveMessage(call, 'LeaseKeepAlive', request, renew)
        : renew();
      const answered = Promise.all([renewed, unanswered.at(-1)]).then(([response]) => {
        void unanswered.shift();
        stream.send(response);
      });
      answered.catch(reject);
      if (unanswered.push(answered) >= KEEP_ALIVES_AT_ONCE) await unanswered[0];
      await hasRoom(this.#parts.clock, stream, ended);
    }

    await unanswered.at(-1);
  }

  /** As in etcd, the watches continue after the client has sent its last request. */
  async #watch(
    stream: Stream<'Watch'>,
    call: Call,
    { cleanups, reject, ended }: StreamLife,
  ): Promise<void> {
    const watches = new WatchStream(this.#parts.service, this.#parts.watches, {
      get bufferedBytes() {
        return stream.bufferedBytes;
      },
      link: call.link,
      whenClosed: (run) => cleanups.push(run),
      send: (revision, response) => {
        stream.send({ ...response, header: this.#parts.header(revision) });
        const changed = call.link.holdsCalls ? response.events?.[0]?.kv : undefined;
        if (changed) {
          void call.link.noteEvent({
            ...toClientRequest('Watch', { key: changed.key }),
            method: 'watch-event',
          });
        }
      },
      fail: reject,
    });

    this.#streams.add(watches);
    cleanups.push(() => this.#streams.delete(watches));
    const { clock } = this.#parts;
    const isOpen = (): boolean => this.#streams.has(watches);

    // Timers run only for the streams that ask for progress, so that idle ones cost nothing.
    let isAnswering = false;
    let isNotifying = false;
    const answerProgress = async (): Promise<void> => {
      isAnswering = true;
      for (; watches.owesProgress && isOpen(); await sleep(clock, TICK_MS)) {
        watches.answerProgress();
      }
      isAnswering = false;
    };

    const notifyProgress = async (): Promise<void> => {
      isNotifying = true;
      for (
        await sleep(clock, PROGRESS_MS, ended);
        !ended.aborted;
        await sleep(clock, PROGRESS_MS, ended)
      ) {
        watches.notifyProgress();
      }
    };

    const receive = async (request: RequestOf<'Watch'>): Promise<void> => {
      await call.connection.admitMessage(async () => {
        this.#parts.count('Watch', call);
        await this.#parts.leader.begin();
        if (isOpen()) watches.receive(request, this.#parts.access.allows('Watch', request, call));
      });
      if (watches.owesProgress && !isAnswering) answerProgress().catch(reject);
      if (request.create_request?.progress_notify === true && !isNotifying) {
        notifyProgress().catch(reject);
      }
    };

    for await (const request of stream.requests) {
      const { key, range_end } = request.create_request ?? {};
      // Clients match the responses by their order, so no request may overtake a held one.
      if (call.link.holdsCalls && key !== undefined) {
        await receiveMessage(call, 'Watch', { key }, () => receive(request));
      }
      // Later requests are read meanwhile, so that their delays overlap.
      else if (call.link.isFaulty) {
        call.link.pass(
          'requests',
          (key?.length ?? 0) + (range_end?.length ?? 0),
          () => void receive(request).catch(reject),
        );
      } else {
        await receive(request);
      }
      await hasRoom(this.#parts.clock, stream, ended);
    }
  }
}

interface StreamLife {
  readonly cleanups: (() => void)[];
  readonly reject: (error: unknown) => void;
  readonly ended: AbortSignal;
}

/** Passes a message of a stream through the faults of its link. */
function receiveMessage<Result>(
  { connection, link }: Call,
  method: StreamMethod,
  request: object,
  run: () => Promise<Result>,
): Promise<Result> {
  return connection.receive(link, 0, () =>
    link.holdsCalls ? link.runHeld(toClientRequest(method, request), run) : run(),
  );
}

/** No more requests are read from a client that does not read the responses. */
async function hasRoom(
  clock: Clock,
  stream: Pick<Stream<StreamMethod>, 'bufferedBytes'>,
  ended: AbortSignal,
): Promise<void> {
  while (stream.bufferedBytes > LIMITS.fullConnectionBytes && !ended.aborted) {
    await sleep(clock, TICK_MS);
  }
}
