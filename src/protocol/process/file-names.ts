/**
 * The name of the file in the data folder that `RunHistory` writes. Commands import it without
 * loading its schema.
 */
export const RUNS_FILE = 'runs.json';
