/**
 * The `usage` command: shows which key prefixes use the most storage and get the most writes, and
 * from which clients.
 */

import { formatByteSize } from '../../base/text/byte-size.ts';
import { formatAge } from '../../base/text/measured-time.ts';
import { quoteConsoleShellWord } from '../../base/text/quote.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { KeyStorageUsageByPrefix } from '../../cluster/driver.ts';
import { alignNames } from '../align-names.ts';
import { defineCommand } from '../command.ts';
import { noteReadablePart } from './readable-part.ts';
import { formatWriter } from './writer-names.ts';

export const PREFIX_USAGE_COMMAND = defineCommand({
  name: 'usage',
  group: 'keys and values',
  summary: 'Show the size, writes and writers of each key prefix, the largest first.',
  params: [
    {
      name: 'prefix',
      kind: 'key',
      summary: 'the level below this prefix (default: the first level)',
      required: false,
    },
  ],
  examples: ['usage', 'usage user:'],
  effect: 'reads',
  run: async ({ driver, isInteractive = false, signal, wall }, args) => {
    if (driver.usage === undefined) {
      throw new UsageError('usage needs a running cluster', { next: 'attach to one' });
    }
    const prefix = args.values.get('prefix') ?? '';
    const report = await driver.usage(prefix, {
      needsBytes: true,
      isWhole: !isInteractive,
      signal,
    });
    return noteReadablePart(driver, prefix, {
      lines: await formatUsage(report, prefix, wall ?? Date.now()),
      json: { prefix, ...report },
      exit: 0,
    });
  },
});

async function formatUsage(
  { keys, recentWrites, rows, since }: KeyStorageUsageByPrefix,
  prefix: string,
  wall: number,
): Promise<readonly string[]> {
  if (rows.length === 0) {
    return [
      prefix === ''
        ? 'The store is empty.'
        : `No key begins with ${quoteConsoleShellWord(prefix)}.`,
    ];
  }

  const total = rows.reduce((sum, { bytes }) => sum + (bytes ?? 0), 0);
  const cells = rows.map(({ bytes, keys: count, prefix: name, writers, writes }) => [
    // A report for a screen has a limited number of rows, and counts the remaining keys under its own prefix.
    name === prefix && count > 1 ? '(all others)' : quoteConsoleShellWord(name),
    formatWithCommas(count),
    bytes === null ? '-' : formatByteSize(bytes),
    bytes === null ? '-' : `${Math.round((100 * bytes) / Math.max(1, total))} %`,
    recentWrites === 0 ? '-' : `${Math.round((100 * writes) / recentWrites)} %`,
    writers.slice(0, 3).map(writerName).join(', '),
  ]);

  const span =
    since === null
      ? ''
      : `; writes: the newest ${formatWithCommas(recentWrites)}, from the last ${formatAge(wall - since)}`;

  return [
    ...(await alignNames(
      [['PREFIX', 'KEYS', 'BYTES', 'SHARE', 'WRITES', 'WRITERS'], ...cells],
      [1, 2, 3, 4],
    )),
    `${formatCountWithNoun(keys, 'key')}${span}`,
  ];
}

function writerName({
  name,
  session,
}: KeyStorageUsageByPrefix['rows'][number]['writers'][number]): string {
  return session === null ? (name ?? 'no session') : formatWriter(session, name);
}
