import type { NodeId } from '../../base/brand.ts';
import { type Clock, realClock, sleep } from '../../base/clock.ts';
import { type ConnectFailureCause, RpcError } from '../../base/errors.ts';
import { sameUrl } from '../../base/same-url.ts';
import type {
  NodeConnection,
  NodeDialer,
  NodeDialOptions,
} from '../../client/connection/connection.ts';
import { isSafeTokenDestination } from '../../client/routing/leader-finder.ts';
import type { NodeRoute } from '../../cluster/driver.ts';
import type { MemberAddress } from '../../protocol/calls/answers.ts';
import { unreachableNode } from '../../protocol/connection/connect.ts';
import {
  causeOfConnectError,
  describeDialFailure,
} from '../../protocol/connection/connect-problem.ts';
import { RELAY_FAILED, relayUrlOf } from '../../protocol/connection/relay-protocol.ts';

/**
 * A direct attempt gets this head start. It is shorter than the deadline of a call for a node's
 * status.
 */
const HEAD_START_MS = 400;
/** A connection through a relay takes two handshakes, one after the other. */
const RELAY_HANDSHAKES = 2;
const NOT_TRIED = 'its address is not tried from here';

/** The causes for which nothing has answered at the address. */
const PATH_FAILURES: readonly ConnectFailureCause[] = [
  'untried',
  'silent',
  'not-listening',
  'no-such-host',
];

export interface DialFailure {
  readonly url: string;
  readonly reason: string;
  readonly cause: ConnectFailureCause;
}

/** A node that has answered at one of the URLs that the user named. */
export interface EntryNode extends MemberAddress {
  /** Whether the members know it by another URL, as behind a forwarded port or a load balancer. */
  readonly isAlias: boolean;
}

export interface MemberRoutesOptions {
  readonly clock?: Clock;
  readonly dial: NodeDialer;
  readonly entries: readonly EntryNode[];
  /** The named URLs at which no node has answered, each with the reason. */
  readonly failures: ReadonlyMap<string, DialFailure>;
  readonly members: () => readonly MemberAddress[];
}

/**
 * Chooses how the commands reach each member: directly, or through a node that has answered
 * (store/net/member-relay.ts). The clients call `dial` with the member's own URL. The watch of the
 * cluster asks `routeOf` how that has last ended.
 *
 * Only a failure of the network leads to a relay. A wrong token or certificate is reported, so that
 * no relay hides it.
 */
export class MemberRoutes {
  readonly #options: MemberRoutesOptions;
  readonly #routes = new Map<NodeId, NodeRoute>();
  readonly #relayAttempts = new Map<NodeId, Promise<unknown>>();
  /** The first one relays. After a failure it moves to the end. */
  #entries: readonly EntryNode[];

  constructor(options: MemberRoutesOptions) {
    this.#options = options;
    this.#entries = options.entries;
  }

  /** Undefined if the member is reached directly. */
  routeOf(id: NodeId): NodeRoute | undefined {
    return this.#routes.get(id);
  }

  /**
   * Waits for the latest attempt to reach the member through a relay. False if it fails, or if
   * there is none.
   */
  async awaitRelay(id: NodeId): Promise<boolean> {
    const attempt = this.#relayAttempts.get(id);
    return attempt !== undefined && (await errorOf(attempt)) === null;
  }

  readonly dial: NodeDialer = (request) => {
    const { dial, entries, members } = this.#options;
    const [relay] = this.#entries;
    if (relay === undefined) return dial(request);
    const id = members().find(({ url }) => sameUrl(url, request.url))?.id;
    const entry = entries.find((each) => each.id === id || sameUrl(each.url, request.url));
    if (entry?.isAlias) return this.#dialAlias(entry, request);
    return id === undefined || entry !== undefined
      ? this.#dialDirectly(request)
      : this.#dialMember(id, relay, request);
  };

