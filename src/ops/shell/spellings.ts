/** Translates commands of redis-cli and etcdctl to those of this program's shell, or explains that there is no equivalent. */

import type { CommandLineWord } from '../../base/text/command-line-words.ts';
import { UsageError } from '../../base/usage-error.ts';
import { smallestKeyAfter } from '../../store/kv/key-order.ts';
import type { CommandResult, CommandSpec } from '../commands/command.ts';
import { isKeyGlobPattern, prefixFromGlobPattern } from '../commands/keys/key-pattern.ts';
import { ETCDCTL_LEASE_ACTION_ALIASES } from '../commands/keys/lease-command.ts';
import { findCommand } from '../commands/registry.ts';

/**
 * Translates a command of redis-cli or etcdctl into a line of this shell. `rest` are the words after the command; null if the
 * other tool would reject them.
 */
type Translation = (rest: readonly CommandLineWord[], first: CommandLineWord) => readonly CommandLineWord[] | null;

const TRANSLATIONS: Readonly<Record<string, Translation>> = {
  setnx: (rest, first) => [like(first, 'cas'), ...rest, like(first, '--absent')],
  dbsize: (rest, first) => (rest.length > 0 ? null : [like(first, 'range'), like(first, '--count')]),
  info: (rest, first) => (rest.length > 0 ? null : [like(first, 'status')]),
  unlink: (rest, first) => [like(first, 'del'), ...rest],
  exists: ([key, ...rest], first) => (key === undefined || rest.length > 0 ? null : countOf(key, first)),
  del: delOf,
  member: (rest, first) => (isOne(rest, 'list') ? [like(first, 'nodes')] : null),
  endpoint: endpointOf,
  'move-leader': (rest, first) => [like(first, 'transfer'), ...rest],
  get: rangeOfGet,
  keys: ([pattern, ...rest], first) => (pattern === undefined ? null : [first, ...plainPrefix(pattern), ...rest]),
  scan: scanOf,
  set: putOfSet,
  setex: (rest, first) => putOfSetex(rest, first, 's'),
  psetex: (rest, first) => putOfSetex(rest, first, 'ms'),
  // Without statements on the line, the command `txn` reads them from standard input, like etcdctl's `txn -i`.
  txn: (rest, first) => (isOne(rest, '-i') || isOne(rest, '--interactive') ? [first] : null),
  lease: leaseOf,
  elect: claimOfElect,
};

const NO_SUCH: readonly (readonly [RegExp, string])[] = [
  [/^(p?expire(at)?|persist)$/, 'put KEY VALUE --ttl 30s sets the value and its time to live; without --ttl the key stays'],
  [/^exists$/, 'exists takes one key'],
  [/^(dbsize|info)$/, 'dbsize and info take no arguments'],
  [/^p?ttl$/, 'get KEY shows the lease of the key, and lease ttl ID the time left'],
  [
    /^(incr|decr|incrby|decrby|append|getset)$/,
    'get the value, then cas KEY OLD NEW: it changes nothing if another client was faster',
  ],
  [/^(multi|exec|discard|eval)$/, "txn carries out several operations as one step: txn 'put a 1' 'put b 2'"],
  [/^flush(all|db)$/, 'del --all deletes all keys'],
  [/^(monitor|p?subscribe)$/, 'watch --prefix "" shows every change'],
  [/^endpoint$/, 'endpoint status, endpoint health and status tell of every node'],
  [/^(defrag|bgsave|save)$/, 'nodes take snapshots by themselves; raftkv-tui backup FILE saves all keys'],
];

/**
 * Translates words in the syntax of redis-cli or etcdctl to that of this shell. Other words are returned unchanged.
 * Throws a UsageError for a command that has no equivalent.
 */
export function translateRedisEtcdSyntax(
  words: readonly CommandLineWord[],
  among: readonly CommandSpec[],
): readonly CommandLineWord[] {
  const [first, ...rest] = words;
  if (first === undefined || first.quoted) return words;
  const name = first.text.toLowerCase();
  const own = findCommand(name, among);
  const said = Object.hasOwn(TRANSLATIONS, name) ? TRANSLATIONS[name]?.(rest, first) : undefined;
  if (said !== undefined && said !== null) return said;
  const next = own === null ? NO_SUCH.find(([pattern]) => pattern.test(name))?.[1] : undefined;
  if (next === undefined) return words;
  const what = Object.hasOwn(TRANSLATIONS, name) ? `such form of "${first.text}"` : `command "${first.text}"`;
  throw new UsageError(`there is no ${what}`, { column: first.start, next });
}

