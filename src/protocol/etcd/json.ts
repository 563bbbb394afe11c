/**
 * etcd's messages as the JSON of its gateway: bytes in base64, 64-bit integers as strings, enums by
 * name, no defaults.
 */
import type { Messages } from './generated/messages.ts';
import {
  type Field,
  type Fields,
  type Init,
  isOmitted,
  type MessageName,
  schemaOf,
  toInt64,
} from './schema.ts';

/** As for protocol buffers. */
const MAX_DEPTH = 100;
const BOUNDS = {
  uint32: [0n, 2n ** 32n],
  int64: [-(2n ** 63n), 2n ** 63n],
  uint64: [0n, 2n ** 64n],
} as const;

export class MalformedJsonError extends Error {
  override readonly name = 'MalformedJsonError';
}

export function messageToJson<Name extends MessageName>(
  name: Name,
  message: Init<Messages[Name]>,
): Fields {
  const json: Fields = {};
  for (const field of schemaOf(name).fields) {
    const value = (message as Fields)[field.name];
    if (isOmitted(field, value)) continue;
    json[field.name] = field.isRepeated
      ? (value as unknown[]).map((item) => valueToJson(field, item))
      : valueToJson(field, value);
  }
  return json;
}

function valueToJson(field: Field, value: unknown): unknown {
  switch (field.kind) {
    case 'message':
      return messageToJson(field.message, value as never);
    case 'bytes': {
      const { buffer, byteOffset, length } = value as Uint8Array;
      return Buffer.from(buffer, byteOffset, length).toString('base64');
    }
    case 'int64':
    case 'uint64':
      return String(value);
    default:
      return value;
  }
}

/**
 * Like `JSON.parse`, but an integer that a number cannot hold becomes a string. Throws
 * MalformedJsonError.
 */
export function parseExactJson(text: string): unknown {
  try {
    if (!/\d{16}/.test(text)) return JSON.parse(text);
    return JSON.parse(text, (_, value, { source = '' }: { source?: string } = {}) =>
      typeof value === 'number' && !Number.isSafeInteger(value) ? source : value,
    );
  } catch (error) {
    throw new MalformedJsonError(`the body is not JSON: ${(error as Error).message}`);
  }
}

/**
 * Ignores unknown fields and nulls, and accepts names in camel case too. Throws MalformedJsonError.
 */
export function messageFromJson<Name extends MessageName>(
  name: Name,
  json: unknown,
): Messages[Name] {
  return fromJson(name, json, 0) as unknown as Messages[Name];
}

function fromJson(name: MessageName, json: unknown, depth: number): Fields {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) {
    throw new MalformedJsonError(`${name} must be an object`);
  }
  if (depth > MAX_DEPTH) {
    throw new MalformedJsonError(`messages are nested more than ${MAX_DEPTH} deep`);
  }

  const message: Fields = {};
  for (const field of schemaOf(name).fields) {
    const value = (json as Fields)[camelCase(field.name)] ?? (json as Fields)[field.name] ?? null;
    if (value === null) {
      if (field.absent !== undefined) message[field.name] = field.absent;
    } else if (!field.isRepeated) {
      message[field.name] = valueFromJson(field, value, depth);
    } else if (Array.isArray(value)) {
      message[field.name] = value.map((item) => valueFromJson(field, item, depth));
    } else {
      throw malformed(field, 'an array');
    }
  }

  return message;
}

function valueFromJson(field: Field, value: unknown, depth: number): unknown {
  switch (field.kind) {
    case 'message':
      return fromJson(field.message, value, depth + 1);
    case 'bool':
      if (typeof value === 'boolean') return value;
      throw malformed(field, 'true or false');
    case 'string':
      if (typeof value === 'string') return value;
      throw malformed(field, 'a string');
    case 'bytes':
      if (typeof value === 'string' && isBase64(value)) return Buffer.from(value, 'base64');
      if (Array.isArray(value) && value.every(isByte)) {
        return Buffer.from(value.map((byte) => byte ?? 0));
      }
      throw malformed(field, 'base64');
    case 'enum':
      if (Number.isInteger(value)) return field.enumNames[value as number] ?? value;
      if (Object.values(field.enumNames).includes(value as string)) return value;
      throw malformed(field, `one of ${Object.values(field.enumNames).join(', ')}`);
    default: {
      // Go removes the quotes of a 64-bit integer before it parses the value.
      if (value === 'null' && field.kind !== 'uint32') return 0;
      const [min, limit] = BOUNDS[field.kind];
      const isInteger =
        (typeof value === 'number' || typeof value === 'string') &&
        /^\s*-?\d{1,20}\s*$/.test(String(value));
      if (isInteger && BigInt(value) >= min && BigInt(value) < limit) return toInt64(BigInt(value));
      throw malformed(field, `an integer from ${min} to ${limit - 1n}`);
    }
  }
}

const isByte = (value: number | null): boolean =>
  value === null || (Number.isInteger(value) && value >= 0 && value < 256);

/**
 * Padding is optional. Line breaks are ignored, as in Go: the `base64` command adds one after every
 * 76 characters.
 */
function isBase64(lines: string): boolean {
  const text = lines.replace(/[\r\n]/g, '');
  const hasValidLength = text.endsWith('=') ? text.length % 4 === 0 : text.length % 4 !== 1;
  return hasValidLength && /^[\w+/-]*={0,2}$/.test(text);
}

function camelCase(name: string): string {
  return name.includes('_')
    ? name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase())
    : name;
}

function malformed({ name }: Field, expected: string): MalformedJsonError {
  return new MalformedJsonError(`${name} must be ${expected}`);
}
