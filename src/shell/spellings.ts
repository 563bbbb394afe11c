/**
 * Translates commands of redis-cli and etcdctl to those of this program's shell, or explains that
 * there is no equivalent.
 */

import type { CommandLineWord } from '../base/text/command-line-words.ts';
import { UsageError } from '../base/usage-error.ts';
import type { AdviceTarget } from '../commands/advised-command.ts';
import type { CommandResult, CommandSpec } from '../commands/command.ts';
import { flag, listFlags } from '../commands/flag.ts';
import { sortWords } from '../commands/flag-values.ts';
import { DELETE_COMMAND } from '../commands/keys/delete-command.ts';
import {
  adviseOnPattern,
  isKeyGlobPattern,
  prefixFromGlobPattern,
} from '../commands/keys/key-pattern.ts';
import { LEASE_ACTION_ALIASES } from '../commands/keys/lease-command.ts';
import { RANGE_COMMAND } from '../commands/keys/range-commands.ts';
import { findCommand } from '../commands/registry.ts';
import { smallestKeyAfter } from '../protocol/keys/key-order.ts';
import { respellEtcdctlFlags } from './etcdctl-flags.ts';
import { answerCommandGuess } from './guesses.ts';

/**
 * `rest` are the words after the command. Returns null if redis-cli or etcdctl would reject them.
 */
type Translation = (
  rest: readonly CommandLineWord[],
  first: CommandLineWord,
  target: AdviceTarget,
) => readonly CommandLineWord[] | null;

const TRANSLATIONS: Readonly<Record<string, Translation>> = {
  setnx: (rest, first) => [replaceWord(first, 'cas'), ...rest, replaceWord(first, '--absent')],
  dbsize: (rest, first) =>
    rest.length > 0 ? null : [replaceWord(first, 'range'), replaceWord(first, '--count')],
  info: (rest, first) => (rest.length > 0 ? null : [replaceWord(first, 'status')]),
  ping: (rest, first) => (rest.length > 0 ? null : healthCheckOf(first)),
  unlink: (rest, first) => [replaceWord(first, 'del'), ...rest],
  exists: ([key, ...rest], first) =>
    key === undefined || rest.length > 0 ? null : countOf(key, first),
  del: delOf,
  member: (rest, first) => (isOne(rest, 'list') ? [replaceWord(first, 'nodes')] : null),
  endpoint: endpointOf,
  'move-leader': (rest, first) => [replaceWord(first, 'transfer'), ...rest],
  get: rangeOfGet,
  keys: ([pattern, ...rest], first, target) =>
    pattern === undefined ? null : [first, ...plainPrefix(pattern, target), ...rest],
  scan: scanOf,
  set: putOfSet,
  setex: (rest, first) => putOfSetex(rest, first, 's'),
  psetex: (rest, first) => putOfSetex(rest, first, 'ms'),
  // Without statements on the line, the command `txn` reads them from standard input, like
  // etcdctl's `txn -i`.
  txn: (rest, first) => (isOne(rest, '-i') || isOne(rest, '--interactive') ? [first] : null),
  lease: leaseOf,
  elect: claimOfElect,
};

/** Returns other words unchanged. Throws a UsageError for a command that has no equivalent. */
export function translateRedisEtcdSyntax(
  typed: readonly CommandLineWord[],
  specs: readonly CommandSpec[],
  target: AdviceTarget = {},
): readonly CommandLineWord[] {
  const [first] = typed;
  if (first === undefined || first.quoted) return typed;

  const name = first.text.toLowerCase();
  const own = findCommand(name, specs);
  const words = own === null ? typed : respellEtcdctlFlags(own, typed);
  const rest = words.slice(1);
  const translated = Object.hasOwn(TRANSLATIONS, name)
    ? TRANSLATIONS[name]?.(rest, first, target)
    : undefined;
  if (translated !== undefined && translated !== null) return translated;

  const argument = rest.find(({ text }) => !text.startsWith('-'));
  const next = own === null ? answerCommandGuess(name, argument?.text, target) : null;
  if (next === null) return words;

  const what = Object.hasOwn(TRANSLATIONS, name)
    ? `such form of "${first.text}"`
    : `command "${first.text}"`;

  throw new UsageError(`there is no ${what}`, { column: first.start, next });
}

/**
 * Commands of redis-cli and etcdctl that this shell accepts. They are suggested when a command is
 * mistyped.
 */
