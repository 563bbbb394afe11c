/** The JSON document of one benchmark: its options, the machine and the results. */

import { cpus } from 'node:os';
import { z } from 'zod';
import { BENCH_MIXES } from '../../commands/programs/lab.ts';

const amount = z.number().min(0);

/**
 * The options of a benchmark. The results of two benchmarks are compared only when all options are
 * equal.
 */
const BenchmarkLoadSettings = z.object({
  mix: z.enum(BENCH_MIXES),
  clients: z.int(),
  connections: z.int(),
  rate: z.int().nullable(),
  valueSize: z.int(),
  keys: z.int(),
  nodes: z.int(),
  readFrom: z.enum(['leader', 'any']),
});
export type BenchmarkLoadSettings = z.infer<typeof BenchmarkLoadSettings>;

const Usage = z.object({
  node: z.string().nullable(),
  role: z.string(),
  coreShare: amount.nullable(),
  microsPerOperation: amount.nullable(),
  memoryBytes: amount.nullable(),
});

export const BenchmarkResult = z.object({
  ...BenchmarkLoadSettings.shape,
  machine: z.object({ cores: z.int(), model: z.string(), node: z.string() }),
  operations: amount,
  seconds: amount,
  throughput: amount,
  latencyMs: z.object({
    mean: amount,
    p50: amount,
    p90: amount,
    p99: amount,
    'p99.9': amount,
    'p99.99': amount,
    max: amount,
  }),
  neverSent: amount,
  latenessMs: z.object({ p50: amount, p99: amount, max: amount }),
  errors: z.record(z.string(), amount),
  usage: z.array(Usage),
  rolesChanged: z.boolean(),
  slices: z.array(z.object({ perSecond: amount, p99Ms: amount })),
});
export type BenchmarkResult = z.infer<typeof BenchmarkResult>;

export const LATENCY_PERCENTILES: readonly (readonly [
  keyof BenchmarkResult['latencyMs'],
  number,
])[] = [
  ['p50', 0.5],
  ['p90', 0.9],
  ['p99', 0.99],
  ['p99.9', 0.999],
  ['p99.99', 0.9999],
];

export function describeLocalMachine(): BenchmarkResult['machine'] {
  const all = cpus();
  return { cores: all.length, model: all[0]?.model ?? 'unknown', node: process.version };
}

/**
 * Describes each option that differs between two benchmarks, with both values; empty if all are
 * equal.
 */
export function differingOptions(
  one: BenchmarkLoadSettings,
  other: BenchmarkLoadSettings,
): readonly string[] {
  return (Object.keys(BenchmarkLoadSettings.shape) as (keyof BenchmarkLoadSettings)[])
    .filter((name) => one[name] !== other[name])
    .map((name) => `${name} ${one[name] ?? 'unlimited'} instead of ${other[name] ?? 'unlimited'}`);
}
