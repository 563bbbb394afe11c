/** `explore -- COMMAND`: runs a program once to record its writes, and then once for each write with the reply to it lost. */
import { formatDuration } from '../../base/text/duration.ts';
import { quoteForPosixShell } from '../../base/text/quote.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import { FAULT_MARK } from '../../lab/explore/faults.ts';
import { installInterruptHandler } from '../../ops/terminal/interrupt.ts';
import type { CliCommandInvocation } from '../../ops/terminal/io.ts';
import { printLinesOrJson } from '../../ops/terminal/print.ts';
import { StatusLine } from '../../ops/terminal/status-line.ts';
import { MAX_WRITE_NUMBER } from '../../store/fault/plan-limits.ts';
import { type ProcessOutcome, runTrial, type Trial, type TrialSetting } from './trial.ts';

const EXIT_CODES = { passed: 0, incomplete: 1, unusable: 1, failed: 5, interrupted: 130 } as const;
const DEFAULT_TIMEOUT_MS = 60_000;
const SHOWN_OUTPUT_LINES = 12;
/** The report shows this many writes before and after the fault. */
const SHOWN_WRITES = 10;

interface Finding {
  readonly verdict: keyof typeof EXIT_CODES;
  readonly lines: readonly string[];
  readonly failure?: Trial & { readonly write: number | null; readonly repeat: string | null };
}

/** What the search has done so far. */
interface Tally {
  /** The runs that have finished. */
  runs: number;
  writes: readonly string[];
  tried: number;
  /** The writes that their run did not make, so that no fault struck. */
  readonly missed: number[];
}

type Invocation = CliCommandInvocation<'explore'>;

export async function runExploreCommand(invocation: Invocation): Promise<number> {
  const { args, flags, globals, io } = invocation;
  const interrupt = installInterruptHandler();
  const status = new StatusLine(io.err, globals.quiet || globals.json);
  const { check, nodes, prefix, setup, timeout } = flags;
  const setting = {
    command: args,
    setup,
    check,
    prefix,
    nodes,
    timeoutMs: timeout ?? DEFAULT_TIMEOUT_MS,
    signal: interrupt.signal,
  };
  const tally: Tally = { runs: 0, writes: [], tried: 0, missed: [] };
  let finding: Finding;
  try {
    finding = await search(setting, flags, tally, (text) => status.show(text));
  } catch (error) {
    if (!interrupt.signal.aborted) throw error;
    finding = { verdict: 'interrupted', lines: [describeInterruption(tally)] };
  } finally {
    status.end();
    interrupt.done();
  }
  const { failure = null, lines, verdict } = finding;
  await printLinesOrJson(io, globals, lines, { verdict, message: lines[0], ...tally, failure });
  return EXIT_CODES[verdict];
}

async function search(
  setting: TrialSetting,
  flags: Invocation['flags'],
  tally: Tally,
  show: (text: string) => void,
): Promise<Finding> {
  const { maxRuns, only } = flags;
  const run = async (nth: number | null): Promise<Trial> => {
    const trial = await runTrial(setting, nth);
    tally.runs += 1;
    return trial;
  };
  show(only === null ? 'Running without faults, to record the writes' : `Losing the reply to write ${only}`);
  const first = await run(only);
  tally.writes = first.writes;
  if (only !== null) {
    if (first.writes.length < only)
      return unusable(`The command made only ${formatCountWithNoun(first.writes.length, 'write')}.`, first);
    tally.tried = 1;
    if (first.failed !== null) return describeFailure(setting, first, first.failed, only, tally);
    return { verdict: 'passed', lines: [`The run passed with the reply to write ${only} lost: ${first.writes[only - 1]}.`] };
  }
  if (first.writes.length >= MAX_WRITE_NUMBER)
    return unusable(`The command makes ${MAX_WRITE_NUMBER} writes or more. Select fewer with --prefix.`, first);
  if (first.failed !== null) return unusable(`Without any fault, ${describeOutcome(first.failed, setting)}.`, first);
  if (first.writes.length === 0) {
    const scope = setting.prefix === null ? '' : ` under ${setting.prefix}`;
    return unusable(`The command made no write${scope}. It must take the cluster's address from ETCDCTL_ENDPOINTS.`, first);
  }
  for (const [at, write] of first.writes.slice(0, maxRuns - 1).entries()) {
    show(`Losing the reply to write ${at + 1} of ${first.writes.length}: ${write}`);
    const trial = await run(at + 1);
    if (trial.writes.length <= at) tally.missed.push(at + 1);
    else tally.tried += 1;
    if (trial.failed === null) continue;
    if (trial.writes.length > at) return describeFailure(setting, trial, trial.failed, at + 1, tally);
    return unusable(
      `In run ${tally.runs}, before any fault, ${describeOutcome(trial.failed, setting)}. It passed in run 1.`,
      trial,
    );
  }
  const cut = first.writes.length >= maxRuns ? [`The search was CUT SHORT by --max-runs ${maxRuns}.`] : [];
  const missed =
    tally.missed.length > 0 ? [`The command is not deterministic: it did not make write ${tally.missed.join(', ')} again.`] : [];
  return {
    verdict: tally.tried === first.writes.length ? 'passed' : 'incomplete',
    lines: [describeCoverage(tally), ...cut, ...missed],
  };
}

