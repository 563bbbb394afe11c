/**
 * Saves a run for the debugger. The user's code cannot run there. So the file narrates the calls,
 * and repeats on a new cluster what they did to the keys and to the leader.
 */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { escapeForTerminal } from '../../base/safe.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { NODES } from './explore-run.ts';
import type { Journal } from './journal.ts';
import { describeRow, selectRows } from './report.ts';
import { sourceLineOf } from './source-line.ts';

/** The debugger plays a whole file before it opens. */
export const MAX_COMMANDS = 300;

export function formatSavedRun({ commands, rows }: Journal, verdict: string): string {
  const say = (text: string): string =>
    `say ${escapeForTerminal(text.replace(/\s+/g, ' ').trim())}`;
  const shown = new Set(selectRows(rows));
  const commandsBefore = Map.groupBy(commands.slice(0, MAX_COMMANDS), ({ before }) => before);
  const linesBefore = (at: number): readonly string[] =>
    (commandsBefore.get(at) ?? []).map(({ line }) => line);
  const story = rows.flatMap((row, at) => {
    const place = sourceLineOf(row.site);
    const text = `${formatPreciseTime(row.atMs)}: ${row.isFault ? 'FAULT: ' : ''}${describeRow(row)}${place && ` (${place})`}`;
    return [...linesBefore(at), ...(shown.has(row) ? [say(text)] : [])];
  });

  const cut =
    commands.length > MAX_COMMANDS
      ? [say(`Only the first ${MAX_COMMANDS} changes were repeated.`)]
      : [];

  const lines = [
    '# A failure that explore has found',
    '# Open it with raftkv-tui debug. It states no expected output, so it is not a test for raftkv-tui scenario.',
    `cluster ${NODES}`,
    ...story,
    ...linesBefore(rows.length),
    ...cut,
    say(verdict),
  ];

  return `${lines.join('\n')}\n`;
}

/** Returns the path. Without a `file`, it is in a new temporary folder. */
export function saveRun(text: string, file: string | undefined): string {
  const path =
    file === undefined
      ? join(mkdtempSync(join(tmpdir(), 'raftkv-explore-')), 'failure.txt')
      : resolve(file);
  writeFileSync(path, text);
  return path;
}
