/**
 * The line that `hash` prints. Each release has its own timing of the simulated nodes, and so its
 * own hash of a run. The line therefore names the release, and only that release compares it.
 */
import { readProgramVersion } from '../../base/text/program-version.ts';
import type { ScenarioScript } from './script.ts';

const HASH_LINE = /^[0-9a-f]{14}(?: \(raftkv-tui (\S+)\))?$/;

export const OTHER_TIMING = 'Another release has saved this run, and its timing was different.';

export const formatRunHash = (hash: string): string =>
  `${hash} (raftkv-tui ${readProgramVersion()})`;

/** A hash that names no release counts as that of another one. */
function isForeignHash(line: string): boolean {
  const found = HASH_LINE.exec(line);
  return found !== null && found[1] !== readProgramVersion();
}

export const matchesExpectedLine = (expected: string, actual: string): boolean =>
  expected === actual || (isForeignHash(expected) && HASH_LINE.exec(actual)?.[1] !== undefined);

export const isRunOfOtherRelease = ({ blocks }: ScenarioScript): boolean =>
  blocks.some(
    ({ sentences, expected }) =>
      sentences.some(({ statement }) => statement.type === 'hash') && expected?.some(isForeignHash),
  );