export const REDIS_ETCD_COMMAND_NAMES: readonly string[] = Object.keys(TRANSLATIONS);

/**
 * For some commands of redis-cli and etcdctl: a command of this shell with the same parameters, for
 * completion and hints.
 */
const SHAPED_LIKE: Readonly<Record<string, string>> = {
  setnx: 'put',
  exists: 'get',
  unlink: 'del',
  'move-leader': 'transfer',
};

/**
 * For a name from redis-cli or etcdctl, returns a command with the same parameters; null if the
 * name is unknown.
 */
export function findCommandOrEquivalent(
  name: string,
  specs: readonly CommandSpec[],
): CommandSpec | null {
  const replaceWord = name.toLowerCase();
  return (
    findCommand(name, specs) ??
    (Object.hasOwn(SHAPED_LIKE, replaceWord)
      ? findCommand(SHAPED_LIKE[replaceWord] ?? '', specs)
      : null)
  );
}

/**
 * Another text at the same position in the line. It counts as unquoted, even if the original was
 * quoted.
 */
function replaceWord({ start, end }: CommandLineWord, text: string): CommandLineWord {
  return { text, start, end, quoted: false };
}

function isOne(rest: readonly CommandLineWord[], word: string): boolean {
  return rest.length === 1 && rest[0]?.text === word;
}

/**
 * Translates redis' `exists KEY`: counts the keys in a range that contains only this key. The
 * result is 1 or 0, as in redis.
 */
function countOf(key: CommandLineWord, first: CommandLineWord): readonly CommandLineWord[] {
  return [
    replaceWord(first, 'range'),
    key,
    { ...key, text: smallestKeyAfter(key.text), quoted: true },
    replaceWord(first, '--count'),
  ];
}

/**
 * Translates etcdctl's `endpoint status` and `endpoint health`. Drops `--cluster`: `status` covers
 * all nodes.
 */
function endpointOf(
  rest: readonly CommandLineWord[],
  first: CommandLineWord,
): readonly CommandLineWord[] | null {
  const args = rest.filter(({ text }) => text !== '--cluster');
  if (isOne(args, 'health')) return healthCheckOf(first);
  return isOne(args, 'status') ? [replaceWord(first, 'status')] : null;
}

/** `ping` and `endpoint health` fail if no server runs, and scripts rely on that. */
function healthCheckOf(first: CommandLineWord): readonly CommandLineWord[] {
  return [replaceWord(first, 'status'), replaceWord(first, '--fail-if-stopped')];
}

const DELETE_FLAGS = listFlags({ ...DELETE_COMMAND.flags, fromKey: flag.switch('') });

/**
 * Translates etcdctl's `del A --from-key`. A second key is the end of a range in etcdctl, but
 * another key to delete in redis.
 */
function delOf(
  rest: readonly CommandLineWord[],
  first: CommandLineWord,
): readonly CommandLineWord[] | null {
  const { names, flags } = sortWords(DELETE_FLAGS, rest, 'shell');
  const [key, second] = names;
  // The word after an unknown flag may be its value. The parser refuses that flag.
  if (key === undefined || flags.some((each) => each.flag === null || each.lacksValue)) return null;

  // In `del -r app/`, the first word is not meant as a key.
  if (second !== undefined && names.some(({ text }) => /^-[a-z]+$/i.test(text))) return null;
  if (second !== undefined) {
    const means =
      'redis-cli deletes each of these keys, etcdctl all from the first up to the second';
    throw new UsageError(`${first.text} takes one key: ${means}`, {
      column: second.start,
      next: 'write one del for each key, or del --from A --to B',
    });
  }

  const fromKey = flags.find(({ word }) => word.text === '--from-key')?.word;
  if (fromKey === undefined) return null;

  return [
    first,
    replaceWord(fromKey, `--from=${key.text}`),
    ...rest.filter((word) => word !== key && word !== fromKey),
  ];
}

/**
 * Translates redis' `set k v ex 60` and `set k v nx`. Returns null for other options, which the
 * command `put` then refuses.
 */
