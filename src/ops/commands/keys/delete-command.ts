/** The `del` command: deletes one key, optionally with a condition, or a range of keys. */

import { assert } from '../../../base/assert.ts';
import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import { formatElapsedTime } from '../../../base/text/duration.ts';
import { quoteConsoleShellWord } from '../../../base/text/quote.ts';
import { formatWithCommas } from '../../../base/text/wording.ts';
import { UsageError } from '../../../base/usage-error.ts';
import type { CallOptions, KvClient } from '../../../client/kv-client.ts';
import { readRangePages, toKeyBounds } from '../../../client/range-pages.ts';
import type { KeyRange } from '../../../client/transaction.ts';
import { smallestKeyAfter } from '../../../store/kv/key-order.ts';
import {
  type CommandArgs,
  type CommandContext,
  type CommandResult,
  defineCommand,
  type WrittenKeys,
  writtenKey,
} from '../command.ts';
import { CALL_FLAGS, callOptions } from '../common-args.ts';
import { flag } from '../flag.ts';
import { prefixFromGlobPattern } from './key-pattern.ts';
import { previewKeyChange, previewRangeDelete } from './key-preview.ts';
import { requireTransactionalStore } from './transactional-store.ts';

/** Half of the limit per revision, since other clients may add keys between the count and the deletion. */
const BATCH_KEYS = LIMITS.changesPerRevision / 2;

const FLAGS = {
  ifRevision: flag.integer('only if the key was last changed at this revision, as get shows it'),
  prefix: flag.key('all keys that begin with this'),
  from: flag.key('all keys starting at this one'),
  to: flag.key('all keys before this one'),
  all: flag.switch('all keys of the store'),
  inBatches: flag.switch(`several revisions, for more than ${formatWithCommas(LIMITS.changesPerRevision)} keys`),
  ...CALL_FLAGS,
};
type Args = CommandArgs<typeof FLAGS>;

export const DELETE_COMMAND = defineCommand({
  name: 'del',
  aliases: ['delete'],
  group: 'keys and values',
  summary: 'Delete a key, or all keys of a range in one revision; exit code 3 when nothing matched.',
  params: [{ name: 'key', kind: 'key', summary: 'the key', required: true, replacedBy: ['prefix', 'from', 'to', 'all'] }],
  flags: FLAGS,
  examples: ['del user:42', 'del user:42 --if-revision 1287', 'del --prefix session:', 'del --from log:2024 --to log:2025'],
  effect: ({ values }) => (values.has('key') ? 'changes' : 'irreversible'),
  preview: (context, args) => {
    const range = rangeFromFlags(args);
    if (range === null) return previewKeyChange(context, args);
    requireTransactionalStore(context);
    return previewRangeDelete(context, range, callOptions(context, args));
  },
  run: async (context, args) => {
    const key = args.values.get('key');
    const range = rangeFromFlags(args);
    if (key !== undefined && range !== null)
      throw new UsageError('del takes either a key or a range', {
        next: 'write del KEY, del --prefix P, or del --from A --to B',
      });
    if (range !== null) return deleteRange(context, args, range);
    assert(key !== undefined, 'the parser wants a key where no flag replaces it');
    if (args.flags.inBatches) throw new UsageError('--in-batches is for a range', { next: `write del ${key} alone` });
    const revision = args.flags.ifRevision;
    return revision === null ? deleteKey(context, args, key) : deleteUnchangedKey(context, args, key, revision);
  },
});

/** Null if no flag names a range. Throws a UsageError for a range that is probably a mistake. */
function rangeFromFlags(args: Args): KeyRange | null {
  const { prefix, from: start, to: end } = args.flags;
  const bounds = { ...(prefix == null ? {} : { prefix }), ...(start == null ? {} : { start }), ...(end == null ? {} : { end }) };
  const isAll = args.flags.all;
  if (!isAll && Object.keys(bounds).length === 0) return null;
  if (args.flags.ifRevision !== null)
    throw new UsageError('--if-revision is for one key', { next: 'write del KEY --if-revision N' });
  if (isAll && Object.keys(bounds).length > 0)
    throw new UsageError('--all cannot be combined with a range', { next: 'leave --all out to delete these keys only' });
  // `del` refuses a range whose bounds are all empty texts: a script with an empty variable would delete everything.
  if (!isAll && Object.values(bounds).every((bound) => bound === ''))
    throw new UsageError('an empty bound would match all keys', { next: 'write del --all to delete them' });
  return isAll ? { prefix: '' } : bounds;
}

