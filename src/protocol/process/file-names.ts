/**
 * The files in a node's data folder that commands look for. Commands import these names without
 * loading the code that reads the files.
 */

/** `RunHistory` writes this file. */
export const RUNS_FILE = 'runs.json';

export const HARD_STATE_FILE_NAMES = ['meta-a', 'meta-b'] as const;

export const FIRST_START_FILE = 'first-start';

/** A data folder holds this file while `recover` replaces its contents. */
export const RECOVERY_JOURNAL = '.recover.json';
