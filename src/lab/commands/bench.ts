/** `bench`: reads the options, runs the benchmark and prints its report. */

import { accessSync, constants, existsSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { LIMITS } from '../../base/limits.ts';
import { isUtf8Locale } from '../../base/platform.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import { stringifyTerminalSafeJson } from '../../commands/render-result.ts';
import { installInterruptHandler } from '../../commands/terminal/interrupt.ts';
import type { CliCommandInvocation } from '../../commands/terminal/io.ts';
import { printLinesOrJson } from '../../commands/terminal/print.ts';
import { ProgressBar } from '../../commands/terminal/progress-bar.ts';
import { confirmReplacement } from '../../commands/transfer/replaced-file.ts';
import type { BenchmarkMeasurements } from '../bench/benchmark-recorder.ts';
import {
  assertSameBenchmarkLoad,
  computeBenchmarkRatios,
  formatBenchmarkComparison,
  readBenchmarkBaseline,
} from '../bench/compare.ts';
import { type BenchmarkOptions, prefillBenchmarkKeys, runBenchmarkLoad } from '../bench/load.ts';
import { formatBenchmarkReport } from '../bench/report.ts';
import { ResourceUsageMeter, type ResourceUsageReport } from '../bench/resource-usage-meter.ts';
import {
  type BenchmarkLoadSettings,
  type BenchmarkResult,
  describeLocalMachine,
  LATENCY_PERCENTILES,
} from '../bench/result.ts';

export async function runBenchmarkCommand(
  invocation: CliCommandInvocation<'bench'>,
): Promise<number> {
  const { io, globals, flags } = invocation;
  const interrupt = installInterruptHandler({ finishing: 'finishing the benchmark' });
  const drivers: ClusterDriver[] = [];
  const progress = new ProgressBar(io.err, globals.quiet);
  try {
    const { connections, compare: baselineFile, out, warmUp, valueSize, ...rest } = flags;
    const load = {
      ...rest,
      warmUpSeconds: warmUp,
      valueBytes: valueSize,
      signal: interrupt.signal,
    };
    if (out !== null) {
      await confirmReplacement(invocation, out, 'a measurement', { signal: interrupt.signal });
      checkWritable(out);
    }
    checkValueSize(load);
    const baseline = baselineFile === null ? null : readBenchmarkBaseline(baselineFile);
    const first = await io.open(globals, { watch: false });
    drivers.push(first);
    for (let i = 1; i < connections; i += 1) drivers.push(await io.open(globals, { watch: false }));
    const requested = loadSettings(load, connections, first.status().nodes.length);
    if (baseline !== null && baselineFile !== null) {
      assertSameBenchmarkLoad(requested, baseline, baselineFile);
    }
    const { measured, usage } = await measure(drivers, first, load, progress);
    progress.end();
    const result = resultOf(requested, measured, usage);
    const compared =
      baseline === null
        ? {}
        : { comparedWith: baselineFile, ratios: computeBenchmarkRatios(result, baseline) };
    if (out !== null) writeFileSync(out, `${stringifyTerminalSafeJson(result)}\n`);
    const lines = formatBenchmarkReport(result, measured, !isUtf8Locale(io.env));
    const ratioLines =
      baseline === null || baselineFile === null
        ? []
        : ['', ...formatBenchmarkComparison(result, baseline, baselineFile)];
    const saved = out === null ? [] : [`saved in ${out}`];
    await printLinesOrJson(io, globals, [...lines, ...ratioLines, ...saved], {
      ...result,
      ...compared,
    });
    return result.operations > 0 ? 0 : 4;
  } finally {
    progress.end();
    interrupt.done();
    await Promise.all(drivers.map((driver) => driver.close()));
  }
}

function checkWritable(file: string): void {
  const refusal = new UsageError(`${file} cannot be written`, {
    next: 'give --out a file in a folder that exists and is writable',
  });
  try {
    accessSync(existsSync(file) ? file : `${dirname(file)}/`, constants.W_OK);
  } catch {
    throw refusal;
  }
  if (statSync(file, { throwIfNoEntry: false })?.isDirectory()) throw refusal;
}

function checkValueSize({ mix, valueBytes }: BenchmarkOptions): void {
  const max = (LIMITS.recordBytes - LIMITS.keyBytes) / 2;
  if (mix === 'txn' && valueBytes > max) {
    throw new UsageError('two values of this size do not fit into one transaction', {
      next: `--value-size ${max} at most`,
    });
  }
}

async function measure(
  drivers: readonly ClusterDriver[],
  first: ClusterDriver,
  load: BenchmarkOptions,
  progress: ProgressBar,
): Promise<{
  readonly measured: BenchmarkMeasurements;
  readonly usage: ResourceUsageReport | null;
}> {
  if (load.mix !== 'put') {
    await prefillBenchmarkKeys(first.kv, load, (done) =>
      progress.update({ done, total: load.keys, count: done, noun: 'keys filled in' }),
    );
  }

  const meter = new ResourceUsageMeter(first);
  const total = (load.seconds + load.warmUpSeconds) * 1_000;
  const measured = await runBenchmarkLoad(
    drivers.map((driver) => driver.kv),
    load,
    {
      progress: (done, count) => progress.update({ done, total, count, noun: 'operations' }),
      measured: (_, completed) => meter.poll(completed),
    },
  );

  return { measured, usage: meter.report() };
}

function loadSettings(
  { clients, keys, mix, rate, readFrom = 'leader', valueBytes }: BenchmarkOptions,
  connections: number,
  nodes: number,
): BenchmarkLoadSettings {
  return { mix, clients, connections, rate, valueSize: valueBytes, keys, nodes, readFrom };
}

function resultOf(
  requested: BenchmarkLoadSettings,
  measured: BenchmarkMeasurements,
  usage: ResourceUsageReport | null,
): BenchmarkResult {
  const { errors, latency, lateness, neverSent, operations, perSecond, seconds, slices } = measured;
  const at = Object.fromEntries(
    LATENCY_PERCENTILES.map(([name, fraction]) => [name, round(latency.percentile(fraction))]),
  );

  return {
    ...requested,
    machine: describeLocalMachine(),
    operations,
    seconds: round(seconds),
    throughput: Math.round(perSecond),
    latencyMs: {
      mean: round(latency.mean),
      ...at,
      max: round(latency.max),
    } as BenchmarkResult['latencyMs'],
    neverSent,
    latenessMs: {
      p50: round(lateness.percentile(0.5)),
      p99: round(lateness.percentile(0.99)),
      max: round(lateness.max),
    },
    errors: Object.fromEntries(errors),
    usage: [...(usage?.rows ?? [])],
    rolesChanged: usage?.rolesChanged ?? false,
    slices: slices.map((slice) => ({
      perSecond: round(slice.perSecond),
      p99Ms: round(slice.p99Ms),
    })),
  };
}

function round(value: number): number {
  return Math.round(value * 1_000) / 1_000;
}
