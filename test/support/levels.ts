/** Which test files `npm test` runs. search-size.ts says how much of a file each level runs. */
import { RUNS_FULL_SEARCHES } from './search-size.ts';

/**
 * `npm test` builds first and sets TEST_BUNDLES. A run of chosen files through `npx vitest` leaves
 * out none of them, and neither does a run on the bundles with EVERY_FILE=1.
 */
export const IS_SHORT_RUN =
  process.env['TEST_BUNDLES'] === '1' && process.env['EVERY_FILE'] !== '1' && !RUNS_FULL_SEARCHES;

/**
 * The only files with real processes or terminals that `npm test` runs. There, help-examples only
 * checks its lists, and endings runs a sample of its table.
 */
export const SHORT_PASS = [
  'test/process/{endings,help-examples,readme,short-pass}.test.ts',
  'test/screens/tour.test.ts',
];

/**
 * Tests of the source that play many seeds or long stories. Each takes as long as dozens of other
 * files.
 */
export const LONG_SOURCE_TESTS = [
  'test/console/truth.test.ts',
  'test/lab/debug/{exercise,timeline}.test.ts',
  'test/lab/explore/{fault-lengths,rewrites,test-search}.test.ts',
  'test/lab/recovery/recovery.test.ts',
  'test/lab/sim/{crash-points,kept-seeds,shrink,simulation}.test.ts',
  'test/commands/backup/live.test.ts',
  'test/cluster/checks/live-invariants.test.ts',
  'test/commands/keys/change/executor.test.ts',
  'test/store/net/access/token-limits.test.ts',
  'test/store/node/guard/disk-guard.test.ts',
  'test/store/raft/{empty-disk-storms,members/member-storms}.test.ts',
  'test/store/replica/{cliffs,narrow-links,state-comparison}.test.ts',
  'test/store/storage/wal/full-disk.test.ts',
];

export const LEFT_OUT_NOTE = `This was the short level of the tests. It leaves these to \`npm run test:all\`:
  - most tests of real processes and terminals, including the package, the executable and the manual's examples
  - the long tests of the source, which test/support/levels.ts lists, and the seeds that once found a bug
  - a short run of the simulator, of torture and of the museum of bugs
\`npm run prove\` runs the long searches, all cases of the costliest tests, the models and the whole museum.
`;
