/** Plain HTTP on the port of a node: pages for load balancers and monitoring. */
import type { ServerResponse } from 'node:http';
import type { AuthenticatedCaller } from './handshake-authenticator.ts';

export interface HttpPage {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
}

/**
 * Returns the plain HTTP page of a node at `path`; null if there is none. `role` is null for a
 * request without a valid token.
 */
export type HttpPageHandler = (
  path: string,
  role: AuthenticatedCaller['role'] | null,
) => Promise<HttpPage | null>;

export const createTextHttpPage = (status: number, body: string): HttpPage => ({
  status,
  contentType: 'text/plain; charset=utf-8',
  body,
});
export const createJsonHttpPage = (status: number, value: unknown): HttpPage => ({
  status,
  contentType: 'application/json',
  body: `${JSON.stringify(value)}\n`,
});

/**
 * Closes the connection too: monitors return only seconds later, and idle sockets count as
 * unauthenticated.
 */
export function sendHttpPage(
  response: ServerResponse,
  { status, contentType, body }: HttpPage,
  headers: object = {},
): void {
  response.writeHead(status, {
    Connection: 'close',
    'Cache-Control': 'no-store',
    'Content-Type': contentType,
    'Content-Length': Buffer.byteLength(body),
    'X-Content-Type-Options': 'nosniff',
    ...headers,
  });
  response.end(response.req.method === 'HEAD' ? undefined : body);
}