function describeCoverage({ runs, tried, writes }: Tally): string {
  return `No failure in ${formatCountWithNoun(runs, 'run')}, which lost the replies to ${tried} of ${formatCountWithNoun(writes.length, 'write')}.`;
}

export function describeInterruption(tally: Tally): string {
  return tally.tried === 0 ? 'Interrupted before any run with a fault had finished.' : `Interrupted. ${describeCoverage(tally)}`;
}

/** A package manager puts a project's programs on the PATH of its own children only, so the user's shell needs `npx`. */
export function wordsToStartProgram(env: NodeJS.ProcessEnv, script = ''): readonly string[] {
  const isInProject = env['npm_execpath'] !== undefined || script.includes('node_modules/.bin/');
  return isInProject ? ['npx', 'raftkv-tui'] : ['raftkv-tui'];
}

function unusable(reason: string, trial: Trial): Finding {
  return { verdict: 'unusable', lines: [reason, ...describeOutputs(trial)], failure: { ...trial, write: null, repeat: null } };
}

function describeOutcome({ exitCode, step, timedOut }: ProcessOutcome, { timeoutMs }: TrialSetting): string {
  if (timedOut) return `the ${step} did not finish within ${formatDuration(timeoutMs)}`;
  return exitCode === null ? `the ${step} was ended by a signal` : `the ${step} failed with exit code ${exitCode}`;
}

function describeOutputs({ steps }: Trial): readonly string[] {
  return steps.flatMap(({ output, step }) => {
    const lines = output.trimEnd().split(/\r?\n/).slice(-SHOWN_OUTPUT_LINES);
    return output.trim() === '' ? [] : ['', `The ${step} printed:`, ...lines.map((line) => `  ${line}`)];
  });
}

function describeFailure(setting: TrialSetting, trial: Trial, failed: ProcessOutcome, write: number, { runs }: Tally): Finding {
  const { check, command, nodes, prefix, setup, timeoutMs } = setting;
  const given = {
    setup,
    check,
    prefix,
    nodes: nodes === 1 ? null : nodes,
    timeout: timeoutMs === DEFAULT_TIMEOUT_MS ? null : formatDuration(timeoutMs),
    only: write,
  };
  const flags = Object.entries(given).flatMap(([name, value]) => (value === null ? [] : [`--${name}`, String(value)]));
  const program = wordsToStartProgram(process.env, process.argv[1]);
  const repeat = [...program, 'explore', ...flags, '--', ...command].map(quoteForPosixShell).join(' ');
  const rows = trial.writes.flatMap((text, at) => {
    if (Math.abs(at + 1 - write) > SHOWN_WRITES) return [];
    const row = `${String(at + 1).padStart(3)}  ${text}`;
    return at + 1 === write ? `${FAULT_MARK} ${row}: it is committed, but the reply is lost` : `   ${row}`;
  });
  const advice =
    check === null && !failed.timedOut ? ['If the command may give up after an error, judge its keys with --check.'] : [];
  const lines = [
    `When the reply to write ${write} was lost, ${describeOutcome(failed, setting)}. Found in run ${runs}.`,
    '',
    ...rows,
    ...describeOutputs(trial),
    '',
    `Repeat only this run:  ${repeat}`,
    ...advice,
  ];
  return { verdict: 'failed', lines, failure: { ...trial, write, repeat } };
}
