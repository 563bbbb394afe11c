/**
 * What the sweep times. The prefix a/ holds all records, and no job changes it. The key `one` is
 * for the jobs on a single key. A job says what it needs under b/.
 */
import type { CallName } from './calls.ts';

/** `recent` is a tenth of the records, written so lately that the history has them. */
export type Contents = 'nothing' | 'all' | 'recent';

export interface Job {
  readonly name: string;
  /**
   * ALL and RECENT stand for the files with these records, COUNT for the number of recent ones, and
   * BEFORE and FIRST for the revision before them and that of the first.
   */
  readonly line: string;
  /** The cheapest jobs that together move the same data. */
  readonly cheapest: readonly string[];
  readonly needs?: Contents;
  readonly changesContents?: true;
  /** The surfaces that have it, if the shell and the console do not. */
  readonly only?: readonly ('argv' | 'json')[];
  readonly call?: CallName;
  readonly etcdctl?: string;
}

const PROGRAM = ['argv', 'json'] as const;
const ARGV = ['argv'] as const;
const FILLS = { needs: 'nothing', changesContents: true } as const;
const EXPORT = ['export'];
const RECENT = { needs: 'recent', cheapest: ['export of a tenth'] } as const;

const SINGLE_KEYS: readonly Job[] = [
  { name: 'get', line: 'get a/7/7', cheapest: ['get'], call: 'get', etcdctl: 'get a/7/7' },
  { name: 'put', line: 'put one 1', cheapest: ['put'], call: 'put', etcdctl: 'put one 1' },
  { name: 'cas', line: 'cas one 1 1', cheapest: ['put'], call: 'cas' },
  { name: 'txn', line: 'txn "value(one) = 1" then "put one 1"', cheapest: ['put'], call: 'txn' },
  { name: 'del', line: 'del two', cheapest: ['put'], call: 'delete', etcdctl: 'del two' },
  {
    name: 'lease grant',
    line: 'lease grant 1h',
    cheapest: ['put'],
    call: 'lease',
    etcdctl: 'lease grant 3600',
  },
  {
    name: 'lock',
    line: 'lock job -- true',
    cheapest: ['put', 'put'],
    only: PROGRAM,
    call: 'lock',
    etcdctl: 'lock job true',
  },
  { name: 'claim', line: 'claim job me -- true', cheapest: ['put', 'put'], only: PROGRAM },
  { name: 'history of a key', line: 'history a/7/7', cheapest: ['get'], call: 'history' },
];

const READS: readonly Job[] = [
  { name: 'export', line: 'export - --prefix a/', cheapest: EXPORT, only: ARGV, call: 'mirror' },
  ...['json', 'csv', 'tsv', 'spreadsheet'].map((format) => ({
    name: `export as ${format}`,
    line: `export - --prefix a/ --format ${format}`,
    cheapest: EXPORT,
    only: ARGV,
  })),
  {
    name: 'range',
    line: 'range --prefix a/',
    cheapest: EXPORT,
    call: 'entries',
    etcdctl: 'get a/ --prefix',
  },
  { name: 'range -w table', line: 'range --prefix a/ -w table', cheapest: EXPORT, only: ARGV },
  {
    name: 'keys',
    line: 'keys a/',
    cheapest: EXPORT,
    etcdctl: 'get a/ --prefix --keys-only',
  },
  { name: 'range --count', line: 'range --prefix a/ --count', cheapest: ['get'], call: 'count' },
  { name: 'search without a match', line: 'search zebra', cheapest: EXPORT, needs: 'nothing' },
  { name: 'search that finds all', line: 'search a/*', cheapest: EXPORT, needs: 'nothing' },
  { name: 'usage', line: 'usage a/', cheapest: ['keys'] },
  { name: 'locks', line: 'locks', cheapest: ['keys'], needs: 'nothing' },
  { name: 'diff with nothing equal', line: 'diff a/1/ a/ --prefix', cheapest: EXPORT },
  { name: 'diff', line: 'diff a/ b/ --prefix', cheapest: ['export', 'export'], needs: 'all' },
  {
    name: 'copy of equal keys',
    line: 'copy a/ b/ --prefix --overwrite --in-batches',
    cheapest: ['export', 'export'],
    needs: 'all',
  },
  {
    name: 'copy --dry-run',
    line: 'copy a/ b/ --prefix --in-batches --dry-run',
    cheapest: EXPORT,
    needs: 'nothing',
  },
  { name: 'del --dry-run', line: 'del --prefix a/ --in-batches --dry-run', cheapest: EXPORT },
  {
    name: 'import --dry-run',
    line: 'import ALL --prefix a/ --dry-run',
    cheapest: ['import --prune of equal keys'],
    only: PROGRAM,
  },
  {
    name: 'import --prune of equal keys',
    line: 'import ALL --prefix a/ --prune',
    cheapest: ['export', 'export'],
    only: PROGRAM,
  },
];

