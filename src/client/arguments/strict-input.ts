/**
 * Refuses input that a call would otherwise drop. Programs in JavaScript have no compiler that
 * does.
 */
import { RpcError } from '../../base/errors.ts';

/** As `Object.prototype.toString` names it, which also holds for a value of another context. */
export const tagOf = (value: unknown): string => Object.prototype.toString.call(value).slice(8, -1);

/** False for arrays, promises, maps and the like, whose contents are not fields. */
export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  tagOf(value) === 'Object' || tagOf(value) === 'Module';

export function invalidInput(detail: string): RpcError {
  return new RpcError('INVALID_PARAMS', { detail });
}

/** Throws unless `input` is an object with no other fields than `known`. */
export function refuseUnknown(what: string, input: unknown, known: readonly string[]): void {
  if (!isRecord(input)) {
    throw invalidInput(`${what} must be an object with the fields ${known.join(', ')}`);
  }
  const unknown = Object.keys(input).find((name) => !known.includes(name));
  if (unknown !== undefined) {
    throw invalidInput(`${what} has no field '${unknown}'; its fields are ${known.join(', ')}`);
  }
}

/** Throws if a field that limits a write is present but `undefined`, which would lift the limit. */
export function refuseUndefined(input: object, names: readonly string[]): void {
  const lost = names.find((name) => name in input && Reflect.get(input, name) === undefined);
  if (lost !== undefined) {
    throw invalidInput(`${lost} is undefined: give it a value, or leave the field out`);
  }
}
