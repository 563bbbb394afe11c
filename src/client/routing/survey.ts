/** Asks every node for its Raft role, so that a client finds the leader. */

import { errorMessageOf } from '../../base/cluster-error.ts';
import { type ErrorKind, isClientLimit, RpcError } from '../../base/errors.ts';
import { hasReason } from '../call-errors.ts';
import { isOtherCluster } from '../connection/cluster-pin.ts';
import type { ConnectionPool, NodeEndpoint } from '../connection/connection-pool.ts';
import type { RoleAnswer, RoleProbes } from './role-probes.ts';

/** After this time, the response of a single node ends a survey. */
export const SURVEY_MS = 500;
/**
 * After this time, a survey ends without any response. The next one continues to wait for the same
 * requests.
 */
const LONGEST_SURVEY_MS = 2_000;

const NO_ANSWER = 'no answer in time';

export interface LeaderSurveyResult {
  readonly leader: NodeEndpoint | null;
  /**
   * The follower with the highest term that names a leader; null if there is none. The client asks
   * it if no leader responded.
   */
  readonly follower: {
    readonly endpoint: NodeEndpoint;
    readonly leader: string;
    readonly term: number;
  } | null;
  /** The nodes that have not responded, or not yet. */
  readonly failed: readonly NodeEndpoint[];
  /**
   * Reasons why nodes did not respond or cannot elect a leader, for the client's error messages.
   */
  readonly reasons: readonly string[];
  /**
   * The error if no node responded and at least one refused the token, is full or belongs to
   * another cluster.
   */
  readonly refusal: RpcError | null;
  /** Whether some node has promised to report the next leader. */
  readonly willNotify: boolean;
}

/**
 * Asks all nodes for their role, to find the leader. Resolves when they have responded or failed,
 * or earlier when a majority responded and the leader has the highest of their terms: a newer
 * leader would need a vote from that majority. Does not wait for the nodes in `notAwaited`.
 * `onBegin` gets a function that renews a node's response while the survey waits. Never rejects.
 */
export async function surveyNodesForLeader(
  pool: ConnectionPool,
  probes: RoleProbes,
  endpoints: readonly NodeEndpoint[],
  notAwaited: ReadonlySet<NodeEndpoint>,
  onBegin: (askAgain: (endpoint: NodeEndpoint) => void) => void,
): Promise<LeaderSurveyResult> {
  let responses: RoleAnswer[] = [];
  let isOver = false;
  const isComplete = (): boolean =>
    endpoints.every(
      (each) => notAwaited.has(each) || responses.some(({ endpoint }) => endpoint === each),
    );

  await new Promise<void>((resolve) => {
    const { clock } = pool.runtime;
    const hasStatus = (): boolean => responses.some(({ status }) => status !== null);
    const end = (): void => {
      cancelTimer();
      resolve();
    };

    let isLate = false;
    const endsAt = clock.now() + pool.stretch(LONGEST_SURVEY_MS);
    const onTimeout = (): void => {
      isLate = true;
      if (hasStatus() || clock.now() >= endsAt) {
        resolve();
        return;
      }
      // A node that has refused the connection may be back before a silent one answers.
      const failed = responses.filter(({ problem }) => refusalOf(problem) === null);
      for (const { endpoint } of failed) ask(endpoint);
      cancelTimer = clock.after(Math.min(pool.stretch(SURVEY_MS), endsAt - clock.now()), onTimeout);
    };

    let cancelTimer = clock.after(SURVEY_MS, onTimeout);
    const onAnswer = (answer: RoleAnswer): void => {
      responses = [...responses.filter(({ endpoint }) => endpoint !== answer.endpoint), answer];
      if (isComplete() || isConclusive(responses, endpoints.length)) {
        end();
      } else if (isLate && answer.status !== null) {
        // All nodes are far away. The others get as long after the first response as they would on
        // a short link.
        isLate = false;
        cancelTimer();
        cancelTimer = clock.after(SURVEY_MS, resolve);
      }
    };

    const ask = (endpoint: NodeEndpoint): void =>
      void probes.ask(endpoint).then((answer) => isOver || onAnswer(answer));
    for (const endpoint of endpoints) ask(endpoint);
    onBegin((endpoint) => {
      if (!isOver && endpoints.includes(endpoint)) ask(endpoint);
    });
  });

  isOver = true;
  const silent = endpoints.filter(
    (each) =>
      !responses.some(({ endpoint }) => endpoint === each) && probes.silenceMs(each) >= SURVEY_MS,
  );

  const follower = followerOf(responses);
  const claimant = leaderOf(responses);
  const isDeposed = (follower?.term ?? 0) > (claimant?.status?.term ?? 0);
  const leader = claimant === null || isDeposed ? null : claimant.endpoint;
  const unanswered = responses.every(({ status }) => status === null);
  return {
    leader,
    follower,
    failed: endpoints.filter(
      (each) => !responses.some(({ endpoint, status }) => endpoint === each && status !== null),
    ),
    reasons: summarizeNodeFailures([
      ...responses,
      ...silent.map((endpoint) => ({ endpoint, problem: NO_ANSWER })),
    ]),
    refusal:
      unanswered && isComplete()
        ? (responses.flatMap(({ problem }) => refusalOf(problem) ?? [])[0] ?? null)
        : null,
    willNotify: responses.some(({ status }) => status?.willNotify),
  };
}

