/**
 * Runs one command several times in sequence and shows each result: `5 put k v`, as in redis-cli.
 */

import type { CommandLineWord } from '../base/text/command-line-words.ts';
import { formatPreciseTime } from '../base/text/measured-time.ts';
import { UsageError } from '../base/usage-error.ts';
import type { CommandContext, CommandResult, CommandSpec } from '../commands/command.ts';
import { isFailedCommandResult, stopsScript } from '../commands/failure.ts';
import { formatForPipe } from '../commands/render-result.ts';
import { USE_COMMAND } from '../commands/use-command.ts';

/** A higher count is an error. `bench` generates and measures larger loads. */
export const MAX_COMMAND_REPEATS = 10_000;

/**
 * Parses the count of `5 put k v`, and returns the remaining words too. Null without a count.
 * Throws UsageError.
 */
export function parseRepeatCount(
  words: readonly CommandLineWord[],
): { times: number; count: CommandLineWord; rest: readonly CommandLineWord[] } | null {
  const [count, ...rest] = words;
  if (count === undefined || count.quoted || !/^\d+$/.test(count.text)) return null;

  const times = Number(count.text);
  if (times < 1 || times > MAX_COMMAND_REPEATS) {
    const next = `write a number from 1 to ${MAX_COMMAND_REPEATS}; for more, use bench`;
    throw new UsageError(`a command cannot be run ${count.text} times`, {
      column: count.start,
      next,
    });
  }
  if (rest.length > 0) return { times, count, rest };

  throw new UsageError(`which command should run ${times} times?`, {
    column: count.end,
    next: `write ${times} put KEY VALUE`,
  });
}

export function assertCommandRepeatable(spec: CommandSpec, count: CommandLineWord): void {
  if (spec.action === undefined && spec !== USE_COMMAND) return;
  throw new UsageError(`${spec.name} is not repeated`, {
    column: count.start,
    next: `write ${spec.name} without the number`,
  });
}

/**
 * Runs a command (`once`) up to `times` times. Stops after a failure or when the signal is aborted:
 * above all, nothing more is sent after a write with an unknown outcome.
 *
 * Earlier results are emitted as parts; the last one is returned. The exit code is the first one
 * that is not 0.
 */
export async function runCommandRepeatedly(
  times: number,
  { signal, emit }: Pick<CommandContext, 'signal' | 'emit'>,
  once: () => Promise<CommandResult>,
): Promise<CommandResult> {
  const started = performance.now();
  const spent = (): string => formatPreciseTime(performance.now() - started);
  let exit: CommandResult['exit'] = 0;
  for (let done = 1; ; done += 1) {
    const result = numberResult(await once(), done, times);
    if (exit === 0) exit = result.exit;
    if (isFailedCommandResult(result) || stopsScript(result)) {
      const left = done < times ? [`  stopped: ${times - done} of ${times} were not tried`] : [];
      return { ...result, lines: [...result.lines, ...left] };
    }
    if (done === times) {
      return { ...result, exit, isAnswer: true, trailer: `${times} times in ${spent()}` };
    }
    if (signal.aborted) {
      await emit?.(partOf(result));
      const lines = [`(stopped) ${done} of ${times} are done, the others were not tried`];
      return {
        lines,
        json: { stopped: true, done, of: times },
        exit: exit === 0 ? 1 : exit,
        trailer: spent(),
      };
    }
    await emit?.(partOf(result));
  }
}

function partOf({ lines, json, ...result }: CommandResult): {
  lines: readonly string[];
  json: unknown;
  raw: string;
} {
  return { lines, json, raw: formatForPipe({ lines, json, ...result }) };
}

/**
 * `3) OK rev 12 …` on a terminal. Output to a pipe has no numbers, but each result ends with a line
 * break.
 */
function numberResult(
  { trailer, storedValue, showsChanges, ...result }: CommandResult,
  number: number,
  of: number,
): CommandResult {
  const label = `${String(number).padStart(String(of).length)}) `;
  const [first = '', ...others] = result.lines;
  const remark = trailer === undefined ? '' : `  ${trailer}`;
  const lines =
    others.length === 0
      ? [`${label}${first}${remark}`]
      : [
          `${label}${first}`,
          ...others.map((line) => ' '.repeat(label.length) + line),
          ...(remark === '' ? [] : [remark]),
        ];

  const raw = result.raw ?? formatForPipe(result);
  return { ...result, lines, raw: raw === '' || raw.endsWith('\n') ? raw : `${raw}\n` };
}
