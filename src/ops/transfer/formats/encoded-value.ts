/** Some tools mark a record whose value is encoded, with a field or column such as `"base64": true` or `"encoding": "hex"`. */
import { excerpt, type Parsed, problem, record } from './items.ts';
import { dropped, type Remark } from './remarks.ts';

type Field = readonly [name: string, content: unknown];

const BASE64_SWITCH = /^(?:value.?)?(?:is.?)?base64(?:.?encoded)?$/i;
const ENCODING_FIELD = /^(?:(?:value|content).?)?encoding$/i;
/** Any other word, such as a character set or the name of a structure in Redis, does not mean that the text is encoded. */
const TEXT_ENCODING = /base\d\d|b64|^hex$|zip|deflate|zlib|zstd|quoted-printable|^url|^percent/;
const ALPHABETS = { base64: /^[\w+/-]*={0,2}$/, hex: /^[\da-f]*$/i };

/** Null if the field says nothing about the encoding. */
function encodingOf([name, content]: Field): string | null {
  if (typeof content === 'object') return null;
  const word = String(content).trim().toLowerCase();
  if (ENCODING_FIELD.test(name.trim())) return TEXT_ENCODING.test(word) ? word.replace(/^(?:base64url|b64)$/, 'base64') : null;
  if (!BASE64_SWITCH.test(name.trim())) return null;
  if (['false', '0', 'no'].includes(word)) return 'plain';
  return ['true', '1', 'yes'].includes(word) ? 'base64' : null;
}

/** A record with further fields. Its value is decoded if one of them says how, and the others are reported as ignored. */
export function recordWithFields(key: string, value: string, fields: readonly Field[], remarks: readonly Remark[] = []): Parsed {
  if (fields.length === 0) return record(key, value, remarks);
  const encodings = fields.map(encodingOf);
  const all = [...remarks, ...dropped(fields.flatMap(([name], at) => (encodings[at] === null ? [name] : [])))];
  const encoding = [...new Set(encodings)].filter((each) => each !== null && each !== 'plain').join('+');
  if (encoding === '') return record(key, value, all);
  if (encoding !== 'base64' && encoding !== 'hex')
    return problem(`the value is encoded as ${excerpt(encoding)}, and only base64 and hex can be read: decode it first`, key);
  const digits = value.replace(/[\r\n]/g, '');
  const isWhole = digits.replace(/={1,2}$/, '').length % (encoding === 'hex' ? 2 : 4) !== 1;
  return isWhole && ALPHABETS[encoding].test(digits)
    ? record(key, Buffer.from(digits, encoding), all)
    : problem(`the record says that its value is ${encoding}, but it is not`, key);
}
