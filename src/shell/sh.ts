/**
 * `sh`: runs commands from one line (-c), from a pipe, or from an interactive shell on a terminal.
 */

import { isNonUtf8ByteText } from '../base/byte-text.ts';
import { OutputError } from '../base/output-error.ts';
import { escapeForTerminal } from '../base/safe.ts';
import { formatLine, type TypedFlags } from '../base/text/advised-line.ts';
import { UsageError } from '../base/usage-error.ts';
import type { ActiveFault, ClusterDriver } from '../cluster/driver.ts';
import { describeReadablePart } from '../cluster/keys/readable-prefixes.ts';
import type { CommandContext, CommandResult } from '../commands/command.ts';
import type { Consent } from '../commands/consent.ts';
import { failureOf, stopsScript, toLastFailure } from '../commands/failure.ts';
import { withFullWidthAdvice } from '../commands/full-width.ts';
import { type Journal, labelOfLine, updateJournal } from '../commands/keys/change/journal.ts';
import type { ClusterSwitch } from '../commands/other-clusters.ts';
import { createOutputFormatSetting } from '../commands/output.ts';
import { askConsent } from '../commands/terminal/ask.ts';
import { ClusterSession } from '../commands/terminal/cluster-session.ts';
import { type InterruptHandler, installInterruptHandler } from '../commands/terminal/interrupt.ts';
import type { CliCommandInvocation } from '../commands/terminal/io.ts';
import { ProgressBar } from '../commands/terminal/progress-bar.ts';
import { ResultPrinter } from '../commands/terminal/result-printer.ts';
import { shellHistoryPath } from '../commands/terminal/settings-file.ts';
import type { LastFailure } from '../explain/explanation-context.ts';
import { isComment } from './command-reader.ts';
import { isUseLine } from './line-kind.ts';
import { errorResult, runShellLine } from './run-line.ts';
import { readScript, type ScriptCommand, toGivenCommand, withLineNumber } from './script.ts';

const END_OF_INPUT_MS = 1_000;
const REFRESH_MS = 1_000;

export async function runClusterShellCommand(
  invocation: CliCommandInvocation<'sh'>,
): Promise<number> {
  const { io, globals, flags } = invocation;
  if (flags.stopOnError && flags.keepGoing) {
    throw new UsageError('-e and --keep-going exclude each other', {
      next: 'leave one of them out',
    });
  }

  const lines = flags.command;
  const interactive =
    lines.length === 0 &&
    io.input.isTTY === true &&
    io.out.isTTY === true &&
    io.env['TERM'] !== 'dumb';

  const options = {
    watch: interactive,
    prepare: (each: ClusterDriver) => each.refresh(REFRESH_MS),
  };
  const driver = await io.open(globals, { watch: interactive });
  const session = new ClusterSession(invocation, driver, options);
  try {
    await options.prepare(driver);
    if (!interactive) return await runScript(invocation, session, lines);

    const limited = describeReadablePart(driver.status().limitedToken);
    if (limited !== null) io.err.write(`${escapeForTerminal(limited)}\n`);
    const { ShellSession } = await import('./shell-session.ts');
    return await new ShellSession(io, globals, driver, shellHistoryPath(io.env), { session }).run();
  } finally {
    await session.close();
  }
}

/** The faults of a script outlast it, so it names them when it leaves their cluster. */
function reportFaultsOnLeave({ io, globals }: CliCommandInvocation, session: ClusterSession): void {
  const { driver, clusterFlags } = session;
  const before = new Set(driver.status().faults.map(({ id }) => id));
  session.onLeave(() => {
    const left = driver
      .status()
      .faults.filter(({ id, until }) => until === null && !before.has(id));
    if (left.length > 0 && !globals.quiet) {
      io.err.write(`${escapeForTerminal(activeFaultsNotice(left, clusterFlags))}\n`);
    }
  });
}

function activeFaultsNotice(faults: readonly ActiveFault[], flags: TypedFlags): string {
  const [only, ...others] = faults;
  const listed = faults.map(({ id, label }) => `${id} (${label})`).join(', ');
  return others.length === 0
    ? `fault ${listed} stays active. To end it: ${formatLine('argv', `fault heal ${only?.id}`, [], flags)}`
    : `faults ${listed} stay active. To end all: ${formatLine('argv', 'fault heal', [], flags)}`;
}

/**
 * Runs the `given` commands, or reads standard input. Resolves with the exit code of the first
 * failure. Without one, it is 3 if any command has answered with that code.
 */