  /** A load balancer leads to any node, so the handshake names the one that is meant. */
  async #dialAlias(entry: EntryNode, request: NodeDialOptions): Promise<NodeConnection> {
    const connection = await this.#dialThrough(entry, entry.id, request);
    const via = connection.relayedBy;
    this.#setRoute(entry.id, via === undefined ? undefined : { via });
    return connection;
  }

  #dialDirectly(request: NodeDialOptions): Promise<NodeConnection> {
    const { dial, entries, failures } = this.#options;
    const isSafe =
      failures.has(request.url) ||
      entries.some(({ url }) => isSafeTokenDestination(request.url, url));
    return isSafe
      ? dial(request)
      : Promise.reject(unreachableNode(request.url, NOT_TRIED, 'untried'));
  }

  /**
   * Tries the member's own address, and after a head start also the relay. The first connection
   * wins.
   */
  async #dialMember(
    id: NodeId,
    relay: EntryNode,
    request: NodeDialOptions,
  ): Promise<NodeConnection> {
    const enter = createRace(request);
    const direct = enter((each) => this.#dialDirectly(each));
    if (!(await needsRelay(direct, this.#options.clock ?? realClock))) {
      this.#setRoute(id, undefined);
      return direct;
    }

    const relayed = enter((each) =>
      this.#dialThrough(relay, id, { ...each, timeoutMs: RELAY_HANDSHAKES * each.timeoutMs }),
    );

    this.#relayAttempts.set(id, relayed);
    // A call may give up long before a silent direct attempt does, so the relay's answer is noted
    // at once.
    let isConnected = false;
    relayed.catch((error: unknown) => {
      if (!isConnected && !this.#options.failures.has(request.url)) {
        this.#setRoute(id, isAnswerOfRelay(error) ? { via: relay.id } : undefined);
      }
    });

    const connection = await Promise.any([direct, relayed]).catch(async () => {
      throw this.#chooseError(
        id,
        relay,
        request.url,
        await errorOf(direct),
        await errorOf(relayed),
      );
    });

    isConnected = true;
    const via = connection.relayedBy;
    const failure = this.#options.failures.get(request.url);
    this.#setRoute(
      id,
      via === undefined
        ? undefined
        : { via, directFailure: failure?.reason, directCause: failure?.cause },
    );

    if (via !== undefined && failure !== undefined) {
      void this.#confirmFailure(id, direct, request);
    }

    return connection;
  }

  /**
   * An address that the user has named should work. It may just have been slower, or its node may
   * just have started.
   */
  async #confirmFailure(
    id: NodeId,
    direct: Promise<NodeConnection>,
    request: NodeDialOptions,
  ): Promise<void> {
    let error = await errorOf(direct);
    if (causeOfConnectError(error) === 'not-listening') {
      const again = this.#options.dial({ ...request, onNotification: () => {}, onClose: () => {} });
      error = await errorOf(again.then((connection) => connection.close()));
    }
    const route = this.#routes.get(id);
    const directFailure = error === null ? undefined : describeDialFailure(request.url, error);
    const directCause = error === null ? undefined : causeOfConnectError(error);
    if (route !== undefined) this.#setRoute(id, { ...route, directFailure, directCause });
  }

  /**
   * Chooses the error that says more about the member. An address that only the members use need
   * not work from here.
   */
  #chooseError(
    id: NodeId,
    relay: EntryNode,
    url: string,
    directError: unknown,
    relayError: unknown,
  ): unknown {
    this.#entries = [...this.#entries.filter((each) => each !== relay), relay];
    if (this.#options.failures.has(url) || !isPathFailure(directError)) {
      this.#setRoute(id, undefined);
      return directError;
    }
    if (isAnswerOfRelay(relayError)) return relayError;
    const isTried = causeOfConnectError(directError) !== 'untried';
    return isTried
      ? directError
      : unreachableNode(url, `${NOT_TRIED}, and ${relay.id} does not answer`, 'untried');
  }

  /** Errors name the member's URL, as those of a direct attempt do. */
  #dialThrough(entry: EntryNode, id: NodeId, request: NodeDialOptions): Promise<NodeConnection> {
    const url = relayUrlOf(entry.url, id);
    return this.#options.dial({ ...request, url }).catch((error: unknown) => {
      if (!(error instanceof RpcError)) throw error;
      throw new RpcError(error.kind, {
        ...error.data,
        detail: error.message.replace(url, request.url),
      });
    });
  }

  /** An unchanged route stays the same object, so that the cluster's status does not change. */
  #setRoute(id: NodeId, route: NodeRoute | undefined): void {
    if (route === undefined) {
      this.#routes.delete(id);
    } else if (JSON.stringify(route) !== JSON.stringify(this.#routes.get(id))) {
      this.#routes.set(id, route);
    }
  }
}

type Attempt = (dial: NodeDialer) => Promise<NodeConnection>;

/**
 * Only the attempt that connects first gets the request's listeners. Later connections are closed.
 */
function createRace(request: NodeDialOptions): Attempt {
  let winner: NodeDialer | null = null;
  return async (dial) => {
    const connection = await dial({
      ...request,
      onNotification: (method, params) => {
        if ((winner ?? dial) === dial) request.onNotification(method, params);
      },
      onClose: () => {
        if (winner === dial) request.onClose();
      },
    });

    winner ??= dial;
    if (winner !== dial) connection.close();
    return connection;
  };
}

async function needsRelay(direct: Promise<NodeConnection>, clock: Clock): Promise<boolean> {
  const settled = new AbortController();
  const hasFailed = direct.then(() => false, isPathFailure);
  return Promise.race([
    hasFailed,
    sleep(clock, HEAD_START_MS, settled.signal).then(() => true),
  ]).finally(() => settled.abort());
}

function errorOf(attempt: Promise<unknown>): Promise<unknown> {
  return attempt.then(
    () => null,
    (error: unknown) => error,
  );
}

const isPathFailure = (error: unknown): boolean =>
  PATH_FAILURES.includes(causeOfConnectError(error));

const isAnswerOfRelay = (error: unknown): boolean =>
  error instanceof RpcError && (error.data.reason === RELAY_FAILED || error.kind !== 'NO_QUORUM');
