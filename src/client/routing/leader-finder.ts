/** Finds the cluster's leader for a client, and keeps it in mind for all of its calls. */
import { z } from 'zod';
import type { CancelTimer, Clock } from '../../base/clock.ts';
import { LIMITS } from '../../base/limits.ts';
import { sameUrl } from '../../base/same-url.ts';
import { refusalIn } from '../call-errors.ts';
import type { NodeConnection } from '../connection/connection.ts';
import type { ConnectionPool, NodeEndpoint } from '../connection/connection-pool.ts';
import { jitter } from '../runtime.ts';
import { type ClientDeadline, TIMED_OUT } from '../waiting/deadline.ts';
import { RoleProbes } from './role-probes.ts';
import { type LeaderSurveyResult, SURVEY_MS, surveyNodesForLeader } from './survey.ts';
import { SurveyPace } from './survey-pace.ts';

const FIRST_PAUSE_MS = 20;
const LONGEST_PAUSE_MS = 80;
/**
 * Maximum number of node addresses that a client keeps. Further addresses from leader hints or
 * member lists are ignored.
 */
const MAX_ENDPOINTS = 4 * LIMITS.maxNodes;

/**
 * Interval in milliseconds at which a client refreshes its member list: members may have left or
 * moved.
 */
const LEARN_EVERY_MS = 5_000;

/**
 * Milliseconds for which a client sends its calls through a follower before it searches for a
 * reachable leader again.
 */
const RELAY_MS = 5_000;

/**
 * A call leaves a node that has not answered a request for its role for this much longer than
 * another node needs.
 */
const UNREACHABLE_AFTER_MS = 1_000;

export interface LeaderHint {
  readonly leader: string | null;
  readonly url: string | null;
}

export class LeaderFinder {
  readonly #pool: ConnectionPool;
  readonly #clock: Clock;
  readonly #probes: RoleProbes;
  readonly #pace: SurveyPace;
  readonly #endpoints: NodeEndpoint[];
  /**
   * The endpoints that the program gave. The others were learned from nodes, and may be unreachable
   * from here.
   */
  #given: ReadonlySet<NodeEndpoint>;
  /** Endpoints that the client could not reach at its last attempt. */
  readonly #unreachable = new Set<NodeEndpoint>();
  /**
   * The address that the cluster announces for a member which the client knows at another one. The
   * client turns to it only when the known address fails, since the nodes may use addresses that
   * this client cannot reach.
   */
  readonly #announced = new Map<string, { readonly url: string; readonly from: NodeEndpoint }>();
  /**
   * Node that receives the next call for the leader: the known leader or a first guess. Null if the
   * leader is unknown.
   */
  #target: NodeEndpoint | null;
  /**
   * A follower that forwards to a leader which this client cannot reach. After `until`, the client
   * searches again.
   */
  #relay: { readonly endpoint: NodeEndpoint; readonly until: number } | null = null;
  #survey: Promise<LeaderSurveyResult> | null = null;
  /** Renews the response of a node in the running survey. */
  #askAgain: (endpoint: NodeEndpoint) => void = () => {};
  readonly #suspectedAt = new WeakMap<NodeEndpoint, number>();
  #learnedAt: number;
  /**
   * Since when no node has named a leader, or when all were last asked for the members because of
   * that; else null.
   */
  #leaderlessSince: number | null = null;
  #cancelRefresh: CancelTimer = () => {};
  #failures: readonly string[] = [];

  constructor(pool: ConnectionPool, endpoints: readonly NodeEndpoint[]) {
    this.#pool = pool;
    this.#clock = pool.runtime.clock;
    this.#probes = new RoleProbes(pool);
    this.#pace = new SurveyPace(this.#clock);
    this.#learnedAt = this.#clock.now();
    this.#endpoints = [...endpoints];
    this.#given = new Set(endpoints);
    // The first call goes to a random node, so that many clients starting together do not all
    // connect to the first one.
    this.#target =
      this.#endpoints[Math.floor(pool.runtime.random() * this.#endpoints.length)] ?? null;
  }

  get endpoints(): readonly NodeEndpoint[] {
    return this.#endpoints;
  }

  get #learnEveryMs(): number {
    return Math.max(LEARN_EVERY_MS, this.#pool.pollMs);
  }

