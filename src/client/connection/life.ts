/**
 * Keeps a client with one life of its cluster, so that it does not take an empty store for its data
 * (store/node/guard/cluster-life.ts).
 */
import { parseNotificationParams } from '../../protocol/calls/check.ts';
import { LIFE_HEADER, NO_LIFE } from '../../protocol/connection/client-name.ts';
import type { NodeConnection, NodeDialer } from './connection.ts';

/**
 * Remembers the first life that a node reports, unless one is given, and names it to each node from
 * then on.
 */
export function withOneLife(dial: NodeDialer, given?: string): NodeDialer {
  let life = given;
  return async (request) => {
    let connection: NodeConnection | undefined;
    let mustRedial = false;
    const onNotification = (method: string, params: unknown): void => {
      if (method !== 'node.life') {
        request.onNotification(method, params);
        return;
      }
      const reported = parseNotificationParams(method, params).life;
      life ??= reported;
      // This node does not know which life the client expects, so it would serve it.
      mustRedial = reported !== life;
      if (mustRedial) connection?.close();
    };

    connection = await dial({
      ...request,
      headers: { ...request.headers, [LIFE_HEADER]: life ?? NO_LIFE },
      onNotification,
    });

    if (mustRedial) connection.close();
    return connection;
  };
}
