/** The pages that a node answers in plain HTTP: `/livez`, `/readyz`, `/health`, `/version` and `/metrics`. */
import { createJsonHttpPage, createTextHttpPage, type HttpPage, type HttpPageHandler } from '../../net/http-pages.ts';
import { findWithdrawal } from '../../replica/not-serving.ts';
import type { MemberStatus } from '../../replica/status.ts';
import { describeStuck } from '../../replica/stuck-timer.ts';
import type { NodeMetrics } from './metrics.ts';

/** Maximum number of committed but unapplied entries with which a node still counts as ready. */
const MAX_APPLY_BACKLOG = 5_000;

export interface StatusPageOptions {
  readonly version: string;
  readonly status: () => MemberStatus;
  readonly metrics: () => Promise<NodeMetrics>;
  readonly openMetrics: boolean;
}

/** Why the node cannot answer linearizable reads now; null when it can. */
export function describeNodeUnreadiness(status: MemberStatus): string | null {
  const { appliedIndex, commitIndex, leader, repairing, waitsFor } = status;
  if (waitsFor !== undefined) return waitsFor;
  const withdrawal = findWithdrawal(status);
  if (withdrawal !== null) return withdrawal.detail;
  if (leader === null) return 'the node knows no leader';
  if (repairing) return 'the node is restoring lost log entries from the leader';
  if (status.isStuck === true) return describeStuck(status.id);
  const backlog = commitIndex - appliedIndex;
  return backlog > MAX_APPLY_BACKLOG ? `the node has not yet applied ${backlog} committed entries` : null;
}

export function createNodeHttpStatusPages({ version, status, metrics, openMetrics }: StatusPageOptions): HttpPageHandler {
  const pages: Readonly<Record<string, () => HttpPage | Promise<HttpPage>>> = {
    '/livez': () => createTextHttpPage(200, 'ok\n'),
    '/readyz': () => {
      const problem = describeNodeUnreadiness(status());
      return problem === null ? createTextHttpPage(200, 'ok\n') : createTextHttpPage(503, `${problem}\n`);
    },
    '/health': () => {
      const problem = describeNodeUnreadiness(status());
      return createJsonHttpPage(problem === null ? 200 : 503, { health: String(problem === null), reason: problem ?? '' });
    },
    '/version': () => createJsonHttpPage(200, { version }),
    '/metrics': async () => {
      const collected = await metrics();
      return { status: 200, contentType: collected.contentType, body: await collected.text() };
    },
  };
  return async (path, role) => {
    const page = Object.hasOwn(pages, path) ? pages[path] : undefined;
    if (page === undefined) return null;
    if (path === '/metrics' && role === null && !openMetrics)
      return createTextHttpPage(401, 'send a token of this cluster as "Authorization: Bearer TOKEN"\n');
    return page();
  };
}