  /** Replaces the members that the client knows. Connections with unchanged URLs stay open. */
  replaceMembers(members: readonly { readonly id: string; readonly url: string }[]): void {
    const present = members.map(
      ({ id, url }) =>
        this.#endpoints.find((each) => each.id === id && sameUrl(each.url, url)) ?? { id, url },
    );
    this.#endpoints.splice(0, this.#endpoints.length, ...present);
    this.#given = new Set(present);
    this.#announced.clear();
    if (this.#target !== null && !present.includes(this.#target)) this.lost(this.#target);
  }

  /**
   * The node that receives the next call for the leader; null if the client must first search for
   * the leader.
   */
  get target(): NodeEndpoint | null {
    const now = this.#clock.now();
    if (this.#relay !== null && now > this.#relay.until) this.lost(this.#relay.endpoint);
    if (now - this.#learnedAt > this.#learnEveryMs) this.#learnFrom([this.#target]);
    return this.#target;
  }

  /**
   * Asks the leader, or else any connected node, for the members, however recent the last list is.
   */
  refreshMembers(): void {
    this.#learnedAt = Number.NEGATIVE_INFINITY;
    this.#learnFrom([this.#target, ...this.#endpoints]);
  }

  close(): void {
    this.#cancelRefresh();
    this.#pace.wakeAll();
  }

  /** Reasons why the client's last search found no leader; empty if it found one. */
  get failures(): readonly string[] {
    return this.#failures;
  }

  /** Whether the last attempt to reach the node has failed. */
  isUnreachable(endpoint: NodeEndpoint): boolean {
    return this.#unreachable.has(endpoint);
  }

  /** Whether the client's calls for the leader go through this follower. */
  isRelay(endpoint: NodeEndpoint): boolean {
    return this.#relay?.endpoint === endpoint;
  }

  /**
   * Searches until it finds the leader. Null at the deadline. Throws when the nodes refuse this
   * client.
   */
  async locate(deadline: ClientDeadline): Promise<NodeEndpoint | null> {
    for (
      let pauseMs = FIRST_PAUSE_MS;
      deadline.remainingMs > 0 && !this.#pool.closed;
      pauseMs = Math.min(2 * pauseMs, this.#pool.stretch(LONGEST_PAUSE_MS))
    ) {
      if (this.#target !== null) return this.#target;
      const survey = this.#pace.gapMs > 0 ? TIMED_OUT : await deadline.within(this.#joinSurvey());
      if (this.#target !== null) return this.#target;
      if (survey !== TIMED_OUT && survey.refusal !== null) throw survey.refusal;
      if (this.#pool.closed) break;
      // The pause before the next search for a leader has jitter, so that clients which lost the
      // same leader do not return in step.
      const refusal = await this.#pace.rest(deadline, jitter(this.#pool.runtime, pauseMs));
      if (refusal !== undefined && this.#target === null) throw refusal;
    }

    return this.#target;
  }

  lost(endpoint: NodeEndpoint): void {
    if (this.#target === endpoint) this.#target = null;
    if (this.isRelay(endpoint)) this.#relay = null;
  }

  /**
   * Called when no connection to `endpoint` could be opened. The next call to that member goes to
   * another of its addresses.
   */
  dialFailed(endpoint: NodeEndpoint): void {
    this.#adoptAnnounced(endpoint.id);
    if (
      !this.#endpoints.some(
        (each) => each !== endpoint && each.id === endpoint.id && each.id !== null,
      )
    ) {
      return;
    }
    this.#unreachable.delete(endpoint);
    this.#unreachable.add(endpoint);
  }

  /**
   * Returns a member's newest address that is not known to fail, or else the one that failed first.
   */
  #addressOf(id: string | null): NodeEndpoint | undefined {
    const all = this.#endpoints.filter((each) => id !== null && each.id === id);
    const usable = all.filter((each) => !this.#unreachable.has(each));
    if (usable.length === 0) return [...this.#unreachable].find((each) => all.includes(each));
    return usable.findLast((each) => this.#pool.current(each) !== null) ?? usable.at(-1);
  }

  /**
   * Follows the leader hint of node `from`: the client's next calls go to the named leader, or
   * through `from` if the leader cannot be reached. The token is sent to the hinted address, so a
   * hint must not lead from TLS to plain text, nor from this machine to another. Null when the hint
   * names no other node.
   */
  follow(hint: LeaderHint, from: NodeEndpoint): NodeEndpoint | null {
    const known = this.#endpointOf(hint, from);
    if (known === from || (known === null && hint.leader === null)) return null;
    if (known === null || this.#unreachable.has(known)) return this.#relayThrough(from);
    known.id ??= hint.leader;
    this.#aimAt(known);
    return known;
  }

  /** A node that cannot be reached at its known address may have moved to the URL in the hint. */
  #endpointOf({ leader, url }: LeaderHint, from: NodeEndpoint): NodeEndpoint | null {
    const named = this.#addressOf(leader);
    if (named !== undefined && !this.#unreachable.has(named)) return named;
    const atUrl =
      this.#endpoints.find((each) => url !== null && sameUrl(each.url, url)) ??
      this.#adopt(url, from);
    return atUrl === null || this.#unreachable.has(atUrl) ? (named ?? atUrl) : atUrl;
  }

  /**
   * Asks all nodes while `silent`, the presumed leader or a relay, does not respond to a call. True
   * if the call should take another route: another node leads, or a follower has a leader while
   * `silent` is out of reach or has lost touch with the cluster.
   */
  async findsOtherRoute(
    silent: NodeEndpoint,
    deadline: ClientDeadline,
    isRelayed: boolean,
  ): Promise<boolean> {
    if (this.#pace.gapMs > 0) await this.#pace.rest(deadline, 0);
    if (deadline.remainingMs === 0) return false;

    const survey = await deadline.within(this.#joinSurvey(silent));
    if (survey === TIMED_OUT) return false;

    const { follower, leader } = survey;
    if (leader === silent && isRelayed) {
      // The relay has become the leader, so it may have forwarded the call to a former leader that
      // never answers.
      if (this.isRelay(silent)) this.#relay = null;
      return true;
    }
    if (leader !== null) return leader !== silent;
    if (follower === null || follower.endpoint === silent || this.#target === silent) return false;

    const allowedMs =
      this.#pool.stretch(UNREACHABLE_AFTER_MS) +
      (this.#probes.lastAnswer(follower.endpoint)?.tookMs ?? 0);
    if (this.#probes.silenceMs(silent) > allowedMs && !this.#probes.isAdvancing(silent)) {
      return true;
    }

    const status = this.#probes.lastAnswer(silent)?.status ?? null;
    return (
      status !== null &&
      (status.term < follower.term || (status.role !== 'leader' && status.leader === null))
    );
  }

  /** Called when a call for the leader has succeeded. */
  noteAnswer(): void {
    this.#pace.onAnswer();
  }

  /** Called when a node has learned of a leader. */
  noteNews(from: NodeEndpoint): void {
    this.#pace.onNews();
    this.#askAgain(from);
  }

  /** Called when a connection has closed, on which a node may have promised news. */
  noteClosed(): void {
    this.#pace.onPromiseLost();
  }

  /**
   * Called when the presumed leader has let a call time out, or has refused one for lack of room.
   * If that continues, the client looks for a better route in the background. Calls with short
   * deadlines would otherwise end before they do.
   */
  suspect(endpoint: NodeEndpoint): void {
    const now = this.#clock.now();
    const suspectedAt = this.#suspectedAt.get(endpoint) ?? now;
    this.#suspectedAt.set(endpoint, suspectedAt);
    if (now - suspectedAt < this.#pool.stretch(SURVEY_MS / 2) || this.#pace.gapMs > 0) return;
    this.#suspectedAt.delete(endpoint);
    void this.#joinSurvey(endpoint);
  }

  /** Asks all nodes if the id is unknown. Null if no node has it. */
  async byId(id: string, deadline: ClientDeadline): Promise<NodeEndpoint | null> {
    const find = (): NodeEndpoint | null => this.#addressOf(id) ?? null;
    if (find() === null && this.#endpoints.some((each) => each.id === null)) {
      await deadline.within(this.#joinSurvey());
    }
    return find();
  }

  /**
   * Asks a node for all members if the client does not know the id of an endpoint or its last
   * member list is old. A leader that the caller did not name may be needed when this node fails.
   * Never rejects.
   */
  async learnMembers(from: NodeEndpoint, connection: NodeConnection): Promise<void> {
    const now = this.#clock.now();
    this.#unreachable.delete(from);
    this.#refreshLater();
    if (
      this.#endpoints.every(({ id }) => id !== null) &&
      now - this.#learnedAt <= this.#learnEveryMs
    ) {
      return;
    }
    this.#learnedAt = now;
    await this.#askForMembers(from, connection, { dropsFormer: true });
  }

  /**
   * Asks every connected node for the members during a long outage. They may all have been removed,
   * and only the last of them knows the nodes that have taken over. Their lists differ, so none of
   * them drops an endpoint.
   */
  #widenSearch(): void {
    const now = this.#clock.now();
    this.#leaderlessSince ??= now;
    if (now - this.#leaderlessSince <= this.#learnEveryMs) return;

    this.#leaderlessSince = now;
    // `refreshMembers` asks the first one.
    for (const endpoint of this.#endpoints
      .filter((each) => this.#pool.current(each) !== null)
      .slice(1)) {
      const connection = this.#pool.current(endpoint);
      if (connection !== null) {
        void this.#askForMembers(endpoint, connection, { dropsFormer: false });
      }
    }
  }

  async #askForMembers(
    from: NodeEndpoint,
    connection: NodeConnection,
    { dropsFormer }: { dropsFormer: boolean },
  ): Promise<void> {
    try {
      const { self, members, pollMs } = Members.parse(
        await connection.request('cluster.members', {}, LIMITS.requestDeadlineMs),
      );
      from.id = self;
      // It falls slowly: right after a failover, the clients of the old leader have not reached the
      // others yet.
      this.#pool.pollMs = Math.min(Math.max(pollMs, this.#pool.pollMs / 2), LIMITS.maxPollMs);
      this.#refreshLater();
      if (dropsFormer) this.#dropFormer(members);
      for (const member of members) this.#learnMember(member, from);
    } catch {
      // A failed request for the member list is harmless: leader hints and surveys also find the
      // leader, as long as one of the given nodes responds.
    }
  }

  /**
   * A client that makes no calls must hear of moves too. The timer is not renewed once no
   * connection is open.
   */
  #refreshLater(): void {
    this.#cancelRefresh();
    if (!this.#pool.closed) {
      this.#cancelRefresh = this.#clock.inBackground(this.#learnEveryMs, () =>
        this.refreshMembers(),
      );
    }
  }

  /**
   * Drops unused, learned endpoints that are not in the member list, so that there is room for new
   * members.
   */
  #dropFormer(members: readonly { readonly id: string; readonly url: string }[]): void {
    for (const endpoint of [...this.#endpoints]) {
      const isUsed =
        this.#given.has(endpoint) ||
        endpoint === this.#target ||
        this.#pool.current(endpoint) !== null;
      if (isUsed || members.some(({ url }) => sameUrl(url, endpoint.url))) continue;
      // A member may still listen at its old address after the new one was announced.
      const isMoving =
        members.some(({ id }) => id === endpoint.id) && this.#addressOf(endpoint.id) === endpoint;
      if (isMoving) continue;
      this.#endpoints.splice(this.#endpoints.indexOf(endpoint), 1);
      this.#unreachable.delete(endpoint);
    }

    for (const id of this.#announced.keys()) {
      if (!members.some((member) => member.id === id)) this.#announced.delete(id);
    }
  }

  #learnFrom(candidates: readonly (NodeEndpoint | null)[]): void {
    for (const endpoint of candidates) {
      const connection = endpoint && this.#pool.current(endpoint);
      if (endpoint !== null && connection !== null) {
        return void this.learnMembers(endpoint, connection);
      }
    }
  }

  #learnMember(
    { id, url }: { readonly id: string; readonly url: string },
    from: NodeEndpoint,
  ): void {
    if (this.#endpoints.some((each) => each.id === id && sameUrl(each.url, url))) return;
    this.#announced.set(id, { url, from });
    const known = this.#addressOf(id);
    if (known === undefined || this.#unreachable.has(known)) this.#adoptAnnounced(id);
  }

  #adoptAnnounced(id: string | null): void {
    const announced = id === null ? undefined : this.#announced.get(id);
    if (id === null || announced === undefined) return;
    this.#announced.delete(id);
    const { from, url } = announced;
    const atUrl = this.#endpoints.find((each) => sameUrl(each.url, url)) ?? this.#adopt(url, from);
    // An open connection has shown which node listens there.
    if (atUrl !== null && (atUrl.id === null || this.#pool.current(atUrl) === null)) atUrl.id = id;
  }

  #adopt(url: string | null, from: NodeEndpoint): NodeEndpoint | null {
    if (
      url === null ||
      this.#endpoints.length >= MAX_ENDPOINTS ||
      !isSafeTokenDestination(url, from.url)
    ) {
      return null;
    }
    const endpoint: NodeEndpoint = { url, id: null };
    this.#endpoints.push(endpoint);
    return endpoint;
  }

  /**
   * If the leader's URL is unknown, calls go to the follower, whose NOT_LEADER error contains it.
   */
  #followNamed(leader: string, follower: NodeEndpoint): void {
    if (this.#endpoints.some(({ id }) => id === leader)) {
      this.follow({ leader, url: null }, follower);
    } else {
      this.#aimAt(follower);
    }
  }

  #relayThrough(follower: NodeEndpoint): NodeEndpoint {
    this.#relay = { endpoint: follower, until: this.#clock.now() + RELAY_MS };
    this.#aimAt(follower);
    return follower;
  }

  #aimAt(endpoint: NodeEndpoint): void {
    if (endpoint !== this.#target) this.#pace.wakeAll();
    this.#target = endpoint;
    this.#leaderlessSince = null;
  }

  /** A node that was paused or far away may name the leader after the survey has ended. */
  async #awaitLateAnswer(endpoint: NodeEndpoint): Promise<void> {
    if (!this.#probes.isAsking(endpoint) || this.#pool.isCrowded) return;
    const { status } = await this.#probes.ask(endpoint);
    if (status !== null && status.leader !== null) this.#pace.onNews();
  }

  /**
   * Asks all nodes for the leader. A client runs only one such survey at a time; all waiting calls
   * share it.
   */
  #joinSurvey(silent: NodeEndpoint | null = null): Promise<LeaderSurveyResult> {
    this.#survey ??= this.#runSurvey(silent).finally(() => {
      this.#survey = null;
    });
    return this.#survey;
  }

  async #runSurvey(silent: NodeEndpoint | null): Promise<LeaderSurveyResult> {
    // The search for the leader waits for learned endpoints that failed last time only if no
    // endpoint given by the caller can be reached.
    const isGivenReachable = [...this.#given].some((endpoint) => !this.#unreachable.has(endpoint));
    const learned = isGivenReachable
      ? [...this.#unreachable].filter((endpoint) => !this.#given.has(endpoint))
      : [];

    const notAwaited = new Set(silent === null ? learned : [...learned, silent]);
    // The search for the leader gets a copy of the endpoint list, so that it does not wait for
    // members learned meanwhile.
    const endpoints = [...this.#endpoints];
    this.#pace.onSurveyBegun();
    const survey = await surveyNodesForLeader(
      this.#pool,
      this.#probes,
      endpoints,
      notAwaited,
      (askAgain) => {
        this.#askAgain = askAgain;
      },
    );

    const { failed, follower, leader, willNotify } = survey;
    // If a leader has responded and calls fail all the same, no election need follow.
    this.#pace.onSurveyEnded(willNotify && (leader === null || leader === silent));
    if (leader === null) for (const endpoint of failed) void this.#awaitLateAnswer(endpoint);

    // A survey may end before a node has had the time to respond.
    const isUnreachable = (endpoint: NodeEndpoint): boolean =>
      this.#unreachable.has(endpoint) ||
      !this.#probes.isAsking(endpoint) ||
      this.#probes.silenceMs(endpoint) >= SURVEY_MS / 2;

    const unreachable = failed.filter(
      (endpoint) => isUnreachable(endpoint) && !this.#probes.isAdvancing(endpoint),
    );

    this.#unreachable.clear();
    for (const endpoint of unreachable) this.#unreachable.add(endpoint);

    // Without a leader, a node that answers may be a leftover copy on the member's old machine.
    for (const { id } of leader === null ? [...this.#endpoints] : failed) this.#adoptAnnounced(id);
    this.#failures = leader === null ? survey.reasons : [];
    if (leader !== null) this.#aimAt(leader);
    else if (follower !== null) this.#followNamed(follower.leader, follower.endpoint);
    else this.#widenSearch();

    // A survey that is refused may take no time, so the calls that wait for the next one would
    // never join any.
    const refusal = refusalIn(survey.refusal);
    if (refusal !== null) this.#pace.wakeAll(refusal);
    return survey;
  }
}

const Members = z.object({
  self: z.string().min(1).max(64),
  members: z.array(z.object({ id: z.string().min(1).max(64), url: z.string() })).max(MAX_ENDPOINTS),
  pollMs: z.number().default(0),
});

/** A token sent to `from` must not go from TLS to plain text, nor from this machine to another. */
export function isSafeTokenDestination(url: string, from: string): boolean {
  if (!URL.canParse(url) || !URL.canParse(from)) return false;
  const to = new URL(url);
  const origin = new URL(from);
  if (to.protocol !== origin.protocol && to.protocol !== 'wss:') return false;
  return isLoopback(to.hostname) || !isLoopback(origin.hostname);
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '[::1]' || /^127\.\d+\.\d+\.\d+$/.test(host);
}
