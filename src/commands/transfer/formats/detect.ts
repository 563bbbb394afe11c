/**
 * Detects the format of an import file by its name and the structure of its beginning. Throws a
 * UsageError if unsure.
 */
import { UsageError } from '../../../base/usage-error.ts';
import { detectJson, mayBeJson } from './detect-json.ts';
import type { ImportFormat, Sample } from './items.ts';
import { firstLines } from './lines.ts';

/**
 * Formats that are recognised but not read. An error message can look like YAML, so its content
 * alone is not enough.
 */
type ForeignFormat = 'unnamed YAML' | 'TOML or INI' | 'XML';
type Detection = ImportFormat | ForeignFormat | readonly ImportFormat[];

const BY_NAME: readonly (readonly [RegExp, ImportFormat | ForeignFormat])[] = [
  [/\.(?:ndjson|jsonl)$/i, 'ndjson'],
  [/\.jsonc?$/i, 'json'],
  [/\.(?:tsv|tab)$/i, 'tsv'],
  [/\.csv$/i, 'csv'],
  [/\.properties$/i, 'properties'],
  [/\.ya?ml$/i, 'yaml'],
  [/\.toml$/i, 'TOML or INI'],
  [/\.env(?:\.|$)/i, 'env'],
];

/**
 * Converters can rewrite values, hence the dry run. One that fails leaves no whole JSON document,
 * which the import notices.
 */
const IMPORT_CONVERTED = 'raftkv-tui import - --format json FLAGS --dry-run';

export interface FileNames {
  /** The name in messages. */
  readonly name: string;
  /** The name without its folder and the ending of gzip. */
  readonly baseName: string;
}

