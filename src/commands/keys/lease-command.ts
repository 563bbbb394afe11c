/** The `lease` command: grants, revokes, keeps alive and lists leases. */

import { RpcError } from '../../base/errors.ts';
import { alignTextColumns } from '../../base/text/columns.ts';
import { formatDuration } from '../../base/text/duration.ts';
import { formatAge } from '../../base/text/measured-time.ts';
import { quoteConsoleShellWord } from '../../base/text/quote.ts';
import { didYouMean } from '../../base/text/suggest.ts';
import { formatTsvRow } from '../../base/text/tsv.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import { pause } from '../../base/wait.ts';
import type { KvClient, LeaseTimeToLive } from '../../client/kv-client.ts';
import { isDeadlineId } from '../../protocol/keys/deadline.ts';
import {
  type CommandArgs,
  type CommandContext,
  type CommandResult,
  type CommandResultTable,
  defineCommand,
} from '../command.ts';
import {
  CALL_FLAGS,
  callOptions,
  getRequiredArgument,
  limitFlag,
  rowLimit,
} from '../common-args.ts';
import { flag } from '../flag.ts';
import { Listing, type ListingLayout } from '../listing.ts';
import { findPrintedForm } from '../result-forms.ts';
import { describeKeys } from './key-preview.ts';
import { type ListedLease, readLeasePages, SHOWN_LEASES_WITH_KEYS } from './read-leases.ts';
import { parseLeaseId, parseTimeToLive, requireTransactionalStore } from './transactional-store.ts';

const LEASE_ACTIONS = ['grant', 'revoke', 'keep-alive', 'ttl', 'ls'] as const;
type LeaseAction = (typeof LEASE_ACTIONS)[number];
export const LEASE_ACTION_ALIASES: Readonly<Record<string, LeaseAction>> = {
  list: 'ls',
  timetolive: 'ttl',
  keepalive: 'keep-alive',
};
const RENEWAL_SHARE = 1 / 3;
const RETRY_MS = 500;
const DEFAULT_ROWS = 50;
const SHOWN_KEYS = 3;
const NOT_A_LEASE =
  'This id stands for the time to live of a key, which cannot be renewed or revoked. For that, create a lease with lease grant, and put the key with --lease.';

const EFFECTS = {
  ls: 'reads',
  ttl: 'reads',
  grant: 'changes',
  'keep-alive': 'changes',
  revoke: 'irreversible',
} as const;

const FLAGS = {
  keys: flag.switch('with ttl: also list the keys of the lease'),
  once: flag.switch('with keep-alive: renew the lease once and exit'),
  limit: limitFlag(DEFAULT_ROWS, 'with ls: '),
  ...CALL_FLAGS,
};
type Args = CommandArgs<typeof FLAGS>;

export const LEASE_COMMAND = defineCommand({
  name: 'lease',
  aliases: ['leases'],
  group: 'keys and values',
  summary: 'Grant, renew, revoke or list leases. The keys of a lease expire with it.',
  params: [
    {
      name: 'action',
      kind: 'choice',
      summary:
        'ls (default), grant TTL, revoke ID, keep-alive ID (until Ctrl-C), ttl ID (the time left)',
      required: false,
      choices: LEASE_ACTIONS,
    },
    {
      name: 'lease',
      kind: 'text',
      summary:
        'the id of the lease; for grant its time to live: 30s, 5m, 2d; a number alone is in seconds',
      required: false,
    },
  ],
  flags: FLAGS,
  examples: ['lease grant 60s', 'lease keep-alive 1287', 'lease ttl 1287 --keys', 'lease'],
  effect: (args) => EFFECTS[leaseActionOf(args)],
  isEndless: (args) => leaseActionOf(args) === 'keep-alive' && args.flags.once !== true,
  preview: async (context, args) => {
    if (leaseActionOf(args) !== 'revoke') return null;
    const id = parseLeaseId(getRequiredArgument(args, 'lease'), context.driver.dialect);
    if (isDeadlineId(id)) return null;
    const { keyCount, keys = [] } = await requireTransactionalStore(context).leaseTimeToLive(id, {
      ...callOptions(context, args),
      keys: true,
    });
    return `revokes lease ${id} and deletes ${describeKeys(keyCount, keys)}`;
  },
  run: async (context, args) => {
    const action = leaseActionOf(args);
    const operand = args.values.get('lease');
    if (action === 'ls') {
      if (operand !== undefined) {
        throw new UsageError('lease ls takes no id', { next: `write lease ttl ${operand}` });
      }
      return listLeases(context, args);
    }

    const store = requireTransactionalStore(context);
    if (operand === undefined) {
      const needed = action === 'grant' ? 'a time to live' : 'the id of a lease';
      throw new UsageError(`lease ${action} needs ${needed}`, {
        next: `write lease ${action} ${action === 'grant' ? '30s' : 'ID'}`,
      });
    }
    if (action === 'grant') return grantLease(store, parseTimeToLive(operand), context, args);

    const id = parseLeaseId(operand, context.driver.dialect);
    if (action === 'revoke') return revokeLease(store, id, context, args);

    return action === 'ttl'
      ? showLease(store, id, context, args)
      : keepLeaseAlive(store, id, context, args);
  },
});

