/**
 * Respells the flags of etcdctl that have another name here, and explains those that have no
 * equivalent.
 */

import type { CommandLineWord } from '../base/text/command-line-words.ts';
import { UsageError } from '../base/usage-error.ts';
import type { CommandSpec } from '../commands/command.ts';
import { parseChoice } from '../commands/flag.ts';

interface ForeignFlag {
  /** The commands that take it; all that have `--deadline` if absent. */
  readonly of?: readonly string[];
  readonly takesValue?: boolean;
  /** The words to use instead, or the advice if there are none. */
  readonly means: (value: string) => readonly string[] | string;
}

const READS = ['get', 'range'];

const FLAGS: readonly (readonly [name: string, ForeignFlag])[] = [
  ['--command-timeout', { takesValue: true, means: (value) => ['--deadline', value] }],
  [
    '--dial-timeout',
    { takesValue: true, means: () => '--deadline limits the whole command, connecting included' },
  ],
  ['--hex', { means: () => '--json shows a value that is not text in base64' }],
  ['--order', { of: READS, takesValue: true, means: orderOf }],
  ['--sort-by', { of: READS, takesValue: true, means: sortingOf }],
  ['--prev-kv', { of: ['watch'], means: () => ['--previous'] }],
  [
    '--prev-kv',
    {
      of: ['put'],
      means: () => "txn 'get KEY' 'put KEY VALUE' shows the previous value in the same step",
    },
  ],
  [
    '--prev-kv',
    {
      of: ['del'],
      means: () => "txn 'get KEY' 'del KEY' shows the deleted value in the same step",
    },
  ],
  [
    '--ignore-lease',
    {
      of: ['put'],
      means: () => 'get KEY --json shows the lease; then write put KEY VALUE --lease ID',
    },
  ],
  [
    '--ignore-value',
    { of: ['put'], means: () => 'get KEY shows the value; then write put KEY VALUE --lease ID' },
  ],
];

function orderOf(value: string): readonly string[] {
  return parseChoice(value.toUpperCase(), '--order', ['ASCEND', 'DESCEND']) === 'DESCEND'
    ? ['--reverse']
    : [];
}

function sortingOf(value: string): readonly string[] | string {
  return value.toUpperCase() === 'KEY'
    ? []
    : 'keys are listed in their own order; --json has the revisions and versions to sort by';
}

/**
 * Returns `words` itself if it has no such flag. Throws a UsageError for a flag without an
 * equivalent.
 */
export function respellEtcdctlFlags(
  spec: CommandSpec,
  words: readonly CommandLineWord[],
): readonly CommandLineWord[] {
  const respelled: CommandLineWord[] = [];
  const queue = words.values();
  let isChanged = false;
  for (const word of queue) {
    const [, name, given] = (word.quoted ? null : /^(--[a-z-]+)(?:=(.*))?$/s.exec(word.text)) ?? [];
    const flag = FLAGS.find(
      ([known, { of }]) => known === name && (of?.includes(spec.name) ?? 'deadline' in spec.flags),
    )?.[1];
    if (flag === undefined) {
      respelled.push(word);
      if (word.text === '--' && !word.quoted) respelled.push(...queue);
      continue;
    }
    isChanged = true;
    if (flag.takesValue !== true && given === 'false') continue;
    const value = flag.takesValue === true ? (given ?? queue.next().value?.text) : '';
    if (value === undefined) throw new UsageError(`${name} needs a value`, { column: word.end });
    const meaning = flag.means(value);
    if (typeof meaning === 'string') {
      throw new UsageError(`${spec.name} has no ${`${name} ${value}`.trim()}`, {
        column: word.start,
        next: meaning,
      });
    }
    respelled.push(...meaning.map((text) => ({ ...word, text })));
  }

  return isChanged ? respelled : words;
}