async function deleteKey(context: CommandContext, args: Args, key: string): Promise<CommandResult> {
  const started = performance.now();
  const { deleted, revision } = await context.driver.kv.delete(key, callOptions(context, args));
  const prefix = deleted ? null : prefixFromGlobPattern(key);
  return {
    ...(prefix !== null && {
      notice: `del takes no pattern; to delete these keys, write: del --prefix ${quoteConsoleShellWord(prefix)}`,
    }),
    lines: [`(integer) ${deleted ? 1 : 0}`],
    raw: deleted ? '1\n' : '0\n',
    json: { deleted, revision },
    ...(deleted && { written: writtenKey(key, revision, false) }),
    exit: deleted ? 0 : 3,
    trailer: `${deleted ? '' : 'no such key  '}rev ${revision}  ${elapsedSince(started)}`,
  };
}

async function deleteUnchangedKey(context: CommandContext, args: Args, key: string, modRevision: number): Promise<CommandResult> {
  const started = performance.now();
  const request = { compare: [{ key, exists: true, modRevision }], success: [{ delete: key }], failure: [{ get: key }] };
  const answer = await requireTransactionalStore(context).transaction(request, callOptions(context, args));
  const changedAt = answer.succeeded ? null : (answer.results[0]?.kv?.modRevision ?? 0);
  const json = {
    deleted: answer.succeeded,
    revision: answer.revision,
    ...(changedAt === null ? {} : { modRevision: changedAt }),
  };
  const trailer = `rev ${answer.revision}  ${elapsedSince(started)}`;
  if (changedAt === null)
    return { lines: ['(integer) 1'], raw: '1\n', json, exit: 0, trailer, written: writtenKey(key, answer.revision, false) };
  const why = changedAt === 0 ? 'there is no such key' : `the key was changed at rev ${changedAt}`;
  return { lines: [`(unchanged) ${why}`], raw: '0\n', json, exit: 3, trailer, notice: why };
}

type DeletePart = (part: KeyRange) => ReturnType<KvClient['deleteRange']>;

async function deleteRange(context: CommandContext, args: Args, range: KeyRange): Promise<CommandResult> {
  const started = performance.now();
  const store = requireTransactionalStore(context);
  const options = callOptions(context, args);
  const written: WrittenKeys[] = [];
  const deletePart: DeletePart = async (part) => {
    const result = await store.deleteRange(part, options);
    if (result.deleted > 0) written.push({ revision: result.revision, keys: [], deletedRanges: [part] });
    return result;
  };
  const { deleted, revision } = await (args.flags.inBatches
    ? deleteInBatches(store, range, options, deletePart)
    : deletePart(range).catch(explainTooManyKeys));
  return {
    written,
    lines: [`(integer) ${deleted}`],
    raw: `${deleted}\n`,
    json: { deleted, revision },
    exit: deleted > 0 ? 0 : 3,
    trailer: `rev ${revision}  ${elapsedSince(started)}`,
  };
}

function explainTooManyKeys(error: unknown): never {
  if (!(error instanceof RpcError) || error.kind !== 'TOO_LARGE') throw error;
  throw new UsageError(
    `the range has more than ${formatWithCommas(LIMITS.changesPerRevision)} keys, which is the limit for one revision`,
    {
      next: 'add --in-batches; other clients may then see the range partly deleted',
    },
  );
}

async function deleteInBatches(
  store: KvClient,
  range: KeyRange,
  options: CallOptions,
  deletePart: DeletePart,
): Promise<{ readonly deleted: number; readonly revision: number }> {
  const { end, ...bounds } = toKeyBounds(range);
  let { start } = bounds;
  let deleted = 0;
  for (;;) {
    let last: string | null = null;
    let revision = 0;
    for await (const page of readRangePages(store, { start, end, keysOnly: true, limit: BATCH_KEYS }, options)) {
      last = page.kvs.at(-1)?.key ?? last;
      revision = page.revision;
    }
    if (last === null) return { deleted, revision };
    const next = smallestKeyAfter(last);
    deleted += (await deletePart({ start, end: next })).deleted;
    start = next;
  }
}

function elapsedSince(started: number): string {
  return formatElapsedTime(performance.now() - started);
}
