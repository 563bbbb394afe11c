import { formatCountWithNoun } from '../../base/text/wording.ts';
import type { ClusterSafetyCheckResults, InvariantCheckResult } from '../../ops/cluster/driver.ts';

/** Formats the results of all invariant checks, violated ones first, as lines for a full page. */
export function formatInvariantReport(
  { promises, coverage, traffic }: ClusterSafetyCheckResults,
  status: readonly string[],
): readonly string[] {
  const { from, to, behind, skipped } = coverage;
  const entries = `Entries ${from} to ${to} were compared one by one; ${skipped} skipped, ${behind} left to check.`;
  return [
    ...[...promises.filter(isBroken), ...promises.filter((each) => !isBroken(each))].flatMap(
      ({ id, promise, source, state, checked, detail }) => [
        `${id}: ${state === 'not-yet' ? 'nothing to compare yet' : `${state}, compared ${formatCountWithNoun(checked, 'time')}`}`,
        `  ${promise} (${source})`,
        ...(detail === null ? [] : [`  ${detail}`]),
      ],
    ),
    '',
    entries,
    'Hashes of the whole state are compared at every 256th index, and whenever two nodes are at the same index.',
    '',
    `Operations of this console: ${traffic.verdict === 'none' ? 'none yet' : `${traffic.verdict}, ${traffic.checked} checked`}`,
    ...(traffic.detail === null ? [] : [`  ${traffic.detail}`]),
    ...(status.length === 0 ? [] : ['', ...status]),
  ];
}

const isBroken = ({ state }: InvariantCheckResult): boolean => state === 'broken';
