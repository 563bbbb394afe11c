/** Every word with which a line of the shell can begin, and get a result or advice. */

import { COMMAND_REGISTRY, commandNamesAndAliases } from '../commands/registry.ts';
import { COMMAND_GUESSES } from './guesses.ts';
import { REDIS_ETCD_COMMAND_NAMES } from './spellings.ts';

/**
 * All words that a pattern matches. It may have only letters, hyphens, groups with `|`, classes
 * such as `[lr]`, and `?`.
 */
export function listMatches({ source }: RegExp): readonly string[] {
  const tokens = source
    .replaceAll(/[$^]/g, '')
    .replaceAll(/\[(\w+)\]/g, (_, letters) => `(${[...letters].join('|')})`);

  let at = 0;
  const readGroup = (): readonly string[] => {
    const finished: string[] = [];
    let words = [''];
    for (let token = tokens[at++]; token !== undefined && token !== ')'; token = tokens[at++]) {
      if (token === '|') {
        finished.push(...words);
        words = [''];
        continue;
      }
      const endings = token === '(' ? [...readGroup()] : [token];
      if (tokens[at] === '?') {
        endings.push('');
        at += 1;
      }
      words = words.flatMap((word) => endings.map((ending) => word + ending));
    }

    return [...finished, ...words];
  };

  return readGroup();
}

export const COMMAND_WORDS: readonly string[] = [
  ...commandNamesAndAliases(COMMAND_REGISTRY),
  ...REDIS_ETCD_COMMAND_NAMES,
  // In the console, two letters such as `ll` are far more often two shortcuts than a command of
  // another tool.
  ...COMMAND_GUESSES.flatMap(([names]) => listMatches(names)).filter(({ length }) => length > 2),
  'help',
  'fault',
  'clear',
];