const RECENT_CHANGES: readonly Job[] = [
  {
    name: 'import of a tenth',
    line: 'import RECENT --prefix b/ --transactions',
    cheapest: ['import of a tenth'],
    only: ARGV,
    ...FILLS,
  },
  { name: 'export of a tenth', line: 'export - --prefix b/', ...RECENT, only: ARGV },
  { name: 'history of a tenth', line: 'history --prefix b/', ...RECENT },
  {
    name: 'watch of a tenth',
    line: 'watch --prefix b/ --rev FIRST --limit COUNT',
    ...RECENT,
    call: 'watch',
  },
  { name: 'diff of a tenth with its past', line: 'diff b/ --prefix --rev BEFORE', ...RECENT },
  {
    name: 'del of a tenth',
    line: 'del --prefix b/',
    ...RECENT,
    changesContents: true,
    call: 'deleteRange',
    etcdctl: 'del b/ --prefix',
  },
  {
    name: 'revert of a tenth',
    line: 'revert --prefix b/ --to BEFORE',
    cheapest: ['export of a tenth', 'import of a tenth'],
    needs: 'recent',
    changesContents: true,
  },
];

const WRITES: readonly Job[] = [
  {
    name: 'import --transactions',
    line: 'import ALL --prefix b/ --transactions',
    cheapest: ['import --transactions'],
    only: PROGRAM,
    ...FILLS,
  },
  {
    name: 'del --in-batches',
    line: 'del --prefix b/ --in-batches',
    cheapest: ['keys'],
    needs: 'all',
    changesContents: true,
  },
  {
    name: 'import',
    line: 'import ALL --prefix b/',
    cheapest: ['import --transactions'],
    only: PROGRAM,
    call: 'puts',
    ...FILLS,
  },
  {
    name: 'copy',
    line: 'copy a/ b/ --prefix --in-batches',
    cheapest: ['export', 'import --transactions'],
    ...FILLS,
  },
  {
    name: 'rename',
    line: 'rename b/ c/ --prefix --in-batches',
    cheapest: ['export', 'import --transactions', 'del --in-batches'],
    needs: 'all',
    changesContents: true,
  },
  { name: 'compact', line: 'compact', cheapest: ['put'], needs: 'recent', changesContents: true },
];

export const JOBS: readonly Job[] = [...SINGLE_KEYS, ...READS, ...RECENT_CHANGES, ...WRITES];

const GET: Job = { name: 'start', line: 'get one', cheapest: [], call: 'get', etcdctl: 'get one' };
const EXPORT_ONE: Job = { ...GET, line: 'export /dev/null --prefix one --format ndjson' };

/**
 * The job that costs only what this one needs to start, connect and end. Imports and exports load
 * more code than other commands.
 */
export const startOf = ({ line }: Job): Job => (/^(import|export) /.test(line) ? EXPORT_ONE : GET);