/** Commands of redis-cli and etcdctl that this shell accepts. They are suggested when a command is mistyped. */
export const REDIS_ETCD_COMMAND_NAMES: readonly string[] = Object.keys(TRANSLATIONS);

/** For some commands of redis-cli and etcdctl: a command of this shell with the same parameters, for completion and hints. */
const SHAPED_LIKE: Readonly<Record<string, string>> = { setnx: 'put', exists: 'get', unlink: 'del', 'move-leader': 'transfer' };

/**
 * Finds a command by its name. For a name from redis-cli or etcdctl, returns a command with the same parameters; null
 * if the name is unknown.
 */
export function findCommandOrRedisEtcdctlEquivalent(name: string, among: readonly CommandSpec[]): CommandSpec | null {
  const like = name.toLowerCase();
  return findCommand(name, among) ?? (Object.hasOwn(SHAPED_LIKE, like) ? findCommand(SHAPED_LIKE[like] ?? '', among) : null);
}

/**
 * Creates a word for a translated command line: another text at the same position in the line. It counts as unquoted, even if the
 * original word was quoted.
 */
function like({ start, end }: CommandLineWord, text: string): CommandLineWord {
  return { text, start, end, quoted: false };
}

function isOne(rest: readonly CommandLineWord[], word: string): boolean {
  return rest.length === 1 && rest[0]?.text === word;
}

/** Translates redis' `exists KEY`: counts the keys in a range that contains only this key. The result is 1 or 0, as in redis. */
function countOf(key: CommandLineWord, first: CommandLineWord): readonly CommandLineWord[] {
  return [like(first, 'range'), key, { ...key, text: smallestKeyAfter(key.text), quoted: true }, like(first, '--count')];
}

/**
 * Translates etcdctl's `endpoint status` and `endpoint health` to `status`. The flag `--cluster` is dropped, since
 * `status` always covers all nodes.
 */
function endpointOf(rest: readonly CommandLineWord[], first: CommandLineWord): readonly CommandLineWord[] | null {
  const asked = rest.filter(({ text }) => text !== '--cluster');
  return isOne(asked, 'status') || isOne(asked, 'health') ? [like(first, 'status')] : null;
}

const DELETE_FLAGS_WITH_VALUE: readonly string[] = ['--deadline', '--if-revision', '--prefix', '--from', '--to'];
const isFlag = (word: CommandLineWord | undefined): boolean => word?.quoted === false && /^--./.test(word.text);

/**
 * Translates `del` of etcdctl, where `--prefix` and `--from-key` have no value, and a second key is the end of a range.
 * In redis, a second key is another key to delete.
 */
function delOf(rest: readonly CommandLineWord[], first: CommandLineWord): readonly CommandLineWord[] | null {
  const isSwitch = ({ text, quoted }: CommandLineWord, i: number): boolean =>
    !quoted && (text === '--from-key' || (text === '--prefix' && (rest[i + 1] === undefined || isFlag(rest[i + 1]))));
  const isValue = (i: number): boolean => {
    const before = rest[i - 1];
    return before !== undefined && !before.quoted && DELETE_FLAGS_WITH_VALUE.includes(before.text) && !isSwitch(before, i - 1);
  };
  const keys = rest.filter((word, i) => !isFlag(word) && !isValue(i));
  const [a, b] = keys;
  const etcdSwitch = rest.find(isSwitch);
  if (a !== undefined && b === undefined && etcdSwitch !== undefined) {
    const others = rest.filter((word) => word !== a && word !== etcdSwitch);
    return [first, like(etcdSwitch, etcdSwitch.text === '--prefix' ? '--prefix' : '--from'), a, ...others];
  }
  if (a === undefined || b === undefined) return null;
  const means = 'redis-cli deletes each of these keys, etcdctl all from the first up to the second';
  throw new UsageError(`${first.text} takes one key: ${means}`, {
    column: b.start,
    next: 'write one del for each key, or del --from A --to B',
  });
}