const COMMENT = /^\s*[#!]|^; /;
const ASSIGNMENT = /^\s*(?:export +)?[^\s=,;"?]+\s*=/;
/** A tab that does not just align an assignment. */
const TSV_ROW = /^[^\s=#!]+(?<!:|^export)\t(?![=:])[^\t]*$/;
const SECTION = /^\[\[?(?!true|false|null)[A-Za-z][\w .:"-]*\]\]?\s*$/;
const YAML = /^(?:---\s*$|%YAML|- |\s*"?[\p{L}_][\p{L}\d_./-]{0,200}"?:(?: |$))/u;

/** `advise` fills FILE and FLAGS into a command. */
export function detectFormat(
  { name, baseName }: FileNames,
  sample: Sample,
  advise: (command: string) => string = String,
): ImportFormat {
  const found = candidates(BY_NAME.find(([pattern]) => pattern.test(baseName))?.[1], sample);
  if (typeof found !== 'string') {
    const formats = found.map((format) => (/json|sv/.test(format) ? format.toUpperCase() : format));
    throw new UsageError(`${name} can be read as ${formats.join(' and as ')}`, {
      next: `say which with --format ${found.join(' or --format ')}; --dry-run shows the result`,
    });
  }
  if (found === 'unnamed YAML') {
    throw new UsageError(
      `${name} looks like YAML, which needs the ending .yaml or .yml, or --format yaml`,
      {
        next: advise(
          'to see it read as YAML: raftkv-tui import FILE FLAGS --format yaml --dry-run',
        ),
      },
    );
  }
  if (found !== 'TOML or INI' && found !== 'XML') return found;

  const message = `${name} looks like ${found}, which import does not read; if it is not, add --format`;
  if (found === 'XML') {
    throw new UsageError(message, {
      next: advise(`convert it: jc --xml < FILE | ${IMPORT_CONVERTED}`),
    });
  }

  throw new UsageError(message, {
    details: [advise(`convert INI with: jc --ini < FILE | ${IMPORT_CONVERTED}`)],
    next: advise(`convert TOML with: tomlq . FILE | ${IMPORT_CONVERTED}`),
  });
}

/** Whether the text is read as TSV even without a name. */
export const isDetectedAsTsv = (sample: Sample): boolean => candidates(undefined, sample) === 'tsv';

function candidates(named: ImportFormat | ForeignFormat | undefined, sample: Sample): Detection {
  if (named === 'csv' || named === 'tsv') return named;
  const hasBracket = /^\s*[{[]/.test(sample.text);
  if (hasBracket && (named === 'ndjson' || named === 'json')) {
    return detectJson(sample, named === 'ndjson');
  }

  const lines = firstLines(sample).filter((line) => /[^ ]/.test(line));
  const [first = ''] = lines;
  // The content outranks the other names: `export` writes any format under any of them.
  if (hasBracket && !SECTION.test(first)) return byBracket(sample, first, named === 'yaml');
  if (named !== undefined && named !== 'json' && named !== 'ndjson') {
    return asExported(lines, named) ?? named;
  }

  return named === 'json' && first.includes('\t') ? 'tsv' : (named ?? byLines(lines));
}

function byBracket(sample: Sample, first: string, isNamedYaml: boolean): Detection {
  // A key of TSV may begin with a bracket.
  if (first.includes('\t')) return mayBeJson(sample, first) ? ['ndjson', 'json', 'tsv'] : 'tsv';
  const found = detectJson(sample, false);
  // So do a template and YAML's flow style, as in {a: 1}.
  const isYaml =
    isNamedYaml && (/^\s*\{[{%]/.test(first) || (found === 'json' && !mayBeJson(sample, first)));
  return isYaml ? 'yaml' : found;
}

function asExported(lines: readonly string[], named: Detection): Detection | null {
  if (/^key,value(?:,|$)/.test(lines[0] ?? '')) return 'csv';
  if (lines.length === 0 || !lines.every((line) => TSV_ROW.test(line))) return null;
  // A tab separates key and value in .properties too, but the escapes differ.
  return named === 'properties' &&
    lines.some((line) => /\\(?![tnr])/.test(line.replaceAll('\\\\', '')))
    ? null
    : 'tsv';
}

function byLines(lines: readonly string[]): Detection {
  if (/^\s*\/[/*]/.test(lines[0] ?? '') && lines.includes('{')) return 'json';

  const data = lines.filter((line) => !COMMENT.test(line));
  const [first = ''] = data;
  if (lines.every((line) => line.includes('\t'))) {
    const isAligned = ASSIGNMENT.test(first) && /\s=\s|\t# /.test(first);
    return isAligned ? ['tsv', 'env', 'properties'] : 'tsv';
  }
  if (/^sep=.$/i.test(first) || data.length === 0) return 'csv';
  if (/^<[?!]?[a-z][^,;\t]*>\s*(?:<|$)/i.test(first)) return 'XML';
  if (SECTION.test(first)) return 'TOML or INI';
  if (ASSIGNMENT.test(first)) return byAssignments(data);
  if (YAML.test(first)) {
    return data.some((line) => /^[\w.-]+ *=/.test(line)) ? 'properties' : 'unnamed YAML';
  }
  if (first.includes('\t') && data.every((line) => /[,;]/.test(line))) return ['tsv', 'csv'];

  return data.find((line) => /[\t,;]/.test(line))?.includes('\t') === false ? 'csv' : 'tsv';
}

function byAssignments(lines: readonly string[]): Detection {
  if (lines.some((line) => SECTION.test(line))) return 'TOML or INI';
  const names = lines.flatMap((line) => ASSIGNMENT.exec(line)?.[0] ?? []);
  const likely = names.some((name) => name.includes('.')) ? 'properties' : 'env';
  if (lines.every((line) => /[,;]/.test(line))) {
    return names.length * 2 < lines.length ? 'csv' : [likely, 'csv'];
  }
  if (lines[0]?.trim().includes('\t') === true) return [likely, 'tsv'];
  if (names.every((name) => /^\s*(?:export\s|[A-Z\d_]+\s*=)/.test(name))) return 'env';
  const readsDifferently =
    likely === 'env' ? /\\|=\s*["'`]|\s#/ : /=\s*["'`]|\s#|^[^\s=:\\]*:[^\s=]*=/;
  return lines.some((line) => readsDifferently.test(line)) ? ['env', 'properties'] : likely;
}
