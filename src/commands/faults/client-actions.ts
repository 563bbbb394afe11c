/** Turns the arguments of `cut`, `link` and `lose-reply` into faults of clients. */
import { defined } from '../../base/defined.ts';
import { UsageError } from '../../base/usage-error.ts';
import { MAX_FAULT_COMMAND_LENGTH } from '../../cluster/faults/active-fault.ts';
import {
  type ClientLinkFaultAction,
  type LoseReplyFaultAction,
  NO_CLIENT_FAULTS,
  parseClientEnd,
} from '../../cluster/faults/client-faults.ts';
import { formatFaultCommand } from '../../cluster/faults/cluster-faults.ts';
import type { ImpairLinkFaultAction } from '../../cluster/faults/link-faults.ts';
import type { WriteMethod } from '../../protocol/fault/client-write.ts';
import {
  MAX_CLIENT_NAME_LENGTH,
  MAX_FAULT_PREFIX_LENGTH,
} from '../../protocol/fault/plan-limits.ts';
import type { CommandContext } from '../command.ts';
import { faultScope } from '../common-args.ts';
import { parseNodeSet } from '../node-set.ts';

/** The longest delay that a node accepts in a rule. */
export const MAX_DELAY_MS = 60_000;

export const CLIENT_WORDS: ReadonlyMap<string, string> = new Map([
  ['clients', 'all applications'],
  ['client:', 'one application by its name: client:billing'],
]);

type LinkEffect = Omit<ImpairLinkFaultAction, 'type' | 'from' | 'to'>;

/** Returns null if both ends are nodes. */
export function parseClientLink(
  context: CommandContext,
  from: string,
  to: string,
  effect: LinkEffect,
): ClientLinkFaultAction | null {
  const { nodes } = context.driver.status();
  // A member may be called "clients".
  const isClient = (end: string): boolean =>
    parseClientEnd(end) !== null && !nodes.some(({ id }) => id === end);
  const isSender = isClient(from);
  const isReceiver = isClient(to);
  if (!isSender && !isReceiver) return null;
  if (isSender && isReceiver) {
    throw new UsageError('one end of a link must be a node', {
      next: 'write clients n1, or n1 clients',
    });
  }

  const scope = isSender ? parseScope(context, from, to) : parseScope(context, to, from);
  const { bothWays, delayMs, drop, duplicate, forMs, instead, only } = effect;
  if ((drop > 0 && drop < 1) || duplicate > 0 || only !== undefined) {
    throw new UsageError(
      "a client's connection delivers all its messages once and in order, or it breaks",
      {
        next: 'use cut, link --delay, or lose-reply --share 30%',
      },
    );
  }
  if (instead === true) {
    throw new UsageError('--instead works only between nodes', {
      next: 'heal the old fault first',
    });
  }
  if (drop === 0 && (delayMs[1] === 0 || delayMs[1] > MAX_DELAY_MS)) {
    throw new UsageError('the delay must be between 1ms and 60s', { next: 'add --delay 200ms' });
  }

  const direction = isSender ? 'requests' : 'replies';
  return {
    type: 'client-link',
    ...scope,
    direction,
    bothWays,
    delayMs: drop === 1 ? null : delayMs,
    forMs,
  };
}

interface LoseReplyFlags
  extends Readonly<Record<'count' | 'for' | 'share' | 'nth' | 'seed', number | null>> {
  readonly prefix: string | null;
  readonly method: WriteMethod | null;
}

/** Without a share or a count, only the next reply is lost. */
export function parseLoseReply(
  context: CommandContext,
  [clients = 'clients', nodes = 'all']: readonly (string | undefined)[],
  flags: LoseReplyFlags,
): LoseReplyFaultAction {
  if (flags.share === 0) {
    throw new UsageError('--share cannot be 0', { next: 'write a probability: 0.3 or 30%' });
  }

  const count = flags.count ?? (flags.share === null ? 1 : null);
  const { method, nth, prefix, seed, share } = flags;
  if (nth !== null && share !== null) {
    throw new UsageError('--nth and --share exclude each other', { next: 'leave one out' });
  }
  if (seed !== null && share === null) {
    throw new UsageError('--seed needs --share', { next: 'add --share 30%' });
  }

  const action: LoseReplyFaultAction = {
    type: 'lose-reply',
    ...parseScope(context, clients, nodes),
    share: share ?? 1,
    count,
    forMs: flags.for,
    ...defined({
      prefix: prefix || undefined,
      method: method ?? undefined,
      nth: nth ?? undefined,
      seed: seed ?? undefined,
    }),
  };
  if (
    (prefix?.length ?? 0) > MAX_FAULT_PREFIX_LENGTH ||
    formatFaultCommand(action).length > MAX_FAULT_COMMAND_LENGTH
  ) {
    throw new UsageError('the prefix is too long', {
      next: `use at most ${MAX_FAULT_PREFIX_LENGTH} plain characters of it`,
    });
  }

  return action;
}

function parseScope(
  context: CommandContext,
  clients: string,
  nodes: string,
): Pick<LoseReplyFaultAction, 'client' | 'nodes'> {
  if (!context.driver.actionGroups?.includes('client-faults')) {
    throw new UsageError(NO_CLIENT_FAULTS, { next: 'try it on a cluster of raftkv-tui start' });
  }
  const end = parseClientEnd(clients);
  if (end === null || end.client === '' || (end.client?.length ?? 0) > MAX_CLIENT_NAME_LENGTH) {
    throw new UsageError(`"${clients}" names no client`, {
      next: 'write clients, or client:NAME with a name that the command clients lists',
    });
  }
  return { ...end, nodes: parseNodeSet(nodes, faultScope(context)) };
}