/** Translates redis' `set k v ex 60` and `set k v nx`. Returns null for other options, which the command `put` then refuses. */
function putOfSet(
  [key, value, ...options]: readonly CommandLineWord[],
  first: CommandLineWord,
): readonly CommandLineWord[] | null {
  const [option] = options;
  if (key === undefined || value === undefined || option === undefined || options.some(({ quoted }) => quoted)) return null;
  const parsed = /^(nx ?)?(?:(ex|px) (\d+) ?)?(nx)?$/i.exec(options.map(({ text }) => text).join(' '));
  if (parsed === null) return null;
  const [, before, unit, time, after] = parsed;
  const isNew = before !== undefined || after !== undefined;
  if (unit === undefined) return [like(first, 'cas'), key, value, like(first, '--absent')];
  if (!isNew) {
    const ttl = `${time}${unit.toLowerCase() === 'ex' ? 's' : 'ms'}`;
    return [like(first, 'put'), key, value, like(option, '--ttl'), like(option, ttl)];
  }
  throw new UsageError('a key that must not exist cannot get a time to live in one command', {
    column: option.start,
    next: 'lock NAME holds a lock that ends with its holder',
  });
}

function putOfSetex(
  [key, time, value, ...more]: readonly CommandLineWord[],
  first: CommandLineWord,
  unit: 's' | 'ms',
): readonly CommandLineWord[] {
  if (key === undefined || time === undefined || value === undefined || more.length > 0)
    throw new UsageError(`${first.text} takes a key, a time and a value`, {
      column: first.start,
      next: 'write put KEY VALUE --ttl 30s',
    });
  return [like(first, 'put'), key, value, like(time, '--ttl'), like(time, `${time.text}${unit}`)];
}

/** Translates etcdctl's lease commands, such as `lease timetolive 17` and `lease list`. */
function leaseOf([action, ...rest]: readonly CommandLineWord[], first: CommandLineWord): readonly CommandLineWord[] | null {
  const name = action?.text ?? '';
  if (action === undefined || !Object.hasOwn(ETCDCTL_LEASE_ACTION_ALIASES, name)) return null;
  return [first, like(action, ETCDCTL_LEASE_ACTION_ALIASES[name] ?? name), ...rest];
}

/** Translates etcdctl's `elect NAME VALUE`, an election among programs; here `elect NODE` starts a Raft election. */
function claimOfElect(rest: readonly CommandLineWord[], first: CommandLineWord): readonly CommandLineWord[] | null {
  const listens = rest.filter(({ text, quoted }) => !quoted && (text === '-l' || text === '--listen'));
  const [name, value, ...more] = rest.filter((word) => !listens.includes(word));
  if (name === undefined || more.length > 0 || /^n\d+$/.test(name.text)) return null;
  if (listens.length > 0 && value === undefined) return [like(first, 'claim'), name, like(first, '--listen')];
  return listens.length === 0 && value !== undefined ? [like(first, 'claim'), name, value] : null;
}

const RANGE_FLAGS: Readonly<Record<string, string>> = { '--count-only': '--count', '--print-value-only': '--values-only' };
const WITH_VALUE: readonly string[] = ['--limit', '--rev', '--consistency', '--read-from', '--deadline'];
const BARE: readonly string[] = [
  '--prefix',
  '--from-key',
  '--count-only',
  '--count',
  '--keys-only',
  '--values-only',
  '--print-value-only',
  '--reverse',
];
const isOfRange = (text: string): boolean => [...BARE, ...WITH_VALUE].includes(text.replace(/=.*/, ''));

