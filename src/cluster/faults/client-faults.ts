/**
 * Faults of the link between clients and nodes. They are kinds of their own, so that nothing takes
 * them for a cut between nodes.
 */

import type { NodeId } from '../../base/brand.ts';
import { defined } from '../../base/defined.ts';
import type { RandomSource } from '../../base/random.ts';
import { quoteWordIfNeeded } from '../../base/text/quote.ts';
import type { WriteMethod } from '../../protocol/fault/client-write.ts';
import type { ClientDirection } from '../../protocol/fault/plan.ts';
import { type FaultCommandDescriptor, pickTortureFaultTarget } from './descriptor.ts';

interface ClientFaultScope {
  /** Null: all clients. */
  readonly client: string | null;
  readonly nodes: readonly NodeId[];
  readonly forMs: number | null;
  /** Makes the fault's random draws repeatable. */
  readonly seed?: number;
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
  readonly prefix?: string;
  readonly method?: WriteMethod;
  /** The first of the matching writes that is hit, counted from 1. */
  readonly nth?: number;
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
    clientEffects: ({ bothWays, delayMs, direction: given, seed }) =>
      (bothWays ? (['requests', 'replies'] as const) : [given]).map((direction) =>
        delayMs === null
          ? { effect: 'cut', direction }
          : { effect: 'delay', direction, delayMs, ...defined({ seed }) },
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
    examples: [
      'lose-reply',
      'lose-reply client:billing --count 3',
      'lose-reply --prefix orders/ --method put --nth 2',
      'lose-reply clients n1 --share 20% --for 1m',
    ],
    needs: 'link-faults',
    affectedNodes: ({ nodes }) => nodes,
    formatCommand: ({ client, count, method, nodes, nth, prefix, seed, share }) =>
      [
        `lose-reply ${formatClientEnd(client)} ${nodes.join(',')}`,
        ...(share < 1 || count === null ? [`--share ${share}`] : []),
        ...(count === null ? [] : [`--count ${count}`]),
        ...Object.entries(defined({ nth, seed, method, prefix })).map(
          ([name, value]) => `--${name} ${quoteWordIfNeeded(String(value))}`,
        ),
      ].join(' '),
    clientEffects: ({ count, method, nth, prefix, seed, share }) => [
      { effect: 'lose-reply', share, count, ...defined({ prefix, method, nth, seed }) },
    ],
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
  return {
    type: 'client-link',
    client: null,
    nodes,
    direction,
    bothWays: false,
    delayMs: null,
    forMs: null,
  };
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

function formatClientLinkCommand({
  bothWays,
  client,
  delayMs,
  direction,
  nodes,
  seed,
}: ClientLinkFaultAction): string {
  const ends = [formatClientEnd(client), nodes.join(',')];
  const path = (direction === 'requests' ? ends : ends.toReversed()).join(' ');
  const both = bothWays ? ' --both' : '';
  if (delayMs === null) return `cut ${path}${both}`;
  const [least, most] = delayMs;
  const seeded = seed === undefined ? '' : ` --seed ${seed}`;
  return `link ${path} --delay ${least === most ? `${most}ms` : `${least}ms..${most}ms`}${both}${seeded}`;
}
