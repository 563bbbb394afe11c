/** The text of the command's findings. */
import { findOwnCommand, isExecutable } from '../../base/package-files.ts';
import { measureTextWidth } from '../../base/text/cell-width.ts';
import { alignTextColumns } from '../../base/text/columns.ts';
import { formatDuration } from '../../base/text/duration.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { quoteForPosixShell } from '../../base/text/quote.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import { listPlaces, type Mark, type PlaceCoverage } from '../../lab/explore/coverage.ts';
import { FAULT_KINDS, FAULT_MARK, type Fault, formatFaults } from '../../lab/explore/faults.ts';
import { ANY_WRITE, MAX_REPETITIONS } from './request-injector.ts';
import type { ProcessOutcome } from './step-process.ts';
import type { TrialResult, TrialSetting } from './trial.ts';

export const DEFAULT_TIMEOUT_MS = 60_000;
/** The report shows this many requests before and after a fault. */
const SHOWN_REQUESTS = 10;
const MARKS: Readonly<Record<Mark, readonly [glyph: string, meaning: string]>> = {
  passed: ['✓', 'passed'],
  'gave-up': ['e', 'ended with an allowed error'],
  failed: ['✗', 'failed'],
  untried: ['·', 'not tried'],
};

/** A kind with a hyphen takes both lines of the head, which keeps the table narrow. */
export function formatCoverage(places: readonly PlaceCoverage[]): readonly string[] {
  if (places.length === 0) return [];
  const kinds = FAULT_KINDS.filter((kind) => places.some(({ faults }) => kind in faults));
  const heads = kinds.map((kind) => ['', ...kind.split(/(?<=-)/)].slice(-2));
  const glyphOf = (mark: Mark | undefined): string => (mark === undefined ? '' : MARKS[mark][0]);
  const used = new Set<string>(places.flatMap(({ faults }) => Object.values(faults)));
  const legend = Object.entries(MARKS).flatMap(([mark, words]) =>
    used.has(mark) ? words.join(' ') : [],
  );

  const table = alignTextColumns(
    [
      ['', ...heads.map(([first = '']) => first)],
      ['place', ...heads.map(([, second = '']) => second)],
      ...places.map(({ place, faults }) => [place, ...kinds.map((kind) => glyphOf(faults[kind]))]),
    ],
    [],
    measureTextWidth,
  );

  return [...table.filter((line) => line !== ''), legend.join('   ')];
}

export function formatRequests({ requests }: TrialResult): readonly string[] {
  const struck = requests.flatMap(({ faults }, at) => (faults.length > 0 ? at : []));
  const shown = requests.filter((_, at) =>
    struck.some((other) => Math.abs(at - other) <= SHOWN_REQUESTS),
  );

  const rows = shown.map(({ atMs, connection, faults, text }) => [
    formatPreciseTime(atMs),
    String(connection),
    [text.replace(/ by anonymous$/, ''), ...faults].join(': '),
  ]);

  return alignTextColumns([['time', 'connection', 'request'], ...rows], [0]).map(
    (line, at) => `${shown[at - 1]?.faults.length ? FAULT_MARK : '  '} ${line}`,
  );
}

export function describePlaces({ requests }: TrialResult): readonly string[] {
  const last = new Map(requests.map(({ place, number }) => [place, `  ${place}#${number}`]));
  return last.size === 0 ? [] : ['Its last request at each place was:', ...last.values()];
}

export function describeSkipped({
  skipped: { outsidePrefix, repeated },
}: TrialResult): readonly string[] {
  const describe = (places: ReadonlySet<string>, start: string): readonly string[] =>
    places.size === 0 ? [] : [`${start}: ${listPlaces([...places])}.`];
  return [
    ...describe(outsidePrefix, '--prefix has left out requests at'),
    ...describe(
      repeated,
      `Faults fit only the first ${formatWithCommas(MAX_REPETITIONS)} requests at`,
    ),
  ];
}

export function describeOutcome(
  { exitCode, step, timedOut }: ProcessOutcome,
  { timeoutMs }: TrialSetting,
): string {
  if (timedOut) return `the ${step} did not finish within ${formatDuration(timeoutMs)} (--timeout)`;
  return exitCode === null
    ? `the ${step} was ended by a signal`
    : `the ${step} failed with exit code ${exitCode}`;
}

/** The files with the whole output of the steps, if a report shows only its end. */
export type OutputFiles = Readonly<Partial<Record<ProcessOutcome['step'], string>>>;

export function saveOutputs({ outputs }: TrialResult): OutputFiles {
  const cut = [...outputs].filter(([, output]) => output.isCut);
  return Object.fromEntries(cut.map(([step, output]) => [step, output.save(`${step}.log`)]));
}

export function describeOutputs({ outputs }: TrialResult, files: OutputFiles): readonly string[] {
  return [...outputs].flatMap(([step, { errorLine, lastLines }]) => {
    if (lastLines.length === 0) return [];

    const file = files[step];
    const indented = lastLines.map((line) => `  ${line}`);
    if (file === undefined) return ['', `The ${step} printed:`, ...indented];

    const isErrorHidden = errorLine !== null && !lastLines.includes(errorLine);
    return [
      '',
      `The ${step} printed:`,
      ...(isErrorHidden ? [`  ${errorLine}`] : []),
      '  …',
      ...indented,
      `Its whole output is in ${file}`,
    ];
  });
}

/**
 * A package manager puts a project's programs on the PATH of its own children only, so the user's
 * shell needs `npx`.
 */
export function wordsToStartProgram(env: NodeJS.ProcessEnv, script = ''): readonly string[] {
  if (isExecutable()) return [findOwnCommand(env)];
  const isInProject = env['npm_execpath'] !== undefined || script.includes('node_modules/.bin/');
  return isInProject ? ['npx', 'raftkv-tui'] : ['raftkv-tui'];
}

export function formatRepeatCommand(setting: TrialSetting, faults: readonly Fault[]): string {
  const { allowExit, check, command, driver, nodes, prefix, restart, setup, timeoutMs } = setting;
  const [first] = faults;
  const given = {
    setup,
    driver,
    check,
    prefix,
    'allow-exit': allowExit,
    nodes: nodes === 1 ? null : nodes,
    timeout: timeoutMs === DEFAULT_TIMEOUT_MS ? null : formatDuration(timeoutMs),
    ...(faults.length === 1 && first?.target === ANY_WRITE
      ? { only: first.number }
      : { replay: formatFaults(faults) }),
  };

  const flags = Object.entries(given).flatMap(([name, value]) =>
    value === null ? [] : [`--${name}`, String(value)],
  );

  const program = wordsToStartProgram(process.env, process.argv[1]);
  return [...program, 'explore', ...(restart ? ['--restart'] : []), ...flags, '--', ...command]
    .map(quoteForPosixShell)
    .join(' ');
}
