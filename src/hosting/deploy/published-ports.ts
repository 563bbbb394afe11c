/**
 * Reaches the nodes of a Compose folder from the machine that runs them, where their names do not
 * resolve.
 */
import type { NodeDialer } from '../../client/connection/connection.ts';
import { dialNode } from '../../client/connection/dial.ts';
import { causeOfConnectError } from '../../protocol/connection/connect-problem.ts';
import { OPERATOR_MOUNT } from './compose.ts';
import { readDeployment } from './deployment.ts';
import { readConnectionConfig } from './operator-folder.ts';

export async function usesPublishedPorts(dir: string): Promise<boolean> {
  return (
    dir !== OPERATOR_MOUNT && (await readDeployment(dir).catch(() => null))?.platform === 'compose'
  );
}

/** The dialer for the members of an operator's folder. */
export async function createFolderDialer(
  dir: string,
  dial: NodeDialer = dialNode,
): Promise<NodeDialer> {
  if (!(await usesPublishedPorts(dir))) return dial;
  const members = (await readConnectionConfig(dir)).members.map(({ url }) => new URL(url));
  return async (request) => {
    const url = new URL(request.url);
    // If several nodes use a port, the first one publishes it.
    if (members.find(({ port }) => port === url.port)?.host !== url.host) return dial(request);

    url.hostname = '127.0.0.1';
    try {
      return await dial({ ...request, url: url.href });
    } catch (published) {
      if (causeOfConnectError(published) !== 'not-listening') throw published;
      // The folder may be mounted in another container of the nodes' network.
      return dial(request).catch((error: unknown) => {
        throw causeOfConnectError(error) === 'no-such-host' ? published : error;
      });
    }
  };
}
