/** The fields of etcd's messages, in the form that the binary and the JSON codec walk. */
import protobuf from 'protobufjs/light.js';
import { DESCRIPTOR } from './generated/descriptor.ts';
import type { Int64, Messages } from './generated/messages.ts';

export type MessageName = keyof Messages;

/** A message to send: each field may be omitted. */
export type Init<T> = T extends Buffer
  ? Uint8Array
  : T extends readonly (infer Item)[]
    ? readonly Init<Item>[]
    : T extends object
      ? { readonly [Name in keyof T]?: Init<T[Name]> | undefined }
      : T;

export type Fields = Record<string, unknown>;

export interface Field {
  readonly name: string;
  readonly kind: 'bool' | 'bytes' | 'string' | 'uint32' | 'int64' | 'uint64' | 'enum' | 'message';
  readonly isRepeated: boolean;
  /** The group of which at most one field is set; null for other fields. */
  readonly oneof: string | null;
  /**
   * The value of a field that was not sent. Undefined for messages and members of a `oneof`, whose
   * presence counts.
   */
  readonly absent: unknown;
  /** The name of the message, if the field holds one. */
  readonly message: MessageName;
  readonly enumNames: Readonly<Record<number, string>>;
  readonly enumIds: Readonly<Record<string, number>>;
}

export interface Schema {
  readonly type: protobuf.Type;
  readonly fields: readonly Field[];
}

const ABSENT = {
  bool: false,
  bytes: Buffer.alloc(0),
  string: '',
  uint32: 0,
  int64: 0,
  uint64: 0,
  message: undefined,
};
const NO_ITEMS = Object.freeze([]);
const root = protobuf.Root.fromJSON({ nested: DESCRIPTOR });
const schemas = new Map<MessageName, Schema>();

export function schemaOf(name: MessageName): Schema {
  let schema = schemas.get(name);
  if (schema === undefined) {
    const type = root.lookupType(name);
    schema = { type, fields: type.fieldsArray.map(fieldOf) };
    schemas.set(name, schema);
  }
  return schema;
}

function fieldOf(field: protobuf.Field): Field {
  const { name, type, resolvedType, repeated, partOf } = field.resolve() as protobuf.Field;
  const { values = {}, valuesById = {} } =
    resolvedType instanceof protobuf.Enum ? resolvedType : {};
  const namedKind = resolvedType instanceof protobuf.Enum ? 'enum' : 'message';
  const kind = resolvedType === null ? (type as Field['kind']) : namedKind;
  const single = kind === 'enum' ? valuesById[0] : ABSENT[kind];
  const unlessInOneof = partOf === null ? single : undefined;
  const absent = repeated ? NO_ITEMS : unlessInOneof;
  const oneof = partOf?.name ?? null;
  return {
    name,
    kind,
    isRepeated: repeated,
    oneof,
    absent,
    message: type as MessageName,
    enumNames: valuesById,
    enumIds: values,
  };
}

/** Whether a value is left out when its message is sent. */
export function isOmitted({ absent, isRepeated, kind }: Field, value: unknown): boolean {
  if (value === undefined || value === absent) return true;
  return (
    absent !== undefined &&
    (isRepeated || kind === 'bytes') &&
    (value as ArrayLike<unknown>).length === 0
  );
}

export function toInt64(value: bigint): Int64 {
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}
