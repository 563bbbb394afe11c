import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { RUNS_FULL_SEARCHES, searchCases } from './test/support/search-size.ts';

/** Tests with bounds on rates or gaps, which hold for a cluster that has the machine to itself. */
const TIMED_TESTS = [
  'test/process/{backup-under-load,outages,torture,year}.test.ts',
  // The problems of its sample are diagnosed without regard to time.
  ...searchCases(['test/process/blind-diagnosis.test.ts'], []),
];
/** They run a second time in full searches on Linux, with the branches for macOS. */
const PORTABLE_TESTS = [
  'test/{store/storage/lock,store/storage/node-disk,ops/cluster/processes/processes}.test.ts',
  'test/{cli/client-library,ops/cluster/recovery/recover-cluster}.test.ts',
  'test/process/{readme,slow-start}.test.ts',
];
const NO_LEAKS = './test/support/no-leaks.ts';
/** Node loads the source itself. Vite's module runner turns each use of an import into a getter call, which costs a quarter more. */
const NATIVE_MODULES = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: ['test/support/compile-cache.ts', 'build/tsx-loader.ts'].flatMap((file) => [
    '--import',
    new URL(file, import.meta.url).href,
  ]),
};

// `npm test` builds first and sets TEST_BUNDLES. Any other run may find an old build, so its processes start from the source.
if (process.env['TEST_BUNDLES'] !== '1') process.env['RAFTKV_FROM_SOURCE'] = '1';

/** These take minutes in a full search, or else much longer than their size suggests. */
const SLOW_FILES = RUNS_FULL_SEARCHES
  ? /\/(model|kept-seeds|crash-points|simulation|sim\/leases|walks|storms|install|operate|toolchain|guides-in-order|help-examples|expiring-leases)\.test\.ts$/
  : /\/(long-turn|kept-seeds|simulation|sim\/leases|shrink|install|limits|expiring-leases|manual|readme|tour)\.test\.ts$/;

const IS_SHUFFLED = process.argv.some((word) => word.startsWith('--sequence.shuffle'));

/** A fresh clone has no record of durations, and a slow file that starts last leaves the other workers idle. */
class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const projects = [...new Set(sorted.map(({ project }) => project))];
    const rank = ({ project, moduleId }: TestSpecification): number =>
      2 * projects.indexOf(project) + (SLOW_FILES.test(moduleId) ? 0 : 1);
    return sorted.toSorted((a, b) => rank(a) - rank(b));
  }
}

/** Tests of the source, and of the built program on real processes and terminals. */
export default defineConfig({
  test: {
    reporters: ['default', './test/support/plain-line-reporter.ts'],
    sequence: IS_SHUFFLED ? {} : { sequencer: SlowFirst },
    projects: [
      {
        test: {
          ...NATIVE_MODULES,
          name: 'unit',
          // More workers than processors, since some tests wait for timers.
          maxWorkers: availableParallelism() + 1,
          setupFiles: [NO_LEAKS, './test/support/unit-setup.ts'],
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
          ...NATIVE_MODULES,
          name: 'process',
          setupFiles: [NO_LEAKS, './test/support/process-setup.ts'],
          include: ['test/process/**/*.test.ts', 'test/screens/**/*.test.ts'],
          exclude: TIMED_TESTS,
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
          ...NATIVE_MODULES,
          name: 'timed',
          isolate: false,
          setupFiles: [NO_LEAKS, './test/support/process-setup.ts'],
          include: TIMED_TESTS,
          testTimeout: 90_000,
          hookTimeout: 60_000,
          maxWorkers: 1,
          sequence: { groupOrder: 2 },
        },
      },
    ],
  },
});
