/**
 * The commands `lock` and `claim`: own a name among all programs that use the cluster, until Ctrl-C
 * or while a program runs.
 */

import { hostname } from 'node:os';
import { RpcError } from '../../base/errors.ts';
import { assertUnix } from '../../base/platform.ts';
import { formatLine } from '../../base/text/advised-line.ts';
import { formatStoredValue } from '../../base/text/stored-value.ts';
import { formatTsvRow } from '../../base/text/tsv.ts';
import { UsageError } from '../../base/usage-error.ts';
import { pause } from '../../base/wait.ts';
import { LeaseLostError } from '../../client/kept-leases.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { listClaims } from '../../client/lock/claim.ts';
import {
  ClaimTimeoutError,
  Locks,
  type OwnedName,
  UnansweredClaimError,
} from '../../client/lock/locks.ts';
import { type ElectionWinner, NameElection } from '../../client/lock/name-election.ts';
import { encodeWireValue } from '../../client/values.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import { clusterFlagsOf, formatCommand } from '../advised-command.ts';
import { alignNames } from '../align-names.ts';
import {
  type CommandArgs,
  type CommandContext,
  type CommandParamSpec,
  type CommandResult,
  type CommandResultTable,
  defineCommand,
} from '../command.ts';
import { getRequiredArgument } from '../common-args.ts';
import { commandResultFromError, failedResult, NO_QUORUM_ADVICE } from '../failure.ts';
import { flag } from '../flag.ts';
import { buildForms } from '../result-forms.ts';
import { readHeldLocksAndElections } from './read-locks.ts';
import { noteReadablePart } from './readable-part.ts';
import { reportOutages } from './report-outages.ts';
import { requireTransactionalStore, ttlFlag } from './transactional-store.ts';
import { keyValueToJson } from './value-json.ts';

/** Milliseconds that `lock` and `claim` wait for a name before they print its current owner. */
const SILENT_WAIT_MS = 500;

const PROGRAM: CommandParamSpec = {
  name: 'command',
  kind: 'text',
  summary: 'a program to run while it is held, after --; its exit code is passed on',
  required: false,
  rest: true,
};
const FLAGS = {
  ttl: ttlFlag('the TTL: how long it stays held after its holder dies').default('10s'),
  deadline: flag.duration(
    'wait this long for the holder or for a quorum (default: only for the holder, without a limit)',
  ),
  try: flag.switch(
    'do not wait; exit with 4 if it is already held, which lasts only until the program of its holder ends',
  ),
  leaveBackground: flag.switch(
    'release it when the program ends, and leave its background processes running',
  ),
};

export const LOCK_COMMAND = defineCommand({
  name: 'lock',
  group: 'keys and values',
  summary:
    'Hold a lock until Ctrl-C, or while a program runs. The program is stopped if the lock is lost.',
  params: [
    { name: 'name', kind: 'text', summary: 'the name of the lock', required: true },
    PROGRAM,
  ],
  flags: FLAGS,
  overrides: { try: ['deadline'] },
  examples: [
    'lock reports',
    'lock reports -- ./write-report.sh',
    'lock reports --deadline 10s -- make deploy',
    'lock backup --try -- ./backup.sh',
    'lock deploy --leave-background -- ./start-server.sh',
  ],
  waitsForNodes: true,
  effect: 'changes',
  isEndless: () => true,
  run: (context, args) =>
    ownName(context, args, getRequiredArgument(args, 'name'), `${hostname()} pid ${process.pid}`),
});