/** Translates etcdctl's `get P --prefix`, `get A B` and `get A --from-key` to the command `range`. */
function rangeOfGet(rest: readonly CommandLineWord[], first: CommandLineWord): readonly CommandLineWord[] | null {
  const keys: CommandLineWord[] = [];
  const flags: CommandLineWord[] = [];
  rest.forEach((word, i) => {
    const before = rest[i - 1];
    const isFlag = !word.quoted && word.text.startsWith('--');
    const isValue = before !== undefined && !before.quoted && WITH_VALUE.includes(before.text);
    (isFlag || isValue ? flags : keys).push(word);
  });
  // If `range` does not have one of the flags of a typed `get`, the line is left unchanged, so that the error message names
  // `get`.
  if (flags.some(({ text, quoted }) => !quoted && /^--./.test(text) && !isOfRange(text))) return null;
  const [key, end, ...more] = keys;
  const has = (flag: string): boolean => flags.some(({ text, quoted }) => !quoted && text === flag);
  const inOurs = (word: CommandLineWord): CommandLineWord => ({ ...word, text: RANGE_FLAGS[word.text] ?? word.text });
  if (key === undefined && flags.some(({ text }) => text.startsWith('--prefix=')))
    return [like(first, 'range'), ...flags.map(inOurs)];
  const isRange = end !== undefined || has('--prefix') || has('--from-key');
  if (key === undefined || more.length > 0) return null;
  // This shell's `get` shows only the value, so `--print-value-only` is dropped.
  if (!isRange) return has('--print-value-only') ? [first, ...rest.filter(({ text }) => text !== '--print-value-only')] : null;
  const others = flags.filter(({ text }) => text !== '--prefix' && text !== '--from-key').map(inOurs);
  const ends = end === undefined ? [] : [end];
  const which = has('--prefix') ? [like(first, '--prefix'), key] : [key, ...ends];
  return [like(first, 'range'), ...which, ...others];
}

/**
 * Translates the key pattern `user:*` to the prefix `user:`. A quoted pattern is left unchanged: it may be a key that contains a
 * star, which the command finds out.
 */
function plainPrefix(pattern: CommandLineWord): readonly CommandLineWord[] {
  if (pattern.quoted || !isKeyGlobPattern(pattern.text)) return [pattern];
  const prefix = prefixFromGlobPattern(pattern.text);
  if (prefix !== null) return prefix === '' ? [] : [{ ...pattern, text: prefix, quoted: true }];
  const next = 'write PREFIX*, or the beginning alone; quote a key that has stars in it';
  throw new UsageError(`the pattern "${pattern.text}" is not understood`, { column: pattern.start, next });
}

const isCursor = (word: CommandLineWord | undefined): boolean => /^\d+$/.test(word?.text ?? '');

/**
 * Translates redis' `scan 0 match user:* count 10` to `keys`. The cursor is dropped, since the result is always complete. With
 * only a number after `scan`, the number is a key: see `redisEtcdctlDifferenceNotice`.
 */
function scanOf([cursor, ...rest]: readonly CommandLineWord[], first: CommandLineWord): readonly CommandLineWord[] | null {
  if (!isCursor(cursor) || rest.length === 0 || rest.length % 2 > 0) return null;
  const words = [like(first, 'keys')];
  for (let i = 0; i < rest.length; i += 2) {
    const [name, value] = [rest[i], rest[i + 1]];
    const option = name?.text.toLowerCase();
    if (name === undefined || value === undefined || (option !== 'match' && option !== 'count')) return null;
    if (option === 'match') words.push(...plainPrefix(value));
    else words.push(like(name, '--limit'), value);
  }
  return words;
}

/**
 * Returns a notice for a command line that redis-cli or etcdctl would interpret differently, to show with its result; null if
 * there is none.
 */
export function redisEtcdctlDifferenceNotice(words: readonly CommandLineWord[]): string | null {
  const [first, cursor, ...more] = words;
  if (first?.text.toLowerCase() !== 'scan' || !isCursor(cursor) || more.length > 0) return null;
  return `scan ${cursor?.text} lists the keys from "${cursor?.text}" on; for all keys, as in redis-cli, write: scan 0 match *`;
}

/**
 * Adds a notice for people to a command's result: after the result on a terminal, or on standard error if the output goes to a
 * pipe.
 */
export function appendNoticeToCommandResult(result: CommandResult, notice: string | null): CommandResult {
  if (notice === null) return result;
  const join = (text: string | undefined, between: string): string =>
    text === undefined ? notice : `${text}${between}${notice}`;
  return { ...result, trailer: join(result.trailer, '  '), notice: join(result.notice, '; ') };
}
