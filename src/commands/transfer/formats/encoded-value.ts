/**
 * Some tools mark a record whose value is encoded, with a field or column such as `"base64": true`
 * or `"encoding": "hex"`.
 */
import { excerpt, type Parsed, problem, record } from './items.ts';
import { dropped, type Remark, remarkIf } from './remarks.ts';

type Field = readonly [name: string, content: unknown];

/** The first group names the data that the marker is about, if the marker says so. */
const BASE64_SWITCH = /^(.*?)[ _.-]?(?:is.?)?base64(?:.?encoded)?$/i;
const ENCODING_FIELD = /^(.*?)[ _.-]?encoding$/i;
/**
 * Any other word, such as a character set or `ziplist` of Redis, does not mean that the text is
 * encoded.
 */
const TEXT_ENCODING =
  /base\d\d|b64|^hex$|zip(?!list|map)|deflate|zlib|zstd|quoted-printable|^url|^percent/;
const MAX_NAME_LENGTH = 200;
const ALPHABETS = { base64: /^[\w+/-]*={0,2}$/, hex: /^[\da-f]*$/i };

interface Marker {
  /** `plain` if the marker says that the data are not encoded. */
  readonly encoding: string;
  /** The name of the data in lower case; empty if the marker has none. */
  readonly subject: string;
}

/** Null if the field says nothing about an encoding. */
function markerOf([name, content]: Field): Marker | null {
  if (typeof content === 'object' || name.length > MAX_NAME_LENGTH) return null;
  const word = String(content).trim().toLowerCase();
  const label = name.trim().toLowerCase();
  const encoded = ENCODING_FIELD.exec(label)?.[1];
  if (encoded !== undefined) {
    return TEXT_ENCODING.test(word)
      ? { encoding: word.replace(/^(?:base64url|b64)$/, 'base64'), subject: encoded }
      : null;
  }

  const subject = BASE64_SWITCH.exec(label)?.[1];
  if (subject === undefined) return null;
  if (['false', '0', 'no'].includes(word)) return { encoding: 'plain', subject };

  return ['true', '1', 'yes'].includes(word) ? { encoding: 'base64', subject } : null;
}

/**
 * A marker belongs to the value if it names it, or if it names nothing else and stands beside a
 * field called `value`.
 */
function belongsTo({ subject }: Marker, valueName: string | null, hasContent: boolean): boolean {
  const name = valueName?.trim().toLowerCase();
  if (name !== 'value') return subject === name;
  return subject === '' || subject === name || (subject === 'content' && !hasContent);
}

/**
 * A record with further fields. Its value is decoded if one of them says how, and the others are
 * reported as ignored. `valueName` is the name of the value's field or column; null for a value
 * that no encoding can have produced.
 */
export function recordWithFields(
  key: string,
  value: string,
  valueName: string | null,
  fields: readonly Field[],
  remarks: readonly Remark[] = [],
): Parsed {
  if (fields.length === 0) return record(key, value, remarks);
  const marked = fields.map((field) => ({ name: field[0], marker: markerOf(field) }));
  const hasContent = fields.some(([name]) => /^content$/i.test(name));
  const { own = [], others = [] } = Object.groupBy(marked, ({ marker }) =>
    marker !== null && belongsTo(marker, valueName, hasContent) ? 'own' : 'others',
  );

  const used = own.filter(({ marker }) => marker?.encoding !== 'plain');
  const unclear = others.filter(
    ({ marker }) => marker?.subject === '' && marker.encoding !== 'plain',
  );

  const namesOf = (list: typeof marked): string[] => list.map(({ name }) => name);
  const all = [
    ...remarks,
    ...dropped(namesOf(others)),
    ...remarkIf(used.length > 0, 'decoded', ...namesOf(used)),
    ...remarkIf(used.length === 0 && unclear.length > 0, 'not-decoded', ...namesOf(unclear)),
  ];

  const encoding = [...new Set(used.map(({ marker }) => marker?.encoding))].join('+');
  if (encoding === '') return record(key, value, all);
  if (encoding !== 'base64' && encoding !== 'hex') {
    return problem(
      `the value is encoded as ${excerpt(encoding)}, and only base64 and hex can be read: decode it first`,
      key,
    );
  }

  const digits = value.replace(/[\r\n]/g, '');
  const isWhole = digits.replace(/={1,2}$/, '').length % (encoding === 'hex' ? 2 : 4) !== 1;
  return isWhole && ALPHABETS[encoding].test(digits)
    ? record(key, Buffer.from(digits, encoding), all)
    : problem(`the record says that its value is ${encoding}, but it is not`, key);
}
