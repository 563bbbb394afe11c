/**
 * etcd's messages as protocol buffers. protobufjs does the wire format; this file gives the fields
 * their declared types.
 */
import type { Long } from 'protobufjs';
import type { Int64, Messages } from './generated/messages.ts';
import {
  type Field,
  type Fields,
  type Init,
  isOmitted,
  type MessageName,
  schemaOf,
  toInt64,
} from './schema.ts';

export function encodeMessage<Name extends MessageName>(
  name: Name,
  message: Init<Messages[Name]>,
): Buffer {
  return schemaOf(name)
    .type.encode(toWire(name, message as Fields))
    .finish() as Buffer;
}

/** Throws for malformed bytes. The `bytes` fields of the result share memory with `bytes`. */
export function decodeMessage<Name extends MessageName>(name: Name, bytes: Buffer): Messages[Name] {
  return fromWire(
    name,
    schemaOf(name).type.decode(bytes) as unknown as Fields,
  ) as unknown as Messages[Name];
}

function toWire(name: MessageName, message: Fields): Fields {
  const wire: Fields = {};
  for (const field of schemaOf(name).fields) {
    const value = message[field.name];
    if (isOmitted(field, value)) continue;
    wire[field.name] = field.isRepeated
      ? (value as unknown[]).map((item) => valueToWire(field, item))
      : valueToWire(field, value);
  }
  return wire;
}

function valueToWire(field: Field, value: unknown): unknown {
  if (field.kind === 'message') return toWire(field.message, value as Fields);
  if (field.kind === 'enum') return typeof value === 'string' ? field.enumIds[value] : value;
  if (typeof value !== 'bigint') return value;
  return { low: Number(BigInt.asUintN(32, value)), high: Number(BigInt.asUintN(32, value >> 32n)) };
}

function fromWire(name: MessageName, wire: Fields): Fields {
  const message: Fields = {};
  for (const field of schemaOf(name).fields) {
    const value = wire[field.name];
    if (!Object.hasOwn(wire, field.name)) {
      if (field.absent !== undefined) message[field.name] = field.absent;
    } else if (field.isRepeated) {
      message[field.name] = (value as unknown[]).map((item) => valueFromWire(field, item));
    } else {
      message[field.name] = valueFromWire(field, value);
    }
  }

  return message;
}

function valueFromWire(field: Field, value: unknown): unknown {
  switch (field.kind) {
    case 'message':
      return fromWire(field.message, value as Fields);
    case 'enum':
      return field.enumNames[value as number] ?? value;
    case 'int64':
    case 'uint64':
      return fromLong(value as Long);
    default:
      return value;
  }
}

function fromLong({ low, high, unsigned }: Long): Int64 {
  if (high === 0) return low >>> 0;
  return toInt64((BigInt(unsigned ? high >>> 0 : high) << 32n) + BigInt(low >>> 0));
}