export const ELECTION_CLAIM_COMMAND = defineCommand({
  name: 'claim',
  group: 'keys and values',
  summary:
    'Lead a named election among programs until Ctrl-C, or while a program runs; the others can read VALUE.',
  params: [
    { name: 'name', kind: 'text', summary: 'the name of the election', required: true },
    {
      name: 'value',
      kind: 'value',
      summary: 'the value that other programs read, such as an address',
      required: false,
    },
    PROGRAM,
  ],
  flags: {
    ...FLAGS,
    owner: flag.switch('only show the value of the current leader; exit code 3 when there is none'),
    listen: flag.switch('only show the value of each leader, until Ctrl-C'),
  },
  overrides: { try: ['deadline'] },
  examples: [
    'claim scheduler http://10.0.0.7:8080',
    'claim scheduler http://10.0.0.7:8080 -- ./scheduler',
    'claim scheduler --owner',
    'claim scheduler --listen',
  ],
  waitsForNodes: true,
  effect: (args) => (args.values.has('value') ? 'changes' : 'reads'),
  isEndless: () => true,
  run: (context, args) => {
    const name = getRequiredArgument(args, 'name');
    const value = args.values.get('value');
    const isReading = args.flags.owner || args.flags.listen;
    if (isReading && value !== undefined) {
      throw new UsageError('--owner and --listen take no value or program', {
        next: `write ${formatCommand(context, 'claim', [name], { owner: true })}`,
      });
    }
    if (!isReading && value === undefined) {
      throw new UsageError('claim needs VALUE', {
        next: `write ${formatCommand(context, 'claim', [name, 'VALUE'])}; ${formatCommand(context, 'claim', [name], { owner: true })} shows the value of the current leader`,
      });
    }
    if (value !== undefined) return ownName(context, args, name, value);

    return args.flags.listen ? observeOwners(context, name) : showOwner(context, name);
  },
});

function programAtPromptError(context: CommandContext, { values }: CommandArgs): UsageError {
  const names = [...values.values()];
  const words = names.some((name) => name.startsWith('-')) ? ['--', ...names] : [...names, '--'];
  const line = formatLine(
    'argv',
    [values.has('value') ? 'claim' : 'lock', ...words],
    ['COMMAND'],
    clusterFlagsOf(context),
  );
  return new UsageError('only the command line can run a program', {
    next: `quit the shell, then run: ${line}`,
  });
}

function refuseEmptyNames(name: string, program: string | undefined): void {
  if (name !== '' && program !== '') return;
  throw new UsageError(`${name === '' ? 'NAME' : 'the name of the program'} is empty`, {
    next: 'check for an empty variable',
  });
}

async function ownName(
  context: CommandContext,
  args: CommandArgs<typeof FLAGS>,
  name: string,
  value: string,
): Promise<CommandResult> {
  const store = requireTransactionalStore(context);
  if (args.rest.length > 0 && context.runExternalProgram === undefined) {
    throw programAtPromptError(context, args);
  }
  refuseEmptyNames(name, args.rest[0]);

  // Without a list of processes, the program could outlive the lock.
  if (args.rest.length > 0) assertUnix('A lock or claim with a program');
  if (args.rest.length === 0 && args.flags.leaveBackground) {
    throw new UsageError('--leave-background needs a program to run', { next: 'add -- COMMAND' });
  }

  const locks = new Locks(store);
  const waiting = new AbortController();
  try {
    if (!args.flags.try) void reportOwner(context, store, name, waiting.signal);
    const deadlineMs = args.flags.try ? 0 : (args.flags.deadline ?? Number.POSITIVE_INFINITY);
    // Commands that cron starts during an outage must not pile up.
    const options = {
      ttlMs: args.flags.ttl,
      deadlineMs,
      signal: context.signal,
      needsQuorumAtStart: true,
    };
    const owned = await locks.acquire(name, value, options).catch((error: unknown) => {
      if (!(error instanceof RpcError) || args.rest.length === 0) throw error;
      throw new RpcError(error.kind, {
        ...error.data,
        detail: `${error.message.replace(/\.$/, '')}. The program did not run.`,
      });
    });
    waiting.abort();
    return await (args.rest.length > 0
      ? runWhileOwned(context, name, owned, args)
      : holdUntilStopped(context, name, owned));
  } catch (error) {
    if (context.signal.aborted) {
      return { lines: [`(stopped) ${name} was not acquired`], json: { owned: false }, exit: 1 };
    }
    if (error instanceof UnansweredClaimError) {
      return failedResult('FAILED', 'definite', error.message, NO_QUORUM_ADVICE, 4);
    }
    const owner =
      args.flags.try && error instanceof ClaimTimeoutError ? await findOwner(store, name) : null;
    if (owner !== null) {
      return {
        ...commandResultFromError(new Error(`'${name}' is held by ${owner}`), false),
        exit: 4,
      };
    }
    if (error instanceof ClaimTimeoutError || error instanceof LeaseLostError) {
      return { ...commandResultFromError(error, false), exit: 4 };
    }
    throw error;
  } finally {
    waiting.abort();
    locks.close();
  }
}