function isConclusive(responses: readonly RoleAnswer[], total: number): boolean {
  const terms = responses.flatMap(({ status }) => status?.term ?? []);
  return 2 * terms.length > total && leaderOf(responses)?.status?.term === Math.max(...terms);
}

function leaderOf(responses: readonly RoleAnswer[]): RoleAnswer | null {
  const leaders = responses.filter(({ status }) => status?.role === 'leader');
  return (
    leaders.sort((one, other) => (other.status?.term ?? 0) - (one.status?.term ?? 0))[0] ?? null
  );
}

function followerOf(responses: readonly RoleAnswer[]): LeaderSurveyResult['follower'] {
  const followers = responses.flatMap(({ endpoint, status }) =>
    status === null || status.leader === null || status.leader === status.id
      ? []
      : [{ endpoint, leader: status.leader, term: status.term }],
  );
  return followers.sort((one, other) => other.term - one.term)[0] ?? null;
}

function refusalOf(error: unknown): RpcError | null {
  if (isOtherCluster(error) || isClientLimit(error)) return error;
  const kind = authErrorKindOf(error);
  return kind === null ? null : new RpcError(kind);
}

/** The `reason` of a dialer which knows that the node has no process. */
export const NOT_RUNNING = 'not-running';

/** Groups the nodes that failed by reason, for error messages: `n1, n4: no answer in time`. */
export function summarizeNodeFailures(
  responses: readonly Pick<RoleAnswer, 'endpoint' | 'problem'>[],
): readonly string[] {
  const nodes = new Map<string, string[]>();
  for (const { endpoint, problem } of responses) {
    if (problem === null) continue;
    // A request for a node's role changes nothing, so an unknown outcome only means that the node
    // did not respond.
    const isSilent = problem instanceof RpcError && problem.kind === 'UNKNOWN_OUTCOME';
    const text = isSilent
      ? NO_ANSWER
      : (typeof problem === 'string' ? problem : errorMessageOf(problem)).replace(/[.]$/, '');
    const what = hasReason(problem, NOT_RUNNING) ? 'not running' : text;
    nodes.set(what, [...(nodes.get(what) ?? []), endpoint.id ?? endpoint.url]);
  }

  return [...nodes].map(([what, names]) => `${names.join(', ')}: ${what}`);
}

/**
 * Returns UNAUTHENTICATED or FORBIDDEN if a node permanently refused this client's token; null for
 * all other errors.
 */
export function authErrorKindOf(error: unknown): ErrorKind | null {
  if (!(error instanceof RpcError)) return null;
  return error.kind === 'UNAUTHENTICATED' || error.kind === 'FORBIDDEN' ? error.kind : null;
}
