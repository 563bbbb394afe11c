/**
 * The slips with which slips.test.ts tries each command. A line runs on a cluster with the keys
 * `prod/db` and `production/db`, both changed since revision $REV, in a folder with `notes.txt`
 * and the export `saved.json`. The slip of a second cluster needs no cell, since it fits every line.
 */

/** A line with the slip, which must be refused, or the reason why the slip does no harm. */
export type Cell = { readonly line: string; readonly exit?: 1 | 3 } | { readonly harmless: string };

export interface Slips {
  /** The prefix `prod`. The refusal names the line for `prod/`. */
  readonly neighbour?: Cell;
  /** A name that selects nothing. */
  readonly nothing?: Cell;
  /** `notes.txt` as the file to write. */
  readonly file?: Cell;
}

const SHOWS = { harmless: 'it only shows keys' };
const ONE_KEY = { harmless: 'it takes whole keys, and no prefix' };
const CREATES = { harmless: 'a name without keys is a new one' };
const READS_FILE = { harmless: 'it only reads its file' };

const SHOWS_KEYS: Slips = { neighbour: SHOWS, nothing: SHOWS };
const WRITES_KEY: Slips = { neighbour: ONE_KEY, nothing: CREATES };

export const SLIPS: Readonly<Record<string, Slips>> = {
  del: {
    neighbour: { line: 'del --prefix prod' },
    nothing: { line: 'del --prefix prd/', exit: 3 },
  },
  txn: { neighbour: { line: "txn 'del prod --prefix'" }, nothing: CREATES },
  copy: {
    neighbour: { line: 'copy prod live --prefix' },
    nothing: { line: 'copy prd/ live/ --prefix', exit: 3 },
  },
  rename: {
    neighbour: { line: 'rename prod live --prefix' },
    nothing: { line: 'rename prd/ live/ --prefix', exit: 3 },
  },
  revert: {
    neighbour: { line: 'revert --prefix prod --to $REV' },
    nothing: { line: 'revert --prefix prod/ --prefix prd/ --to $REV' },
  },
  export: {
    neighbour: { line: 'export $DIR/new.json --prefix prod' },
    nothing: { line: 'export $DIR/saved.json --prefix prd/' },
    file: { line: 'export $DIR/notes.txt' },
  },
  import: {
    neighbour: { line: 'import $DIR/saved.json --prefix prod --prune --full-keys' },
    nothing: CREATES,
    file: READS_FILE,
  },
  token: {
    neighbour: { line: 'token add app --write prod' },
    nothing: CREATES,
    file: { line: 'token add app --out $DIR/notes.txt', exit: 1 },
  },
  diff: { neighbour: SHOWS, nothing: { line: 'diff prd/ prd2/ --prefix' } },
  'fault lose-reply': {
    neighbour: { harmless: 'it neither changes nor shows a key' },
    nothing: CREATES,
  },
  explore: {
    neighbour: { harmless: 'it runs on a cluster of its own' },
    nothing: { harmless: 'it runs on a cluster of its own' },
  },

  put: WRITES_KEY,
  cas: WRITES_KEY,
  lock: WRITES_KEY,
  claim: WRITES_KEY,
  get: SHOWS_KEYS,
  range: SHOWS_KEYS,
  keys: SHOWS_KEYS,
  search: SHOWS_KEYS,
  usage: SHOWS_KEYS,
  history: SHOWS_KEYS,
  watch: SHOWS_KEYS,
  locks: SHOWS_KEYS,

  backup: { file: { line: 'backup $DIR/saved.json' } },
  snapshot: { file: { line: 'snapshot save $DIR/notes.txt' } },
  bench: { file: { line: 'bench --seconds 1 --out $DIR/notes.txt' } },
  simulate: { file: { line: 'simulate --seed 1 --seconds 1 --trace $DIR/notes.txt' } },
  check: { file: { line: 'check $DIR/saved.json --html $DIR/notes.txt' } },
  init: { file: { line: 'init --node n1=127.0.0.1:$PORT --out $DIR/notes.txt', exit: 1 } },
  unpack: { file: { line: 'unpack $DIR/notes.txt' } },
  restore: { file: { harmless: 'it reads its file, and creates its folder as init does' } },
  certificate: { file: { harmless: 'it creates only files that do not exist' } },
  torture: { file: { harmless: 'it writes into a folder, under names of its own' } },
  member: { file: { harmless: 'it updates only a folder of init' } },
  scenario: { file: { harmless: 'it updates only a file that it has read as a scenario' } },
  inspect: { file: READS_FILE },
  replay: { file: READS_FILE },
  node: { file: READS_FILE },
  guard: { file: READS_FILE },
};

/** The commands that name neither a key nor a file. */
export const WITHOUT_NAMES: readonly string[] = [
  'lease',
  'compact',
  'start',
  'sync',
  'renew',
  'env',
  'cluster',
  'attach',
  'ls',
  'stop',
  'rm',
  'separate',
  'sh',
  'recover',
  'learn',
  'debug',
  'config',
  'completion',
  'complete-line',
  'install-step',
  'reset',
  'fault kill',
  'fault restart',
  'fault pause',
  'fault resume',
  'fault isolate',
  'fault partition',
  'fault link',
  'fault cut',
  'fault disk',
  'fault clock',
  'fault stall',
  'fault power-loss',
  'fault rot',
  'fault heal',
  'fault undo',
  'fault ls',
  'status',
  'nodes',
  'transfer',
  'elect',
  'trust',
  'clients',
  'defragment',
  'disarm',
  'refill',
  'why',
  'doctor',
  'can-stop',
];