/** Null if the name is free again, or if the cluster does not answer at once. */
async function findOwner(store: KvClient, name: string): Promise<string | null> {
  const found = await listClaims(store, name, { deadlineMs: SILENT_WAIT_MS }).catch(() => null);
  const owner = found?.claims[0];
  return owner === undefined ? null : formatOwner(owner.value, 'another program');
}

/**
 * Prints which client owns the name of `lock` or `claim`, if the caller has to wait for it longer
 * than a moment.
 */
async function reportOwner(
  { emit }: CommandContext,
  store: KvClient,
  name: string,
  waiting: AbortSignal,
): Promise<void> {
  await pause(SILENT_WAIT_MS, waiting);
  if (waiting.aborted) return;
  try {
    const { claims } = await listClaims(store, name, { signal: waiting });
    const [owner] = claims;
    if (owner === undefined || claims.length < 2) return;
    const text = `waiting for ${name}: ${formatOwner(owner.value, 'another program')} has owned it since rev ${owner.createRevision}`;
    await emit?.({ lines: [text], raw: '', json: null, notice: text });
  } catch {
    // Errors while reading the name's owner are ignored: the pending claim reports them.
  }
}

async function holdUntilStopped(
  { emit, signal }: CommandContext,
  name: string,
  owned: OwnedName,
): Promise<CommandResult> {
  const { key, token } = owned;
  await emit?.({
    lines: [`${name} is yours, token ${token}. Ctrl-C releases it.`],
    raw: `${formatTsvRow([key, String(token)])}\n`,
    json: { name, key, token },
  });

  const stopped = AbortSignal.any([signal, owned.signal]);
  if (!stopped.aborted) {
    await new Promise((resolve) => stopped.addEventListener('abort', resolve, { once: true }));
  }

  if (!signal.aborted) throw owned.signal.reason;
  const isReleased = await owned.release().then(
    () => true,
    () => false,
  );

  const trailer = isReleased
    ? `${name} is free`
    : `${name} will be released when its TTL expires, because the cluster did not answer`;

  return { lines: [], raw: '', json: null, exit: 0, trailer };
}

async function runWhileOwned(
  { runExternalProgram }: CommandContext,
  name: string,
  owned: OwnedName,
  { rest: command, flags }: CommandArgs<typeof FLAGS>,
): Promise<CommandResult> {
  const env = {
    RAFTKV_LOCK_NAME: name,
    RAFTKV_LOCK_KEY: owned.key,
    RAFTKV_LOCK_TOKEN: String(owned.token),
  };

  try {
    const options = { env, signal: owned.signal, leavesBackground: flags.leaveBackground };
    const programExit = (await runExternalProgram?.(command, options)) ?? 0;
    const { reason } = owned.signal;
    if (reason instanceof LeaseLostError) {
      throw new LeaseLostError(`'${name}' was lost while the program ran: ${reason.message}`);
    }
    owned.signal.throwIfAborted();
    return { lines: [], raw: '', json: null, exit: 0, programExit };
  } finally {
    // If this fails, the lease expires later.
    await owned.release().catch(() => undefined);
  }
}

const ownerToJson = (name: string, owner: ElectionWinner | null): object => ({
  name,
  ...(owner === null
    ? { value: null, token: null }
    : { value: '', ...encodeWireValue(owner.value), token: owner.token }),
});

/** A claim may have no value, such as that of `etcdctl lock`. */
const formatOwner = (value: string, unnamed = '-'): string =>
  value === '' ? unnamed : formatStoredValue(value);

const rawOwner = (owner: ElectionWinner | null): string =>
  owner === null ? '\n' : `${formatTsvRow([String(owner.token), owner.value])}\n`;

function electionOf(store: KvClient, name: string): NameElection {
  return new NameElection(store, new Locks(store), name);
}

