/** Schemas of single values that RPC methods, fault plans and recordings share. */
import { z } from 'zod';
import type {
  ClusterTime,
  LogIndex,
  Millis,
  NodeId,
  Revision,
  Term,
  WallClockTime,
} from './brand.ts';
import { byteTextLength, isByteText } from './byte-text.ts';
import type { ErrorKind } from './errors.ts';
import { LIMITS } from './limits.ts';

type DeepReadonly<T> = T extends string | number | boolean ? T : ReadonlyObject<T>;
type ReadonlyObject<T> = T extends object ? { readonly [Key in keyof T]: DeepReadonly<T[Key]> } : T;

/** The type of the values that a lazily built schema accepts. */
export type Inferred<Lazy extends () => z.ZodType> = DeepReadonly<z.output<ReturnType<Lazy>>>;

/** Valid names of nodes: 1 to 32 letters, digits, `_` and `-`, beginning with a letter or digit. */
const NODE_ID_PATTERN = /^[A-Za-z0-9][A-Za-z0-9_-]{0,31}$/;

/**
 * Gives the values of a schema their branded type. Received values get their brands only here,
 * after validation.
 */
function branded<Branded>(schema: z.ZodType): z.ZodType<Branded, Branded> {
  return schema as z.ZodType<Branded, Branded>;
}

/**
 * Schema for integers from 0 that a double represents exactly (RFC 8259 §6). A negative zero
 * becomes 0.
 */
export const nonNegativeIntSchema = z
  .int()
  .min(0)
  .overwrite((value) => (value === 0 ? 0 : value));
export const positiveIntSchema = z.int().min(1);
export const finiteNumberSchema = z.number();
export const shortTextSchema = z.string().max(4_096);

export const nodeIdSchema = branded<NodeId>(
  z.string().regex(NODE_ID_PATTERN).describe('A node id.'),
);
export const raftTermSchema = branded<Term>(nonNegativeIntSchema.describe('A Raft term.'));
export const logIndexSchema = branded<LogIndex>(
  nonNegativeIntSchema.describe('A position in the log; the first entry has 1.'),
);
export const revisionSchema = branded<Revision>(
  nonNegativeIntSchema.describe('A store-wide revision.'),
);
export const wallClockTimeSchema = branded<WallClockTime>(
  z.number().describe('Milliseconds since 1970.'),
);
export const clusterTimeSchema = branded<ClusterTime>(
  z.int().min(0).describe("Milliseconds on the cluster's clock."),
);
export const millisecondsSchema = branded<Millis>(z.number().describe('Milliseconds.'));

/**
 * A URL with one of these schemes, as `URL` reads it. `z.url` refuses some spellings that users have
 * stored and that nodes connect to, such as a backslash after the port.
 */
export function createUrlSchema(...schemes: readonly string[]): z.ZodString {
  const hasScheme = (url: string): boolean =>
    schemes.some((scheme) => URL.parse(url)?.protocol === `${scheme}:`);
  const beginnings = schemes.map((scheme) => `${scheme}://`).join(' or ');
  return z
    .string()
    .overwrite((url) => url.trim().replaceAll(/[\t\n\r]/g, ''))
    .refine(hasScheme, `is not a URL that begins with ${beginnings}`)
    .meta({ format: 'uri' });
}

type Problem = { readonly kind: ErrorKind; readonly message: string };

function textProblem(text: string, limitBytes: number): Problem | null {
  if (exceedsUtf8Bytes(text, limitBytes)) {
    return { kind: 'TOO_LARGE', message: `is over ${limitBytes} bytes of UTF-8` };
  }
  // A lone surrogate cannot be encoded as UTF-8, and two keys with one could become equal on disk.
  if (!text.isWellFormed()) {
    return {
      kind: 'INVALID_PARAMS',
      message: 'has a lone surrogate: it is not well-formed Unicode',
    };
  }
  return null;
}

/** In a key, lone surrogates may stand for bytes that are not UTF-8. */
function keyProblem(key: string, limitBytes: number): Problem | null {
  if (key.length > limitBytes || key.isWellFormed() || !isByteText(key)) {
    return textProblem(key, limitBytes);
  }
  return byteTextLength(key) > limitBytes
    ? { kind: 'TOO_LARGE', message: `is over ${limitBytes} bytes` }
    : null;
}

/**
 * Well-formed Unicode of at most `limitBytes` in UTF-8. Too long and malformed text give different
 * error kinds.
 */
export function createBoundedTextSchema(
  limitBytes: number,
  findProblem: typeof textProblem = textProblem,
): z.ZodString {
  return z.string().check((context) => {
    const problem = findProblem(context.value, limitBytes);
    if (problem === null) return;
    context.issues.push({
      code: 'custom',
      input: context.value,
      message: problem.message,
      params: { kind: problem.kind },
    });
  });
}

export const kvKeySchema = createBoundedTextSchema(LIMITS.keyBytes, keyProblem)
  .min(1, 'is empty')
  .describe(`1 to ${LIMITS.keyBytes} bytes. A byte that is not UTF-8 is U+DC00 plus that byte.`);
/** Schema for a bound of a key range: like a key, but may be empty, which sorts before all keys. */
export const keyRangeBoundSchema = createBoundedTextSchema(
  LIMITS.rangeBoundBytes,
  keyProblem,
).describe(
  `Up to ${LIMITS.rangeBoundBytes} bytes, written like a key; keys are ordered by their bytes.`,
);
export const kvValueSchema = createBoundedTextSchema(LIMITS.valueBytes).describe(
  `Well-formed Unicode, up to ${LIMITS.valueBytes} bytes of UTF-8.`,
);

/** Counts the bytes only if the length of the text does not decide. */
export function exceedsUtf8Bytes(text: string, limitBytes: number): boolean {
  // A UTF-16 unit takes one to three bytes of UTF-8, so the length alone often decides.
  if (text.length > limitBytes) return true;
  if (text.length * 3 <= limitBytes) return false;
  return Buffer.byteLength(text) > limitBytes;
}
