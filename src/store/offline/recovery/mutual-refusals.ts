/**
 * Nodes that take each other's disks for outdated do not believe each other, so none of them notes
 * a verdict in its folder.
 */
import { hasLeftKnownRun } from '../../net/peers/disk-judge.ts';
import { readKnownDisk, readOwnDisk } from '../../node/data/disk-files.ts';
import { realFiles } from '../../node/data/file-reader.ts';
import type { FolderReading, ReadableFolder } from './folder-facts.ts';

const PROBLEM = 'it and the other disks refuse each other as out of date';

/** A whole disk that can connect to no other one does not count towards an intact majority. */
export function markMutualRefusals(readings: readonly FolderReading[]): readonly FolderReading[] {
  const whole = readings.flatMap(({ folder }) => (folder?.facts.disk === 'whole' ? folder : []));
  return readings.map(({ folder, remains }) => {
    if (folder === null || !isCutOff(folder, whole)) return { folder, remains };
    return {
      folder: { ...folder, problem: PROBLEM, facts: { ...folder.facts, disk: 'damaged' } },
      remains: { ...remains, problem: PROBLEM, state: 'damaged' },
    };
  });
}

function isCutOff(folder: ReadableFolder, whole: readonly ReadableFolder[]): boolean {
  if (whole.length < 2 || !whole.includes(folder)) return false;
  return whole.every(
    (other) => other === folder || (refuses(folder, other) && refuses(other, folder)),
  );
}

function refuses(judge: ReadableFolder, applicant: ReadableFolder): boolean {
  const known = readKnownDisk(realFiles, judge.dir, applicant.facts.id);
  const history = readOwnDisk(realFiles, applicant.dir)?.history;
  return known !== undefined && history !== undefined && hasLeftKnownRun(known, history);
}