function putOfSet(
  [key, value, ...options]: readonly CommandLineWord[],
  first: CommandLineWord,
): readonly CommandLineWord[] | null {
  const [option] = options;
  if (
    key === undefined ||
    value === undefined ||
    option === undefined ||
    options.some(({ quoted }) => quoted)
  ) {
    return null;
  }
  if (options.some(({ text }) => text.toLowerCase() === 'xx')) {
    throw new UsageError(`${first.text} has no XX`, {
      column: option.start,
      next: 'to replace only a value that exists, write cas KEY OLD NEW',
    });
  }

  const parsed = /^(nx ?)?(?:(ex|px) (\d+) ?)?(nx)?$/i.exec(
    options.map(({ text }) => text).join(' '),
  );
  if (parsed === null) return null;

  const [, before, unit, time, after] = parsed;
  const isNew = before !== undefined || after !== undefined;
  const ttl =
    unit === undefined ? [] : ['--ttl', `${time}${unit.toLowerCase() === 'ex' ? 's' : 'ms'}`];
  return [
    replaceWord(first, isNew ? 'cas' : 'put'),
    key,
    value,
    ...(isNew ? [replaceWord(first, '--absent')] : []),
    ...ttl.map((text) => replaceWord(option, text)),
  ];
}

function putOfSetex(
  [key, time, value, ...more]: readonly CommandLineWord[],
  first: CommandLineWord,
  unit: 's' | 'ms',
): readonly CommandLineWord[] {
  if (key === undefined || time === undefined || value === undefined || more.length > 0) {
    throw new UsageError(`${first.text} takes a key, a time and a value`, {
      column: first.start,
      next: 'write put KEY VALUE --ttl 30s',
    });
  }

  return [
    replaceWord(first, 'put'),
    key,
    value,
    replaceWord(time, '--ttl'),
    replaceWord(time, `${time.text}${unit}`),
  ];
}

/** Translates etcdctl's lease commands, such as `lease timetolive 17` and `lease list`. */
function leaseOf(
  [action, ...rest]: readonly CommandLineWord[],
  first: CommandLineWord,
): readonly CommandLineWord[] | null {
  const name = action?.text ?? '';
  if (action === undefined || !Object.hasOwn(LEASE_ACTION_ALIASES, name)) return null;
  return [first, replaceWord(action, LEASE_ACTION_ALIASES[name] ?? name), ...rest];
}

/**
 * Translates etcdctl's `elect NAME VALUE`, an election among programs; here `elect NODE` starts a
 * Raft election.
 */
function claimOfElect(
  rest: readonly CommandLineWord[],
  first: CommandLineWord,
): readonly CommandLineWord[] | null {
  const listens = rest.filter(
    ({ text, quoted }) => !quoted && (text === '-l' || text === '--listen'),
  );
  const [name, value, ...more] = rest.filter((word) => !listens.includes(word));
  if (name === undefined || more.length > 0 || /^n\d+$/.test(name.text)) return null;
  if (listens.length > 0 && value === undefined) {
    return [replaceWord(first, 'claim'), name, replaceWord(first, '--listen')];
  }
  return listens.length === 0 && value !== undefined
    ? [replaceWord(first, 'claim'), name, value]
    : null;
}

const RANGE_FLAGS: Readonly<Record<string, string>> = {
  '--count-only': '--count',
  '--print-value-only': '--values-only',
};
/** In etcdctl's `get`, `--prefix` is a switch. */
const GET_FLAGS = listFlags({ ...RANGE_COMMAND.flags, prefix: flag.switch('') });
/** Flags of `get` that `range` has and `get` has not. */
const LIST_FLAG = /^--(count(-only)?|keys-only|limit(=.*)?)$/;
/** Flags that change nothing for one key: this shell's `get` shows only the value. */
const IDLE_FLAGS: readonly string[] = ['--print-value-only', '--reverse'];

/**
 * Translates etcdctl's `get P --prefix`, `get A B` and `get A --from-key` to the command `range`.
 */