async function showOwner(context: CommandContext, name: string): Promise<CommandResult> {
  const owner = await electionOf(requireTransactionalStore(context), name).leader({
    signal: context.signal,
  });

  const json = ownerToJson(name, owner);
  if (owner === null) {
    return {
      lines: ['(nil)'],
      raw: '',
      json,
      exit: 3,
      isAnswer: true,
      trailer: `no program claims ${name}`,
    };
  }

  return {
    lines: [formatStoredValue(owner.value)],
    raw: owner.value,
    json,
    exit: 0,
    trailer: `token ${owner.token}`,
  };
}

async function observeOwners(context: CommandContext, name: string): Promise<CommandResult> {
  const { emit, signal } = context;
  try {
    for await (const owner of electionOf(requireTransactionalStore(context), name).observe({
      signal,
      ...reportOutages(context),
    })) {
      const line =
        owner === null ? '(nil)' : `${formatStoredValue(owner.value)}  token ${owner.token}`;
      await emit?.({ lines: [line], raw: rawOwner(owner), json: ownerToJson(name, owner) });
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }

  return { lines: [], raw: '', json: null, exit: 0 };
}

export const LOCKS_COMMAND = defineCommand({
  name: 'locks',
  group: 'keys and values',
  summary: 'List the locks and elections: which program owns each name, and how many wait for it.',
  params: [
    {
      name: 'name',
      kind: 'text',
      summary: 'list all claims on this name, in order of arrival',
      required: false,
    },
  ],
  examples: ['locks', 'locks reports'],
  effect: 'reads',
  run: async (context, args) => {
    const store = requireTransactionalStore(context);
    const { signal } = context;
    const name = args.values.get('name');
    if (name !== undefined) {
      return listClaimsOn(context, name, (await listClaims(store, name, { signal })).claims);
    }

    const names = await readHeldLocksAndElections(store, { signal });
    const listRows = (): CommandResultTable['rows'] =>
      names.map(({ claims, name: owned }) => {
        const [owner, ...waiting] = claims;
        return [
          owned,
          formatOwner(owner?.value ?? ''),
          String(owner?.createRevision ?? ''),
          String(waiting.length),
        ];
      });

    const columns = ['NAME', 'OWNER', 'TOKEN', 'WAITING'];
    const forms = await buildForms(context, {
      lines: async () => ({
        lines:
          names.length === 0 ? ['(empty)'] : await alignNames([columns, ...listRows()], [2, 3]),
      }),
      raw: () =>
        names
          .map(
            ({ claims, name: owned }) =>
              `${formatTsvRow([owned, claims[0]?.value ?? '', String(claims.length - 1)])}\n`,
          )
          .join(''),
      json: () => ({
        locks: names.map(({ claims, name: owned }) => ({
          name: owned,
          claims: claims.map(keyValueToJson),
        })),
      }),
      table: () => ({ columns, rows: listRows() }),
    });
    return noteReadablePart(context.driver, '', { ...forms, exit: 0 });
  },
});

async function listClaimsOn(
  context: CommandContext,
  name: string,
  claims: readonly KeyValue[],
): Promise<CommandResult> {
  const listRows = (): CommandResultTable['rows'] =>
    claims.map(({ createRevision, lease, value }, at) => [
      at === 0 ? 'owner' : `waiting, position ${at}`,
      formatOwner(value),
      String(createRevision),
      String(lease ?? ''),
    ]);

  const columns = ['CLAIM', 'BY', 'TOKEN', 'LEASE'];
  const isFree = claims.length === 0;
  const forms = await buildForms(context, {
    lines: async () => ({
      lines: isFree ? ['(nil)'] : await alignNames([columns, ...listRows()], [2, 3]),
    }),
    raw: () => claims.map(({ key, value }) => `${formatTsvRow([key, value])}\n`).join(''),
    json: () => ({ name, claims: claims.map(keyValueToJson) }),
    ...(!isFree && { table: () => ({ columns, rows: listRows() }) }),
  });
  return {
    ...forms,
    exit: isFree ? 3 : 0,
    isAnswer: true,
    ...(isFree && { trailer: `${name} is free` }),
  };
}
