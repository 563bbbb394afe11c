import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { RUNS_FULL_SEARCHES } from './test/support/search-size.ts';

/** Long proofs on real processes. They run in full searches only. */
const LONG_TESTS = [
  'test/process/etcd-api{,-differential,-failures}.test.ts',
  'test/process/{etcd-driver,expiring-leases,faults,large-values,locks,members,operator-folder}.test.ts',
  'test/process/{admin-edges,copies,divergence,edges,guard,members-differ,new-disks,node-faults,repair,snapshots}.test.ts',
  'test/process/{etcd-cluster,etcd-operate,first-programs,install,lessons,one-url,operate,package,pipes,scenario,slow-start}.test.ts',
  'test/process/toolchain.test.ts',
];
/** Long proofs with bounds on rates or gaps, which hold for a cluster that has the machine to itself. */
const TIMED_TESTS = 'test/process/{blind-diagnosis,linearizable,outages,recovery,torture,year}.test.ts';
/** They run a second time in full searches on Linux, with the branches for macOS. */
const PORTABLE_TESTS = [
  'test/{store/storage/lock,store/storage/node-disk,ops/cluster/processes/processes}.test.ts',
  'test/{cli/client-library,ops/cluster/recovery/recover-cluster}.test.ts',
  'test/process/{readme,slow-start}.test.ts',
];
const NO_LEAKS = './test/support/no-leaks.ts';

/** Tests of the source, and of the built program on real processes and terminals. */
export default defineConfig({
  test: {
    reporters: ['default', './test/support/plain-line-reporter.ts'],
    projects: [
      {
        test: {
          name: 'unit',
          // More workers than processors, since some tests wait for timers.
          maxWorkers: availableParallelism() + 1,
          setupFiles: [NO_LEAKS, './test/support/seeded-properties.ts', './test/support/stored-values.ts'],
          // Bounds for what hangs, not for what is slow on a loaded machine.
          testTimeout: 60_000,
          expect: { poll: { timeout: 20_000 } },
          // Files share a worker's modules: each worker imports and compiles the source once.
          isolate: false,
          include: [
            'test/{base,store,client,check,ops,lab,console,cli,docs,museum,model,walks}/**/*.test.{ts,tsx}',
            'test/*.test.ts',
          ],
        },
      },
      {
        test: {
          name: 'process',
          setupFiles: [NO_LEAKS],
          include: ['test/process/**/*.test.ts', 'test/screens/**/*.test.ts'],
          exclude: RUNS_FULL_SEARCHES ? [TIMED_TESTS] : [TIMED_TESTS, ...LONG_TESTS],
          testTimeout: 90_000,
          hookTimeout: 60_000,
          isolate: false,
          // These mostly wait for elections and processes, but a cluster beside many others would be too slow.
          maxWorkers: 3,
          sequence: { groupOrder: 1 },
        },
      },
      {
        test: {
          name: 'portable',
          setupFiles: ['./test/support/as-macos.mjs', NO_LEAKS],
          include: RUNS_FULL_SEARCHES && process.platform === 'linux' ? PORTABLE_TESTS : [],
          testTimeout: 90_000,
          hookTimeout: 60_000,
          expect: { poll: { timeout: 20_000 } },
          maxWorkers: 3,
          sequence: { groupOrder: 1 },
        },
      },
      {
        test: {
          name: 'timed',
          setupFiles: [NO_LEAKS],
          include: RUNS_FULL_SEARCHES ? [TIMED_TESTS] : [],
          testTimeout: 90_000,
          hookTimeout: 60_000,
          maxWorkers: 1,
          sequence: { groupOrder: 2 },
        },
      },
    ],
  },
});