function rangeOfGet(
  rest: readonly CommandLineWord[],
  first: CommandLineWord,
): readonly CommandLineWord[] | null {
  const { names: keys } = sortWords(GET_FLAGS, rest, 'shell');
  const isKey = new Set(keys);
  const typed = rest.filter((word) => !isKey.has(word));
  const [key, end, ...more] = keys;
  const inOurs = (word: CommandLineWord): CommandLineWord => ({
    ...word,
    text: RANGE_FLAGS[word.text] ?? word.text,
  });
  if (key === undefined) {
    return typed.some(({ text }) => /^--prefix(=|$)/.test(text))
      ? [replaceWord(first, 'range'), ...typed.map(inOurs)]
      : null;
  }

  // etcdctl's switches may be written `--prefix=true`.
  const flags = typed
    .filter(({ text }) => !/^--.*=false$/.test(text))
    .map((word) => ({ ...word, text: word.text.replace(/=true$/, '') }));

  const has = (flag: string): boolean => flags.some(({ text, quoted }) => !quoted && text === flag);
  const others = flags.filter(({ text }) => text !== '--prefix' && text !== '--from-key');
  if (has('--prefix') || has('--from-key')) {
    // As the last word, `--prefix` has no value, so it takes the key. Quoted keys need no `--`
    // before them.
    const prefix = has('--prefix') ? [replaceWord(first, '--prefix')] : [];
    const options = others.filter(({ text, quoted }) => quoted || text !== '--').map(inOurs);
    return [
      replaceWord(first, 'range'),
      ...keys.map((word) => ({ ...word, quoted: true })),
      ...options,
      ...prefix,
    ];
  }
  if (more.length > 0 || has('--') || (end !== undefined && flags.some(isUnknownToRange))) {
    return null;
  }
  if (end !== undefined || flags.some(({ text }) => LIST_FLAG.test(text))) {
    const after = end ?? { ...key, text: smallestKeyAfter(key.text), quoted: true };
    return [replaceWord(first, 'range'), key, after, ...others.map(inOurs)];
  }

  const remaining = others.filter(({ text }) => !IDLE_FLAGS.includes(text));
  return remaining.length === typed.length ? null : [first, key, ...remaining];
}

function isUnknownToRange(word: CommandLineWord): boolean {
  const known = [
    ...Object.keys(RANGE_FLAGS),
    ...listFlags(RANGE_COMMAND.flags).map(({ name }) => `--${name}`),
  ];
  return !word.quoted && /^--./.test(word.text) && !known.includes(word.text.replace(/=.*/, ''));
}

/**
 * Translates `user:*` to the prefix `user:`. A quoted pattern stays, since it may be a key with a
 * star.
 */
function plainPrefix(pattern: CommandLineWord, target: AdviceTarget): readonly CommandLineWord[] {
  if (pattern.quoted || !isKeyGlobPattern(pattern.text)) return [pattern];
  const prefix = prefixFromGlobPattern(pattern.text);
  if (prefix !== null) return prefix === '' ? [] : [{ ...pattern, text: prefix, quoted: true }];
  throw new UsageError(`unsupported pattern "${pattern.text}"`, {
    column: pattern.start,
    next: adviseOnPattern(target, pattern.text),
  });
}

const isCursor = (word: CommandLineWord | undefined): boolean => /^\d+$/.test(word?.text ?? '');

/**
 * Translates redis' `scan 0 match user:* count 10` to `keys`. The cursor is dropped, since the
 * result is always complete.
 */
function scanOf(
  [cursor, ...rest]: readonly CommandLineWord[],
  first: CommandLineWord,
  target: AdviceTarget,
): readonly CommandLineWord[] | null {
  if (!isCursor(cursor) || rest.length === 0 || rest.length % 2 > 0) return null;
  const words = [replaceWord(first, 'keys')];
  for (let i = 0; i < rest.length; i += 2) {
    const name = rest[i];
    const value = rest[i + 1];
    const option = name?.text.toLowerCase();
    if (name === undefined || value === undefined || (option !== 'match' && option !== 'count')) {
      return null;
    }
    if (option === 'match') words.push(...plainPrefix(value, target));
    else words.push(replaceWord(name, '--limit'), value);
  }

  return words;
}

/** In redis-cli, `scan 0` lists all keys. Here it would leave out those that sort before "0". */
export function refuseBareCursor([first, cursor, ...more]: readonly CommandLineWord[]): void {
  if (first?.text.toLowerCase() !== 'scan' || !isCursor(cursor) || more.length > 0) return;
  throw new UsageError(`${cursor?.text} may be a cursor of redis-cli, or the first key`, {
    next: `to list all keys, write keys; to list those from "${cursor?.text}" on, write range ${cursor?.text}`,
  });
}

/**
 * The notice follows the result on a terminal, and goes to standard error if the output is a pipe.
 */
export function withNotice(result: CommandResult, notice: string | null): CommandResult {
  if (notice === null) return result;
  const join = (text: string | undefined, between: string): string =>
    text === undefined ? notice : `${text}${between}${notice}`;
  return { ...result, trailer: join(result.trailer, '  '), notice: join(result.notice, '; ') };
}
