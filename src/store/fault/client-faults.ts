/** Faults of the link between clients and nodes. They are kinds of their own, so that nothing takes them for a cut between nodes. */

import type { NodeId } from '../../base/brand.ts';
import type { RandomSource } from '../../base/random.ts';
import { quoteWordIfNeeded } from '../../base/text/quote.ts';
import { type FaultCommandDescriptor, pickTortureFaultTarget } from './descriptor.ts';
import type { ClientDirection } from './plan.ts';

interface ClientFaultScope {
  /** Null: all clients. */
  readonly client: string | null;
  readonly nodes: readonly NodeId[];
  readonly forMs: number | null;
}

/** `cut` or `link` with clients at one end. */
export interface ClientLinkFaultAction extends ClientFaultScope {
  readonly type: 'client-link';
  readonly direction: ClientDirection;
  readonly bothWays: boolean;
  /** Null cuts the link. */
  readonly delayMs: readonly [number, number] | null;
}

export interface LoseReplyFaultAction extends ClientFaultScope {
  readonly type: 'lose-reply';
  readonly share: number;
  /** Null: no limit. */
  readonly count: number | null;
}

export type ClientFaultAction = ClientLinkFaultAction | LoseReplyFaultAction;

export const NO_CLIENT_FAULTS =
  "Faults of clients are applied by this store's own node processes, so they work neither on etcd nor on a virtual cluster.";

export const CLIENT_FAULTS = {
  'client-link': {
    summary: 'Cut or delay the messages between clients and nodes.',
    examples: ['cut clients n1', 'cut all client:billing', 'link clients all --delay 200ms'],
    needs: 'link-faults',
    affectedNodes: ({ nodes }) => nodes,
    formatCommand: formatClientLinkCommand,
    clientEffects: ({ bothWays, delayMs, direction: given }) =>
      (bothWays ? (['requests', 'replies'] as const) : [given]).map((direction) =>
        delayMs === null ? { effect: 'cut', direction } : { effect: 'delay', direction, delayMs },
      ),
    torture: {
      'cut-clients': (targets) => ({
        ...linkOfAllClients([pickTortureFaultTarget(targets)], targets.random),
        bothWays: targets.random.next() < 0.5,
      }),
      'slow-clients': ({ all, random }) => ({
        ...linkOfAllClients(all, random),
        delayMs: [random.integer(5, 100), random.integer(100, 800)] as const,
      }),
    },
  } satisfies FaultCommandDescriptor<ClientLinkFaultAction>,
  'lose-reply': {
    summary: "Commit a client's next write, and lose the reply.",
    examples: ['lose-reply', 'lose-reply client:billing --count 3', 'lose-reply clients n1 --share 20% --for 1m'],
    needs: 'link-faults',
    affectedNodes: ({ nodes }) => nodes,
    formatCommand: ({ client, count, nodes, share }) =>
      [
        `lose-reply ${formatClientEnd(client)} ${nodes.join(',')}`,
        ...(share < 1 || count === null ? [`--share ${share}`] : []),
        ...(count === null ? [] : [`--count ${count}`]),
      ].join(' '),
    clientEffects: ({ count, share }) => [{ effect: 'lose-reply', share, count }],
    torture: {
      'lose-reply': ({ all, random }) => ({
        type: 'lose-reply',
        client: null,
        nodes: all,
        share: random.integer(2, 30) / 100,
        count: null,
        forMs: null,
      }),
    },
  } satisfies FaultCommandDescriptor<LoseReplyFaultAction>,
};

function linkOfAllClients(nodes: readonly NodeId[], random: RandomSource): ClientLinkFaultAction {
  const direction = random.next() < 0.5 ? 'requests' : 'replies';
  return { type: 'client-link', client: null, nodes, direction, bothWays: false, delayMs: null, forMs: null };
}

export function isClientFaultAction<Action extends { readonly type: string }>(
  action: Action,
): action is Action & ClientFaultAction {
  return Object.hasOwn(CLIENT_FAULTS, action.type);
}

export const formatClientEnd = (client: string | null): string =>
  client === null ? 'clients' : quoteWordIfNeeded(`client:${client}`);

/** Parses `clients` or `client:NAME`. Returns null for any other word. */
export function parseClientEnd(word: string): Pick<ClientFaultScope, 'client'> | null {
  if (word === 'clients') return { client: null };
  return word.startsWith('client:') ? { client: word.slice('client:'.length) } : null;
}

function formatClientLinkCommand({ bothWays, client, delayMs, direction, nodes }: ClientLinkFaultAction): string {
  const ends = [formatClientEnd(client), nodes.join(',')];
  const path = (direction === 'requests' ? ends : ends.toReversed()).join(' ');
  const both = bothWays ? ' --both' : '';
  if (delayMs === null) return `cut ${path}${both}`;
  const [least, most] = delayMs;
  return `link ${path} --delay ${least === most ? `${most}ms` : `${least}ms..${most}ms`}${both}`;
}