function leaseActionOf(args: Args): LeaseAction {
  const typed = args.values.get('action') ?? 'ls';
  const own = Object.hasOwn(LEASE_ACTION_ALIASES, typed) ? LEASE_ACTION_ALIASES[typed] : typed;
  const action = LEASE_ACTIONS.find((known) => known === own);
  if (action === undefined) {
    throw new UsageError(`unknown action "${typed}" for lease`, {
      next: didYouMean(typed, LEASE_ACTIONS) ?? LEASE_ACTIONS.join(', '),
    });
  }
  return action;
}

async function grantLease(
  store: KvClient,
  ttlMs: number,
  context: CommandContext,
  args: Args,
): Promise<CommandResult> {
  const lease = await store.grantLease(ttlMs, callOptions(context, args));
  return {
    lines: [`lease ${lease.id}`],
    raw: `${lease.id}\n`,
    json: { lease: lease.id, ttlMs: lease.ttlMs },
    exit: 0,
    trailer: `expires in ${formatDuration(lease.ttlMs)}, unless it is kept alive: lease keep-alive ${lease.id}`,
  };
}

async function revokeLease(
  store: KvClient,
  id: number,
  context: CommandContext,
  args: Args,
): Promise<CommandResult> {
  const { deleted, revoked } = await store.revokeLease(id, callOptions(context, args));
  const json = { revoked, deleted };
  if (!revoked) {
    return {
      lines: ['(nil)', ...(isDeadlineId(id) && context.isInteractive ? [NOT_A_LEASE] : [])],
      raw: '',
      json,
      exit: 3,
      isAnswer: true,
      ...(isDeadlineId(id)
        ? { notice: NOT_A_LEASE }
        : { trailer: 'no such lease: it has expired, was revoked, or was never granted' }),
    };
  }

  return {
    lines: ['OK'],
    json,
    exit: 0,
    trailer: `${formatCountWithNoun(deleted, 'key')} deleted`,
  };
}

async function showLease(
  store: KvClient,
  id: number,
  context: CommandContext,
  args: Args,
): Promise<CommandResult> {
  const withKeys = args.flags.keys;
  const lease = await store.leaseTimeToLive(id, {
    ...callOptions(context, args),
    ...(withKeys ? { keys: true } : {}),
  });

  const keys = lease.keys ?? [];
  const hidden = withKeys ? lease.keyCount - keys.length : 0;
  // A deadline does not tell which time to live its keys began with.
  const whole = isDeadlineId(id) ? '' : ` of ${formatDuration(lease.ttlMs)}`;
  return {
    lines: [
      `${formatDuration(floorToSecond(lease.remainingMs))}${whole} left, ${formatCountWithNoun(lease.keyCount, 'key')}`,
      ...keys.map((key) => quoteConsoleShellWord(key)),
      ...(hidden > 0 ? [`and ${hidden} more`] : []),
    ],
    raw: withKeys
      ? keys.map((key) => `${formatTsvRow([key])}\n`).join('')
      : `${Math.floor(lease.remainingMs)}\n`,
    json: leaseToJson(lease),
    exit: hidden > 0 && context.isInteractive !== true ? 1 : 0,
    ...(hidden > 0 && {
      notice: `the first ${keys.length} of ${lease.keyCount} keys; the rest do not fit into one response, or this token may not read them`,
    }),
  };
}

