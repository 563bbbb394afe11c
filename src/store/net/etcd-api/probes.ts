/**
 * The HTTP probes of etcd 3.6: `/health`, `/livez` and `/readyz`, with their parameters. They need
 * no login.
 */
import { createJsonHttpPage, createTextHttpPage, type HttpPage } from '../http-pages.ts';

export interface ProbedNode {
  readonly alarms: () => readonly string[];
  readonly hasLeader: () => boolean;
  readonly isLearner: () => boolean;
  /** Whether a linearizable read succeeds. */
  readonly canRead: () => Promise<boolean>;
}

const TIMED_OUT = 'etcdserver: request timed out';

/** Each check returns why it fails, or null. */
const CHECKS = {
  data_corruption: (node: ProbedNode) =>
    node.alarms().includes('CORRUPT') ? 'alarm activated: CORRUPT' : null,
  // The keys are in memory, so a node that answers can read them.
  serializable_read: () => null,
  linearizable_read: async (node: ProbedNode) => {
    if (!node.hasLeader()) return 'etcdserver: no leader';
    return (await node.canRead()) ? null : TIMED_OUT;
  },
  non_learner: (node: ProbedNode) => (node.isLearner() ? 'not ready, learner' : null),
};
type Check = keyof typeof CHECKS;

const PROBES: Readonly<Record<string, readonly Check[]>> = {
  '/livez': ['serializable_read'],
  '/readyz': ['data_corruption', 'serializable_read', 'linearizable_read', 'non_learner'],
};
/** Each check also has its own path. */
const CHECKS_BY_PATH = new Map(
  Object.entries(PROBES).flatMap(([path, checks]) => [
    [path, checks] as const,
    ...checks.map((check) => [`${path}/${check}`, [check]] as const),
  ]),
);

/** Returns null if `path` is not a probe. */
export async function answerProbe(
  node: ProbedNode,
  path: string,
  query: URLSearchParams,
): Promise<HttpPage | null> {
  const excluded = query.getAll('exclude');
  if (path === '/health') {
    const reason = await findHealthProblem(node, excluded, query.get('serializable') === 'true');
    return createJsonHttpPage(reason === '' ? 200 : 503, { health: String(reason === ''), reason });
  }

  const checks = CHECKS_BY_PATH.get(path)?.filter((check) => !excluded.includes(check));
  if (checks === undefined) return null;

  const failures = await Promise.all(checks.map((check) => CHECKS[check](node)));
  const report = checks.map((check, at) =>
    failures[at] === null ? `[+]${check} ok\n` : `[-]${check} failed: ${failures[at]}\n`,
  );
  if (failures.some((failure) => failure !== null)) return createTextHttpPage(503, report.join(''));

  return createTextHttpPage(200, `${query.has('verbose') ? report.join('') : ''}ok\n`);
}

/** The reason in etcd's words; empty if the node is healthy. */
async function findHealthProblem(
  node: ProbedNode,
  excluded: readonly string[],
  isSerializable: boolean,
): Promise<string> {
  const alarm = node.alarms().find((name) => !excluded.includes(name));
  if (alarm !== undefined) return `ALARM ${alarm}`;
  if (isSerializable) return '';
  if (!node.hasLeader()) return 'RAFT NO LEADER';
  return (await node.canRead()) ? '' : `RANGE ERROR:${TIMED_OUT}`;
}
