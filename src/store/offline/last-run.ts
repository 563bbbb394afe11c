import { readOwnDisk } from '../node/data/disk-files.ts';
import { realFiles } from '../node/data/file-reader.ts';

/** The id of the last start that a data folder remembers, if it remembers one. */
export const readLastRun = (dataDir: string): string | undefined =>
  readOwnDisk(realFiles, dataDir)?.history.runs.at(-1)?.id;
