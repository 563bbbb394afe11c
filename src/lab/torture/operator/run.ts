/**
 * Plays the manual's procedures in a seeded order, and checks the cluster after each. The first
 * violation ends the run.
 */
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { createSeededRandom } from '../../../base/random.ts';
import { Operator } from './operator.ts';
import { init, PROCEDURES, type ProcedureName } from './procedures.ts';
import { Site } from './site.ts';

export interface OperatorOptions {
  readonly seed: number;
  readonly procedures: readonly ProcedureName[];
  /** How many procedures to play. None repeats before all were played. */
  readonly steps: number;
  readonly folder: string;
  readonly keep: boolean;
  readonly signal: AbortSignal;
  readonly onProcedure: (name: string) => void;
}

export interface OperatorReport {
  readonly seed: number;
  readonly verdict: 'held' | 'violated' | 'interrupted';
  /** In the order played. A violation belongs to the last. */
  readonly procedures: readonly string[];
  readonly violation: string | null;
  readonly acked: number;
  readonly interruptedCommands: number;
  readonly seconds: number;
}

export async function runOperator(options: OperatorOptions): Promise<OperatorReport> {
  const { folder, seed, signal } = options;
  const startedAt = performance.now();
  mkdirSync(folder, { recursive: true });
  const root = mkdtempSync(join(folder, 'site-'));
  const log = (line: string): void =>
    appendFileSync(join(folder, 'steps.log'), `${new Date().toISOString()} ${line}\n`);
  const op = new Operator(new Site(root, log, signal), createSeededRandom(seed), signal);
  const rounds = Math.ceil(options.steps / options.procedures.length);
  const schedule = Array.from({ length: rounds }, () => op.shuffle(options.procedures))
    .flat()
    .slice(0, options.steps);

  const procedures: string[] = [];
  let violation: string | null = null;
  try {
    for (const name of ['init', ...schedule] as const) {
      procedures.push(name);
      log(`== ${name}`);
      options.onProcedure(name);
      await (name === 'init' ? init : PROCEDURES[name])(op);
      await op.check();
    }
  } catch (error) {
    if (!signal.aborted) violation = errorMessageOf(error);
  } finally {
    await op.close();
  }

  if (violation === null && !options.keep) rmSync(root, { recursive: true });
  const withoutViolation = signal.aborted ? 'interrupted' : 'held';
  const verdict = violation === null ? withoutViolation : 'violated';
  const counts = { acked: op.programs.ackedWrites.size, interruptedCommands: op.interruptions };
  const report = {
    seed,
    verdict,
    procedures,
    violation,
    ...counts,
    seconds: (performance.now() - startedAt) / 1_000,
  } as const;

  writeFileSync(join(folder, 'report.json'), `${JSON.stringify(report, null, 2)}\n`);
  return report;
}