async function runScript(
  invocation: CliCommandInvocation<'sh'>,
  session: ClusterSession,
  given: readonly string[],
): Promise<number> {
  const { io, globals, flags } = invocation;
  const interrupt = installInterruptHandler({ finishing: 'finishing the current command' });
  const stopsReading = whenToStopReading(interrupt);
  const output = createOutputFormatSetting(globals);
  const printer = new ResultPrinter(io, globals);
  const consent: Consent = (question) =>
    askConsent({ io, globals }, question, {
      name: session.driver.status().name,
      signal: interrupt.signal,
      next: 'to confirm, run the script with sh --yes',
    });
  const commands =
    given.length === 0 ? readScript(io.input, stopsReading) : given.map(toGivenCommand);
  let lastFailure: LastFailure | null = null;
  let journal: Journal = [];
  let exit = 0;
  let position = 'before its first command';
  let count = 0;
  const failUnfinished = async (): Promise<number> => {
    const cause = await describeInterruption(interrupt);
    io.err.write(`raftkv-tui: the script was interrupted ${position}${cause}\n`);
    return exit === 0 || exit === 3 ? 1 : exit;
  };
  const clusterSwitch: ClusterSwitch = {
    describeLoss: () => null,
    use: async (name, signal) => {
      const warnings = await session.use(name, signal);
      journal = [];
      lastFailure = null;
      reportFaultsOnLeave(invocation, session);
      return warnings;
    },
  };

  reportFaultsOnLeave(invocation, session);
  try {
    for await (const command of commands) {
      const { text, line, refusal } = command;
      count += 1;
      if (['quit', 'exit'].includes(text.trim())) break;
      if (refusal === null && (text.trim() === '' || isComment(text))) continue;
      if (interrupt.signal.aborted) return await failUnfinished();

      const context: CommandContext = {
        driver: session.driver,
        marked: [],
        cursor: null,
        clusterFlags: session.clusterFlags,
        clusters: session.clusters,
        clusterSwitch,
        startProgress: () => new ProgressBar(io.err, globals.quiet),
        consent,
        signal: interrupt.signal,
        output,
        lastFailure,
        journal,
        ...printer.context,
      };
      const result =
        refusal === null ? await runShellLine(text, context) : errorResult(text, refusal, line);

      position = describePosition(line, count, interrupt.signal);
      journal = updateJournal(journal, labelOfLine(text), result);
      lastFailure = toLastFailure(text, result, Date.now()) ?? lastFailure;
      if (result.lines.length > 0 || result.json !== null) {
        const advised = withLineNumber(withFullWidthAdvice(result, text), line);
        await printer.print(withFinalNewline(advised));
      }

      exit = combineExitCodes(exit, result);
      const stop = describeStop(command, result, flags.keepGoing);
      if (stop === null) continue;
      if (given.length !== 1) io.err.write(`raftkv-tui: ${stop}\n`);
      return exit;
    }
    return stopsReading.aborted ? await failUnfinished() : exit;
  } finally {
    interrupt.done();
  }
}

/**
 * A script that has lost its reader is complete if no command follows, so its input gets a moment
 * to end. A signal stops the reading at once.
 */
function whenToStopReading({ interrupted }: InterruptHandler): AbortSignal {
  const reading = new AbortController();
  void interrupted.then((signal) => {
    if (signal === 'SIGPIPE') setTimeout(() => reading.abort(), END_OF_INPUT_MS).unref();
    else reading.abort();
  });
  return reading.signal;
}

/** Where a script stands when its command number `count` has returned. */
function describePosition(line: number | null, count: number, signal: AbortSignal): string {
  const place = line === null ? `command ${count}` : `line ${line}`;
  return `${signal.aborted ? 'at' : 'after'} ${place}`;
}

/** Other losses of the output are reported when the process ends. */
async function describeInterruption({ interrupted, signal }: InterruptHandler): Promise<string> {
  const { reason } = signal;
  if (!(reason instanceof OutputError)) return ` by ${await interrupted}`;
  return reason.kind === 'closed' ? `; ${reason.message}` : '';
}

/** A caller takes 3 for an answer, so a script with a failure never exits with it. */
function combineExitCodes(soFar: number, result: CommandResult): number {
  if (soFar !== 0 && soFar !== 3) return soFar;
  if (!stopsScript(result)) return Math.max(soFar, result.exit);
  return result.exit === 3 ? 1 : result.exit;
}

/** What standard error says if the script stops after this command; null if it continues. */
function describeStop(
  { text, line, isEndInDoubt }: ScriptCommand,
  result: CommandResult,
  keepsGoing: boolean,
): string | null {
  const stopped = `stopped at ${line === null ? 'the command that failed' : `line ${line}`}`;
  if (isEndInDoubt && failureOf(result)?.kind === 'USAGE') {
    return `${stopped}, because the end of its value is unknown`;
  }
  if (stopsScript(result) && isUseLine(text)) {
    return `${stopped}, because the cluster was not switched`;
  }
  return stopsScript(result) && !keepsGoing ? stopped : null;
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
