/**
 * The pages that a node answers in plain HTTP: `/livez`, `/readyz`, `/health`, `/version` and
 * `/metrics`.
 */
import { describeNodeUnreadiness } from '../../../protocol/status/readiness.ts';
import type { MemberStatus } from '../../../protocol/status/status.ts';
import {
  createJsonHttpPage,
  createTextHttpPage,
  type HttpPage,
  type HttpPageHandler,
} from '../../net/http-pages.ts';
import type { NodeMetrics } from './metrics.ts';

export interface StatusPageOptions {
  readonly version: string;
  readonly status: () => MemberStatus;
  readonly metrics: () => Promise<NodeMetrics>;
  readonly openMetrics: boolean;
}

export function createNodeHttpStatusPages({
  version,
  status,
  metrics,
  openMetrics,
}: StatusPageOptions): HttpPageHandler {
  const pages: Readonly<Record<string, () => HttpPage | Promise<HttpPage>>> = {
    '/livez': () => createTextHttpPage(200, 'ok\n'),
    '/readyz': () => {
      const problem = describeNodeUnreadiness(status());
      return problem === null
        ? createTextHttpPage(200, 'ok\n')
        : createTextHttpPage(503, `${problem}\n`);
    },
    '/health': () => {
      const problem = describeNodeUnreadiness(status());
      return createJsonHttpPage(problem === null ? 200 : 503, {
        health: String(problem === null),
        reason: problem ?? '',
      });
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
    if (path === '/metrics' && role === null && !openMetrics) {
      return createTextHttpPage(
        401,
        'send a token of this cluster as "Authorization: Bearer TOKEN"\n',
      );
    }
    return page();
  };
}
