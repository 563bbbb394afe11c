/** Every word with which a line of the shell can begin, and get a result or advice. */

import { COMMAND_REGISTRY, commandNamesAndAliases } from '../commands/registry.ts';
import { REDIS_ETCD_COMMAND_NAMES } from './spellings.ts';

export const COMMAND_WORDS: readonly string[] = [
  ...commandNamesAndAliases(COMMAND_REGISTRY),
  ...REDIS_ETCD_COMMAND_NAMES,
  'help',
  'fault',
  'clear',
];
