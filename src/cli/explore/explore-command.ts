/**
 * `explore -- COMMAND`: runs a program once to record its requests, and then again with faults at
 * them.
 */

import { assertUnix } from '../../base/platform.ts';
import { textPrefixOfWidth } from '../../base/text/cell-width.ts';
import { UsageError } from '../../base/usage-error.ts';
import { parseChoice } from '../../commands/flag.ts';
import { installInterruptHandler } from '../../commands/terminal/interrupt.ts';
import type { CliCommandInvocation } from '../../commands/terminal/io.ts';
import { printLinesOrJson } from '../../commands/terminal/print.ts';
import { StatusLine } from '../../commands/terminal/status-line.ts';
import { type Fault, type FaultKind, kindsOf, parseFaults } from '../../lab/explore/faults.ts';
import { CommandSearch, type CommandSearchOptions, type Finding } from './command-search.ts';
import { DEFAULT_TIMEOUT_MS, formatCoverage } from './report.ts';
import { ANY_WRITE } from './request-injector.ts';
import { runTrial } from './trial.ts';

const EXIT_CODES = { passed: 0, incomplete: 1, unusable: 1, failed: 5, interrupted: 130 } as const;

type Invocation = CliCommandInvocation<'explore'>;

export async function runExploreCommand({ args, flags, globals, io }: Invocation): Promise<number> {
  assertUnix('The command explore');
  const kinds = parseKinds(flags);
  const replay = parseReplay(flags);
  const interrupt = installInterruptHandler({ finishing: 'stopping the programs and nodes' });
  const status = new StatusLine(io.err, globals.quiet || globals.json);

  // Keys may have wide characters, and a line that wraps could not be erased.
  const shorten = (line: string): string =>
    status.isLive ? textPrefixOfWidth(line, (io.err.columns || 80) - 1) : line;
  const setting = {
    ...flags,
    command: args,
    timeoutMs: flags.timeout ?? DEFAULT_TIMEOUT_MS,
    signal: interrupt.signal,
  };

  using search = new CommandSearch(setting, {
    kinds,
    maxRuns: flags.maxRuns,
    combinations: flags.combinations,
    runTrial: (faults) => runTrial(setting, faults),
    onRun: (text, places) => status.show(shorten(text), formatCoverage(places).map(shorten)),
  });

  let finding: Finding;
  try {
    finding = await (replay === null ? search.find() : search.replay(replay));
  } catch (error) {
    if (!interrupt.signal.aborted) throw error;
    finding = search.describeInterruption();
  } finally {
    status.end();
    interrupt.done();
  }

  const { failure = null, lines, verdict } = finding;
  await printLinesOrJson(io, globals, lines, {
    verdict,
    message: lines[0],
    ...search.tally,
    failure,
  });

  return EXIT_CODES[verdict];
}

function parseKinds({ faults, restart }: Invocation['flags']): CommandSearchOptions['kinds'] {
  if (faults === null) return kindsOf('command');
  const kinds = faults
    .split(',')
    .map((word) => parseChoice(word.trim(), '--faults', kindsOf('command')));
  if (!restart) refuseCrashes(kinds);
  return kinds;
}

function parseReplay({ only, replay, restart }: Invocation['flags']): readonly Fault[] | null {
  if (replay === null) {
    return only === null ? null : [{ kind: 'lose-reply', target: ANY_WRITE, number: only }];
  }
  if (only !== null) {
    throw new UsageError('--only and --replay both choose the run', { next: 'give one of them' });
  }

  const faults = parseFaults(replay, 'command');
  if (faults === null) {
    throw new UsageError('--replay takes the text that a failure prints', {
      next: "for example: --replay 'lose-request at put:jobs/#2'",
    });
  }

  if (!restart) refuseCrashes(faults.map(({ kind }) => kind));
  return faults;
}

function refuseCrashes(kinds: readonly FaultKind[]): void {
  if (kinds.includes('crash') || kinds.includes('crash-before')) {
    throw new UsageError('a crash needs --restart', {
      next: 'add it if the program may be killed and started again',
    });
  }
}