async function listLeases(context: CommandContext, args: Args): Promise<CommandResult> {
  const max = rowLimit(context, args.flags.limit, DEFAULT_ROWS);
  // A screen shows that it has left out keys, and a row for a pipe has none.
  const withKeys = findPrintedForm(context, LEASE_LAYOUT) === 'json' ? max : SHOWN_LEASES_WITH_KEYS;
  const pages = readLeasePages(
    requireTransactionalStore(context),
    { limit: max, withKeys },
    callOptions(context, args),
  );
  let count = 0;
  async function* readRows(): AsyncGenerator<readonly ListedLease[]> {
    for await (const page of pages) {
      ({ count } = page);
      yield page.leases;
    }
  }

  const listing = new Listing(context, LEASE_LAYOUT);
  await listing.read(readRows());
  const hidden = count - listing.length;
  return {
    ...(await listing.finish({ count })),
    exit: 0,
    ...(hidden > 0 && { trailer: `${hidden} more: raise --limit` }),
  };
}

const LEASE_LAYOUT: ListingLayout<ListedLease> = {
  field: 'leases',
  json: ({ id, ...rest }) => ({ lease: id, ...rest }),
  raw: ({ id, keyCount, remainingMs, ttlMs }) => [id, remainingMs, ttlMs, keyCount].join('\t'),
  lines: (leases) => {
    const { columns, rows } = buildLeaseTable(leases);
    return rows.length === 0 ? ['(empty)'] : alignTextColumns([columns, ...rows], [0, 1, 2, 3]);
  },
  table: buildLeaseTable,
};

function buildLeaseTable(leases: readonly ListedLease[]): CommandResultTable {
  const rows = leases.map(({ id, keyCount, keys = [], remainingMs, ttlMs }) => [
    String(id),
    formatAge(remainingMs),
    formatDuration(ttlMs),
    String(keyCount),
    keys.slice(0, SHOWN_KEYS).map(quoteConsoleShellWord).join(' ') +
      (keyCount > Math.min(keys.length, SHOWN_KEYS) ? ' …' : ''),
  ]);
  return { columns: ['LEASE', 'LEFT', 'TTL', 'KEYS', ''], rows };
}

const leaseToJson = ({ id, remainingMs, ...rest }: LeaseTimeToLive): object => ({
  lease: id,
  remainingMs: Math.floor(remainingMs),
  ...rest,
});

/**
 * Rounds down, so that the shown time is never longer than the real one. Times below a second stay
 * exact.
 */
const floorToSecond = (ms: number): number =>
  ms < 1_000 ? Math.floor(ms) : Math.floor(ms / 1_000) * 1_000;

async function keepLeaseAlive(
  store: KvClient,
  id: number,
  context: CommandContext,
  args: Args,
): Promise<CommandResult> {
  const { emit, signal } = context;
  const options = callOptions(context, args);
  const json = (ttlMs: number): object => ({ lease: id, ttlMs });
  let endsAt = Number.POSITIVE_INFINITY;
  for (;;) {
    const sentAt = performance.now();
    let waitMs = RETRY_MS;
    try {
      const [ttlMs = null] = await store.keepLeasesAlive([id], options);
      if (ttlMs === null) {
        throw new RpcError('LEASE_NOT_FOUND', {
          detail: isDeadlineId(id)
            ? NOT_A_LEASE
            : `Lease ${id} has expired, was revoked, or was never granted`,
        });
      }
      const line = `lease ${id} has ${formatDuration(ttlMs)} again`;
      if (args.flags.once) return { lines: [line], raw: `${ttlMs}\n`, json: json(ttlMs), exit: 0 };
      await emit?.({ lines: [line], raw: `${id}\t${ttlMs}\n`, json: json(ttlMs) });
      endsAt = sentAt + ttlMs;
      waitMs = ttlMs * RENEWAL_SHARE;
    } catch (error) {
      if (signal.aborted) break;
      const mayRecover =
        error instanceof RpcError && error.kind !== 'LEASE_NOT_FOUND' && performance.now() < endsAt;
      if (!mayRecover || endsAt === Number.POSITIVE_INFINITY) throw error;
      await emit?.({
        lines: [`(${error.message} Trying again)`],
        raw: '',
        json: null,
        notice: error.message,
      });
    }
    await pause(waitMs, signal);
    if (signal.aborted) break;
  }

  return { lines: [], raw: '', json: null, exit: 0, trailer: `lease ${id} expires after its TTL` };
}
