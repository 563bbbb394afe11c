/**
 * Ledgers and recordings store an active fault as its command. This is the inverse of
 * `formatFaultCommand`.
 */

import { asNodeId, type NodeId } from '../../base/brand.ts';
import { defined } from '../../base/defined.ts';
import { clamp } from '../../base/numbers.ts';
import { splitCommandLine } from '../../base/text/command-line-words.ts';
import { parseDurationRange } from '../../base/text/duration.ts';
import { WRITE_METHODS } from '../../protocol/fault/client-write.ts';
import { MESSAGE_KINDS } from '../../protocol/status/trace.ts';
import { type ClientFaultAction, parseClientEnd } from './client-faults.ts';
import type { ClusterFaultKind, LastingFaultAction, NodeFaultAction } from './cluster-faults.ts';
import type { ImpairLinkFaultAction } from './link-faults.ts';
import { parseNodeFaultFlags, withNodeFaultDefaults } from './node-fault-effect.ts';

/** Never throws. A kind or a flag that only another release knows has no effect. */
export function parseFault(
  kind: ClusterFaultKind,
  command: string,
  nodes: readonly NodeId[],
): LastingFaultAction {
  const words = command.split(/\s+/);
  const flags = flagsOf(words);
  switch (kind) {
    case 'kill':
    case 'pause':
    case 'isolate':
      return { type: kind, nodes, forMs: null };
    case 'power-loss':
      return { type: kind, nodes, seed: null, forMs: null };
    case 'partition': {
      const groups = words.slice(1).filter((word) => word !== '/');
      return {
        type: kind,
        groups: groups.map(parseNodes),
        forMs: null,
      };
    }
    case 'link':
      return parseLink(words, flags);
    case 'client-link':
    case 'lose-reply':
      return parseClientFault(kind, command, nodes);
    case 'disk':
    case 'clock': {
      const effect = orElse(
        () => parseNodeFaultFlags(kind, flags),
        withNodeFaultDefaults(kind, {}),
      );
      return { type: kind, nodes, effect, forMs: null } as NodeFaultAction;
    }
    default:
      kind satisfies never;
      return { type: 'isolate', nodes: [], forMs: null };
  }
}

const parseNodes = (text: string): readonly NodeId[] => text.split(',').map(asNodeId);

function parseLink(
  [verb, from = '', to = '']: readonly string[],
  flags: ReadonlyMap<string, string>,
): ImpairLinkFaultAction {
  const share = (flag: string): number => clamp(Number(flags.get(flag)) || 0, 0, 1);
  const only = MESSAGE_KINDS.find((kind) => kind === flags.get('only'));
  return {
    type: 'link',
    from: parseNodes(from),
    to: parseNodes(to),
    bothWays: flags.has('both'),
    drop: verb === 'cut' ? 1 : share('drop'),
    delayMs: orElse(() => parseDurationRange(flags.get('delay') ?? '0'), [0, 0]),
    duplicate: share('duplicate'),
    ...(only && { only }),
    forMs: null,
  };
}

function parseClientFault(
  type: ClientFaultAction['type'],
  command: string,
  nodes: readonly NodeId[],
): ClientFaultAction {
  // A client's name may be in quotes.
  const words = orElse(() => splitCommandLine(command).map(({ text }) => text), []);
  const [verb, from = '', to = ''] = words;

  // The prefix comes last, and may look like a flag.
  const flags = flagsOf(words.slice(0, words.at(-2) === '--prefix' ? -2 : undefined));
  const prefix = words.at(-2) === '--prefix' ? words.at(-1) : undefined;
  const [nth, seed] = ['nth', 'seed'].map((name) =>
    flags.has(name) ? Number(flags.get(name)) : undefined,
  );

  const sender = parseClientEnd(from);
  const scope = {
    client: (sender ?? parseClientEnd(to))?.client ?? null,
    nodes,
    forMs: null,
    ...defined({ seed }),
  };
  if (type === 'lose-reply') {
    return {
      type,
      ...scope,
      share: clamp(Number(flags.get('share') ?? 1) || 0, 0, 1),
      count: Number(flags.get('count')) || null,
      ...defined({
        prefix,
        nth,
        method: WRITE_METHODS.find((method) => method === flags.get('method')),
      }),
    };
  }

  const delayMs =
    verb === 'cut'
      ? null
      : orElse(() => parseDurationRange(flags.get('delay') ?? '0'), [0, 0] as const);

  return {
    type,
    ...scope,
    direction: sender === null ? 'replies' : 'requests',
    bothWays: flags.has('both'),
    delayMs,
  };
}

function flagsOf(words: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    words.flatMap((word, at) =>
      word.startsWith('--') ? [[word.slice(2), words[at + 1] ?? '']] : [],
    ),
  );
}

function orElse<T>(parse: () => T, fallback: T): T {
  try {
    return parse();
  } catch {
    return fallback;
  }
}
