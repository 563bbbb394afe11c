/**
 * Recognises a name that is not a key, but was meant as a folder of keys: `config`, `config/` or
 * `config/*`.
 */

import { quoteConsoleShellWord } from '../../base/text/quote.ts';
import type { KvClient, ReadOptions } from '../../client/kv-client.ts';
import type { CommandContext, CommandResult } from '../command.ts';
import { prefixFromGlobPattern } from './key-pattern.ts';

/** The prefixes that the name may stand for. */
export function listPossibleFolders(name: string): readonly string[] {
  const prefix = prefixFromGlobPattern(name);
  if (prefix !== null) return prefix === '' ? [] : [prefix];
  return /[/:]$/.test(name) ? [name] : [`${name}/`, `${name}:`];
}

/**
 * Null if no such prefix has keys. The result is only advice, so a read that fails counts as no
 * keys.
 */
export async function findFolder(
  kv: KvClient,
  name: string,
  options: ReadOptions,
): Promise<string | null> {
  const hasKeys = (prefix: string): Promise<boolean> =>
    kv.range({ prefix, keysOnly: true, limit: 1 }, options).then(
      ({ kvs }) => kvs.length > 0,
      () => false,
    );
  const folders = listPossibleFolders(name);
  return folders[(await Promise.all(folders.map(hasKeys))).indexOf(true)] ?? null;
}

export const describeFolder = (name: string): string =>
  `${quoteConsoleShellWord(name)} is a ${prefixFromGlobPattern(name) === null ? 'folder' : 'pattern'}, not a key`;

/**
 * For a command that has found no key `name`. Null unless that is a folder, for which `advise`
 * names the line to type.
 */
export async function explainFolder(
  context: CommandContext,
  name: string,
  options: ReadOptions,
  advise: (prefix: string) => string,
): Promise<string | null> {
  // A scenario or the debugger would show the further reads as messages, and a past state takes no
  // advice.
  const folder =
    context.wall === undefined ? await findFolder(context.driver.kv, name, options) : null;
  return folder === null ? null : `${describeFolder(name)}; ${advise(folder)}`;
}

/** A person reads the advice below the result. A script gets it on standard error. */
export function withAdvice(
  { isInteractive }: CommandContext,
  result: CommandResult,
  advice: string | null,
): CommandResult {
  if (advice === null) return result;
  return {
    ...result,
    lines: isInteractive ? [...result.lines, advice] : result.lines,
    notice: advice,
  };
}
