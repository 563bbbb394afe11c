/** Asks every node for its Raft role, so that a client finds the leader. */

import { z } from 'zod';
import { errorMessageOf } from '../base/cluster-error.ts';
import { type ErrorKind, isClientLimit, RpcError } from '../base/errors.ts';
import { isOtherCluster } from './cluster-pin.ts';
import type { NodeConnectionPool, NodeEndpoint } from './connection-pool.ts';

/** After this time, the search for the leader ends if any node has responded. */
const STATUS_TIMEOUT_MS = 500;

const RoleStatus = z.object({
  id: z.string().min(1).max(64),
  role: z.string(),
  term: z.int().min(0),
  waitsFor: z.string().max(4_096).optional(),
  /** Id of the leader that the responding node follows; null if it knows none. */
  leader: z.string().nullable().default(null),
});

export interface LeaderSurveyResult {
  readonly leader: NodeEndpoint | null;
  /** The follower with the highest term that names a leader; null if there is none. The client asks it if no leader responded. */
  readonly follower: { readonly endpoint: NodeEndpoint; readonly leader: string } | null;
  readonly failed: readonly NodeEndpoint[];
  /** Reasons why nodes did not respond or cannot elect a leader, for the client's error messages. */
  readonly reasons: readonly string[];
  /** The error if no node responded and at least one refused the token, is full or belongs to another cluster. */
  readonly refusal: RpcError | null;
}

interface Answer {
  readonly endpoint: NodeEndpoint;
  readonly status: z.infer<typeof RoleStatus> | null;
  readonly problem: unknown;
  readonly refusal: RpcError | null;
}

/**
 * Asks all nodes for their role, to find the leader. Resolves when they have responded or failed, or earlier when a majority
 * responded and the leader has the highest of their terms: a newer leader would need a vote from that majority. Does not wait for
 * the nodes in `notAwaited`. Never rejects.
 */
export async function surveyNodesForLeader(
  pool: NodeConnectionPool,
  endpoints: readonly NodeEndpoint[],
  notAwaited: ReadonlySet<NodeEndpoint> = new Set(),
): Promise<LeaderSurveyResult> {
  const responses: Answer[] = [];
  const isComplete = (): boolean =>
    endpoints.every((each) => notAwaited.has(each) || responses.some(({ endpoint }) => endpoint === each));
  await new Promise<void>((resolve) => {
    // After this time, the response of a single node is enough for the search for the leader. Slower connections continue to
    // open, for the next search.
    const timer = setTimeout(() => {
      if (responses.some(({ status }) => status !== null)) resolve();
    }, STATUS_TIMEOUT_MS);
    const end = (): void => {
      clearTimeout(timer);
      resolve();
    };
    for (const endpoint of endpoints) {
      void queryNode(pool, endpoint).then((answer) => {
        responses.push(answer);
        if (isComplete() || isConclusive(responses, endpoints.length)) end();
      });
    }
  });
  const leader = leaderOf(responses)?.endpoint ?? null;
  const unanswered = responses.every(({ status }) => status === null);
  return {
    leader,
    follower: followerOf(responses),
    failed: endpoints.filter((each) => !responses.some(({ endpoint, status }) => endpoint === each && status !== null)),
    reasons: summarizeNodeFailures(responses),
    refusal: unanswered ? (responses.find(({ refusal }) => refusal !== null)?.refusal ?? null) : null,
  };
}

function isConclusive(responses: readonly Answer[], total: number): boolean {
  const terms = responses.flatMap(({ status }) => status?.term ?? []);
  return 2 * terms.length > total && leaderOf(responses)?.status?.term === Math.max(...terms);
}

function leaderOf(responses: readonly Answer[]): Answer | null {
  const leaders = responses.filter(({ status }) => status?.role === 'leader');
  return leaders.sort((one, other) => (other.status?.term ?? 0) - (one.status?.term ?? 0))[0] ?? null;
}

function followerOf(responses: readonly Answer[]): LeaderSurveyResult['follower'] {
  const followers = responses.flatMap(({ endpoint, status }) =>
    status === null || status.leader === null || status.leader === status.id
      ? []
      : [{ endpoint, leader: status.leader, term: status.term }],
  );
  return followers.sort((one, other) => other.term - one.term)[0] ?? null;
}

async function queryNode(pool: NodeConnectionPool, endpoint: NodeEndpoint): Promise<Answer> {
  try {
    const connection = await pool.connect(endpoint);
    const status = RoleStatus.parse(await connection.request('node.status', {}, pool.stretch(STATUS_TIMEOUT_MS)));
    endpoint.id = status.id;
    return { endpoint, status, problem: status.waitsFor ?? null, refusal: null };
  } catch (error) {
    return { endpoint, status: null, problem: error, refusal: refusalOf(error) };
  }
}

function refusalOf(error: unknown): RpcError | null {
  if (isOtherCluster(error) || isClientLimit(error)) return error;
  const kind = authErrorKindOf(error);
  return kind === null ? null : new RpcError(kind);
}

/** The error text of a dialer which knows that the node has no process. */
export const describeStoppedNode = (id: NodeEndpoint['id']): string => `${id} is not running`;

/** Groups the nodes that failed by reason, for error messages: `n1, n4: no answer in time`. */
export function summarizeNodeFailures(responses: readonly Pick<Answer, 'endpoint' | 'problem'>[]): readonly string[] {
  const nodes = new Map<string, string[]>();
  for (const { endpoint, problem } of responses) {
    if (problem === null) continue;
    // A request for a node's role changes nothing, so an unknown outcome only means that the node did not respond.
    const isSilent = problem instanceof RpcError && problem.kind === 'UNKNOWN_OUTCOME';
    const text = isSilent
      ? 'no answer in time'
      : (typeof problem === 'string' ? problem : errorMessageOf(problem)).replace(/[.]$/, '');
    const what = text === describeStoppedNode(endpoint.id) ? 'not running' : text;
    nodes.set(what, [...(nodes.get(what) ?? []), endpoint.id ?? endpoint.url]);
  }
  return [...nodes].map(([what, names]) => `${names.join(', ')}: ${what}`);
}

/** Returns UNAUTHENTICATED or FORBIDDEN if a node permanently refused this client's token; null for all other errors. */
export function authErrorKindOf(error: unknown): ErrorKind | null {
  if (!(error instanceof RpcError)) return null;
  return error.kind === 'UNAUTHENTICATED' || error.kind === 'FORBIDDEN' ? error.kind : null;
}
