/** The shell, and the commands that move keys between a cluster and files. */

import { flag } from '../flag.ts';
import { param, program } from './define.ts';

export const IMPORT_FORMATS = [
  'ndjson',
  'tsv',
  'csv',
  'json',
  'env',
  'properties',
  'etcd',
  'consul',
  'backup',
  'yaml',
] as const;
export const EXPORT_FORMATS = ['ndjson', 'tsv', 'csv', 'json', 'spreadsheet'] as const;

export const DATA_PROGRAMS = [
  program('sh', {
    cluster: 'any',
    group: 'data',
    summary:
      'Open the shell, with history, completion and help. Also runs lines from a pipe, or one line with -c.',
    flags: {
      command: { ...flag.list('run this line and exit; may be repeated', 'line'), short: 'c' },
      stopOnError: {
        ...flag.switch('stop at the first command that fails, which is the default'),
        short: 'e',
      },
      keepGoing: flag.switch('run the later commands even if one fails'),
    },
    examples: ['sh', 'sh -c \'put greeting "hello, world"\'', 'sh < lines.txt'],
    effect: 'reads',
  }),
  program('import', {
    cluster: 'any',
    params: [
      param(
        '<file>',
        'NDJSON {"key","value"}, JSON, YAML, TSV, CSV, .env, .properties, a backup, or a dump of etcdctl or consul, also gzipped; - reads standard input',
      ),
    ],
    group: 'data',
    summary: 'Import keys from a file, which is checked to its end before anything is written.',
    flags: {
      format: flag.choice(
        "the format (default: detected from the file's name and content)",
        IMPORT_FORMATS,
      ),
      dryRun: flag.switch('write nothing; show the format, the first keys and what would change'),
      prefix: flag.key('add this prefix to every key'),
      flatten: flag.switch('make a key of each nested value in YAML or JSON, such as db/host'),
      document: flag.once(
        flag.integer(
          'read this document of a YAML file that has several, counted from 1 without the empty ones',
          1,
        ),
        'documents are never merged, so import each one separately, with its own --prefix',
      ),
      prune: flag.switch(
        'make --prefix equal to the file: write only what differs, and delete the keys that the file lacks',
      ),
      maxDeletes: flag.integer(
        'with --prune: write nothing if more than this many keys would be deleted (default: half of those under --prefix)',
      ),
      fullKeys: flag.switch(
        'the keys in the file already begin with --prefix, as those of an export do',
      ),
      forcePrefix: flag.switch(
        'add --prefix even if it lacks a separator, or the keys already begin with it',
      ),
      encoding: flag.text(
        'such as gbk or windows-1252 (default: that of the byte-order mark, or UTF-8)',
        'name',
      ),
      headerRows: flag.integer(
        'rows of titles and headers above the data in CSV or TSV, empty ones not counted',
      ),
      keyColumn: flag.text('the column with the keys in CSV or TSV (default: key)', 'name'),
      valueColumn: flag.text('the column with the values (default: value)', 'name'),
      separator: flag.text(
        'the separator of CSV cells, or tab (default: detected in the first rows)',
        'character',
      ),
      trim: flag.switch('remove the spaces around the cells of CSV, as in: key, value'),
      raw: flag.switch('keep backslashes in TSV, and quotes and comments in values of .env'),
      inFlight: flag.integer('records in flight', 1, 4_096).default(4_096),
      transactions: flag.switch('let up to 128 records share a revision'),
      skipBad: flag.switch('report bad records and continue'),
      deadline: flag.duration('time limit for one write, elections included').default('60s'),
    },
    overrides: { prune: ['inFlight', 'skipBad'] },
    examples: [
      'import cities.ndjson',
      'import .env --prefix app/ --dry-run',
      'import .env --prefix app/ --prune --max-deletes 5',
      'import app.yaml --prefix config/ --flatten',
      'import application.yml --document 2 --prefix config/prod/ --flatten',
      'import report.csv --encoding gbk --header-rows 2',
      'import data.tsv --in-flight 8',
      'import people.csv --key-column id --value-column name',
      'import dump.ndjson.gz',
      'import store.backup --endpoints host1:2379',
    ],
    effect: ({ flags }) => (flags.dryRun ? 'reads' : 'changes'),
  }),
  program('export', {
    cluster: 'any',
    params: [
      param(
        '<file>',
        'the file to create or replace, compressed if its name ends in .gz; - writes to standard output',
      ),
    ],
    group: 'data',
    summary: 'Export all keys to a file, in byte order, as they are at one revision.',
    flags: {
      format: flag.choice(
        "the format (default: detected from the file's name); spreadsheet is CSV whose cells stay text",
        EXPORT_FORMATS,
      ),
      prefix: flag.key('only keys that begin with this'),
      skipLeased: flag.switch('leave out the keys that have a lease, such as locks'),
      anyRevision: flag.switch(
        'read each page at its newest revision instead of all at one revision',
      ),
    },
    examples: [
      'export backup.ndjson',
      'export keys.csv --format spreadsheet',
      'export - --format tsv --prefix city:',
    ],
    effect: 'reads',
  }),
] as const;
