/**
 * What the summary says about data that are left out, or stored in a way that may surprise. The
 * kinds appear in --json.
 */
export const REMARKS = {
  escape:
    'backslash escapes were read as tabs, line ends and backslashes; --raw reads them literally',
  backslash: 'backslashes were read as escapes, as Java reads them; write \\\\ for a backslash',
  quotes: 'quotes are part of a cell in TSV; --format csv removes them',
  'quoted-value': 'quotes are part of the value, as in Java; --format env removes them',
  'raw-quotes': '--raw stores quotes as part of the value',
  apostrophe:
    'a leading apostrophe is stored; an export for spreadsheets needs its column "apostrophe" to remove it',
  newline: '\\n in double quotes was read as a line end; single quotes keep it',
  variable: 'variables and commands are stored as written, not expanded',
  spaces: 'spaces around a key or value are read as text',
  comment: 'the text from " #" on is a comment; put the value in quotes to keep it',
  'no-value': 'no value was given, and an empty one is stored',
  null: 'a null is stored as text, just as it is written; for an empty value, write ""',
  lease: 'the key had a lease, and is imported without one: it does not expire',
  'new-lease':
    'the key gets a new lease with the same time to live: it expires unless its owner writes it again',
  'time-to-live': 'the key has a time to live, which counts from its import',
  duplicate: 'a duplicate key: its last value is kept',
  dropped: 'extra fields or columns are ignored',
  decoded: 'the value was decoded, as a field or column beside it says',
  'not-decoded':
    'the value is stored as written, since an encoding may belong to other data; to decode a column NAME, call its marker NAME_encoding',
  nested:
    'an object or array is stored as one value, in JSON; with --flatten, each member of an object becomes a key',
  list: 'a list is stored as one value, in JSON',
  zeros: 'the text has a run of zero bytes; if the file is damaged, records are missing there',
  empty: 'the file holds no records',
} as const;

export type RemarkKind = keyof typeof REMARKS;

export interface Remark {
  readonly kind: RemarkKind;
  /** The keys, members or columns concerned. */
  readonly names: readonly string[];
}

/** The opening of a placeholder in Jinja, Go or ERB templates. */
export const TEMPLATE = /\{[{%]|<%/;
/** A template's placeholder, or a variable as Spring and Compose write it. */
export const PLACEHOLDER = new RegExp(`\\$\\{|${TEMPLATE.source}`);

export const remarkIf = (holds: boolean, kind: RemarkKind, ...names: string[]): Remark[] =>
  holds ? [{ kind, names }] : [];

export const dropped = (names: readonly string[]): Remark[] =>
  names.length > 0 ? [{ kind: 'dropped', names }] : [];
