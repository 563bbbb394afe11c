/**
 * `sh`: runs commands from one line (-c), from a pipe, or from an interactive shell on a terminal.
 */

import { isNonUtf8ByteText } from '../../base/byte-text.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { formatLine, type TypedFlags } from '../../base/text/advised-line.ts';
import type { ActiveFault, ClusterDriver } from '../cluster/driver.ts';
import { describeReadablePart } from '../cluster/readable-prefixes.ts';
import type { CommandResult } from '../commands/command.ts';
import { toLastFailure } from '../commands/failure.ts';
import { withFullWidthAdvice } from '../commands/full-width.ts';
import { type Journal, labelOfLine, updateJournal } from '../commands/keys/change/journal.ts';
import { createOutputFormatSetting } from '../commands/output.ts';
import type { LastFailure } from '../explain/explanation-context.ts';
import { installInterruptHandler } from '../terminal/interrupt.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printCommandResult, printPartialResult } from '../terminal/print.ts';
import { ProgressBar } from '../terminal/progress-bar.ts';
import { shellHistoryPath } from '../terminal/settings-file.ts';
import { readLines } from '../terminal/standard-input.ts';
import { runShellLine } from './run-line.ts';

export async function runClusterShellCommand(
  invocation: CliCommandInvocation<'sh'>,
): Promise<number> {
  const { io, globals, flags } = invocation;
  const lines = flags.command;
  const interactive =
    lines.length === 0 &&
    io.input.isTTY === true &&
    io.out.isTTY === true &&
    io.env['TERM'] !== 'dumb';

  const driver = await io.open(globals, { watch: interactive });
  try {
    await driver.refresh(1_000);
    if (interactive) {
      const limited = describeReadablePart(driver.status().limitedToken);
      if (limited !== null) io.err.write(`${escapeForTerminal(limited)}\n`);
      const { ShellSession } = await import('./shell-session.ts');
      return await new ShellSession(io, globals, driver, shellHistoryPath(io.env)).run();
    }
    const before = new Set(driver.status().faults.map(({ id }) => id));
    const exit = await runScript(invocation, driver, lines);
    const left = driver
      .status()
      .faults.filter(({ id, until }) => until === null && !before.has(id));
    if (left.length > 0 && !globals.quiet) {
      io.err.write(`${escapeForTerminal(activeFaultsNotice(left, globals.clusterFlags))}\n`);
    }
    return exit;
  } finally {
    await driver.close();
  }
}

function activeFaultsNotice(faults: readonly ActiveFault[], flags: TypedFlags): string {
  const [only, ...others] = faults;
  const listed = faults.map(({ id, label }) => `${id} (${label})`).join(', ');
  return others.length === 0
    ? `fault ${listed} stays active. To end it: ${formatLine('argv', `fault heal ${only?.id}`, [], flags)}`
    : `faults ${listed} stay active. To end all: ${formatLine('argv', 'fault heal', [], flags)}`;
}

/**
 * Runs the `given` lines, or reads standard input. Resolves with the exit code of the first that
 * failed.
 */
async function runScript(
  { io, globals }: CliCommandInvocation<'sh'>,
  driver: ClusterDriver,
  given: readonly string[],
): Promise<number> {
  const interrupt = installInterruptHandler();
  const output = createOutputFormatSetting(globals);
  let lastFailure: LastFailure | null = null;
  let journal: Journal = [];
  let exit = 0;
  try {
    for await (const line of given.length === 0 ? readLines(io.input, interrupt.signal) : given) {
      const text = line.trim();
      if (interrupt.signal.aborted || text === 'quit' || text === 'exit') break;
      const result = await runShellLine(line, {
        driver,
        marked: [],
        cursor: null,
        clusterFlags: globals.clusterFlags,
        startProgress: () => new ProgressBar(io.err, globals.quiet),
        warn: (warning) => void io.err.write(`warning: ${escapeForTerminal(warning)}\n`),
        signal: interrupt.signal,
        output,
        lastFailure,
        journal,
        emit: (part) => printPartialResult(io, globals, part),
      });
      journal = updateJournal(journal, labelOfLine(line), result);
      lastFailure = toLastFailure(line, result, Date.now()) ?? lastFailure;
      if (result.lines.length === 0 && result.json === null) continue;
      const code = await printCommandResult(
        io,
        globals,
        withFinalNewline(withFullWidthAdvice(result, line)),
      );
      if (exit === 0) exit = code;
    }
    return interrupt.signal.aborted && exit === 0 ? 1 : exit;
  } finally {
    interrupt.done();
  }
}

/**
 * Ends a text value with a newline, so that the next output begins on its own line. Binary values
 * are not changed.
 */
function withFinalNewline(result: CommandResult): CommandResult {
  const { raw = '' } = result;
  if (raw === '' || raw.endsWith('\n') || isNonUtf8ByteText(raw)) return result;
  return { ...result, raw: `${raw}\n` };
}
