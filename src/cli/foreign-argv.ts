/**
 * Translates command lines of redis-cli and etcdctl. Loaded only for a line that this program does
 * not understand.
 */

import { USER_SHELL } from '../base/text/user-shell.ts';
import { UsageError } from '../base/usage-error.ts';
import { formatCommand } from '../commands/advised-command.ts';
import { listFlags } from '../commands/flag.ts';
import { commandLineWordsFromArgv } from '../commands/parse-arguments.ts';
import { findCommand, listAvailableCommands } from '../commands/registry.ts';
import { translateRedisEtcdSyntax } from '../shell/spellings.ts';
import { argvTargetOf } from './argv-mistake.ts';
import { readArgvPosition } from './argv-position.ts';
import { GLOBAL_FLAGS } from './global-flags.ts';

const globalWords = (takesValue: boolean): readonly string[] =>
  listFlags(GLOBAL_FLAGS)
    .filter(({ kind }) => (kind !== null) === takesValue)
    .flatMap(({ name, short }) =>
      short === undefined ? [`--${name}`] : [`--${name}`, `-${short}`],
    );
const GLOBALS_WITH_VALUE = globalWords(true);
const BARE_GLOBALS = globalWords(false);
const SKIP_VERIFY = '--insecure-skip-tls-verify';

/** Repeats a command line of `watch` with its key and its own flags. */
function formatWatch(argv: readonly string[]): string {
  const { given, positional, spec } = readArgvPosition(argv);
  const flags = listFlags(spec?.flags ?? {}).flatMap(({ key, kind, name }) =>
    given.filter((each) => each.key === key).map(({ text }) => [name, kind === null || text]),
  );

  const hasTarget = positional.length > 0 || given.some(({ key }) => key === 'prefix');
  const args = hasTarget ? positional : ['KEY'];
  return formatCommand(argvTargetOf(given), 'watch', args, Object.fromEntries(flags));
}

/**
 * Translates a redis-cli or etcdctl command line into one of this program. Null if it belongs to
 * neither tool. Throws a UsageError for a command without an equivalent, or with two meanings.
 */
export function translateRedisEtcdArgv(argv: readonly string[]): readonly string[] | null {
  if (argv[0] === 'watch' && argv.indexOf('--') > 1) {
    const watch = formatWatch(argv.slice(0, argv.indexOf('--')));
    throw new UsageError('watch cannot run a program', {
      next: `use a pipe: ${watch} | ${USER_SHELL.forEachLine('COMMAND')}`,
    });
  }

  // A command line that contains `--` is never translated from redis-cli or etcdctl.
  if (argv.includes('--')) return null;
  if (argv.includes(`${SKIP_VERIFY}=true`)) {
    return argv.map((text) => (text === `${SKIP_VERIFY}=true` ? SKIP_VERIFY : text));
  }

  const target = argvTargetOf(readArgvPosition(argv).given);
  const globals: string[] = [];
  const typed: string[] = [];
  for (let i = 0; i < argv.length; i += 1) {
    const text = argv[i] ?? '';
    const value = argv[i + 1];
    if (GLOBALS_WITH_VALUE.includes(text) && value !== undefined && !value.startsWith('-')) {
      globals.push(text, value);
      i += 1;
    } else if (
      BARE_GLOBALS.includes(text) ||
      GLOBALS_WITH_VALUE.some((name) => text.startsWith(`${name}=`))
    ) {
      globals.push(text);
    } else {
      typed.push(text);
    }
  }

  const words = commandLineWordsFromArgv(withCommandFirst(typed));
  const commands = listAvailableCommands('argv', null);
  const own = translateRedisEtcdSyntax(words, commands, target);
  const [name = '', ...rest] = own.map(({ text }) => text);

  // Users of redis-cli write `GET`.
  const known = findCommand(name, commands) === null ? name : name.toLowerCase();
  return own === words && known === name ? null : [known, ...rest, ...globals];
}

/** etcdctl also takes its timeouts before the command. */
function withCommandFirst(typed: readonly string[]): readonly string[] {
  let at = 0;
  while (/^--(command|dial)-timeout(=|$)/.test(typed[at] ?? '')) {
    at += typed[at]?.includes('=') ? 1 : 2;
  }
  return [...typed.slice(at), ...typed.slice(0, at)];
}
