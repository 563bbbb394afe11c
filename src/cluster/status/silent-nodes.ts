/**
 * Decides the state of a node that this program cannot ask, from what the other nodes report of it.
 */
import { errorMessageOf } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { withoutUrl } from '../../protocol/connection/connect-problem.ts';
import { isPeerHeard } from '../../protocol/status/status.ts';
import type { ObservedNode } from '../driver.ts';

/** Describes the error of a call to the node at `url` as a clause. */
export function describeSilence(url: string, error: unknown): string {
  const silence = error instanceof RpcError ? error.data.silence : undefined;
  return withoutUrl(url, silence ?? errorMessageOf(error));
}

/** `isLocal`: the node's `state` comes from its process, and stays. */
export function judgeSilentNode(
  { failureCause, id, silence, state }: ObservedNode,
  nodes: readonly ObservedNode[],
  isLocal: boolean,
): Partial<ObservedNode> {
  if (silence === undefined) return {};
  const links = nodes
    .filter((node) => node.state === 'up' && node.silence === undefined)
    .flatMap(({ status }) => status?.links.filter(({ peer }) => peer === id) ?? []);

  const isHeard = links.some(isPeerHeard);
  if (isLocal) {
    if (state !== 'up') return { silence: undefined, unknown: undefined };
    return { unknown: isHeard ? undefined : `its process runs, but ${silence}` };
  }

  // Such a node has said itself that it does not serve.
  if (failureCause === 'replaced') return { state: 'down', status: null, unknown: undefined };
  if (isHeard) return { state: 'up', status: null, unknown: undefined };

  // Only a refused connection proves that a node is down. A silent one may serve on the other side
  // of a partition.
  const isDown = [failureCause, ...links.map((link) => link.failureCause)].includes(
    'not-listening',
  );
  return { state: 'down', status: null, unknown: isDown ? undefined : silence };
}
