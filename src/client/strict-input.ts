/** Refuses input that a call would otherwise drop. Programs in JavaScript have no compiler that does. */
import { RpcError } from '../base/errors.ts';

const CONDITION = 'use cas(), or transaction() with compare';
const LIFETIME = 'get a lease from grantLease(ttlMs) or lease({ ttlMs }), and put the key with { lease }';

/** Options that mean a condition or a lifetime, here or in the clients of etcd and Redis, in lower case. */
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [/^(if|if(not)?(exists|absent|present|match|nonematch|version|value|revision)|unless|compares?|conditions?|[nx]x)$/, CONDITION],
  [/^(expect(ed)?|exists|fence|version|(create|mod)revision|prev(value|exist|index))$/, CONDITION],
  [/^(lease(id)?|ttl(ms|s|sec|seconds)?|keepttl|expir(es?|y|ation)(in|at|after)?(ms)?|[ep]x(at)?)$/, LIFETIME],
];

export function invalidInput(detail: string): RpcError {
  return new RpcError('INVALID_PARAMS', { detail });
}

/** Throws for a condition or lifetime that is not among `obeyed`. Other unknown options are tolerated. */
export function refuseIgnored(call: string, options: object, obeyed: readonly string[] = []): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || name === 'deadlineMs' || name === 'signal' || obeyed.includes(name)) continue;
    const advice = ADVICE.find(([pattern]) => pattern.test(name.toLowerCase()))?.[1];
    if (advice !== undefined)
      refuseOption(call, options, name, advice === LIFETIME && obeyed.includes('ttlMs') ? 'use ttlMs' : advice);
  }
}

export function refuseOption(call: string, options: object, name: string, advice: string): void {
  if (Reflect.get(options, name) !== undefined) throw invalidInput(`${call} has no option '${name}': ${advice}`);
}

/** Throws unless `input` is an object with no other fields than `known`. */
export function refuseUnknown(what: string, input: unknown, known: readonly string[]): void {
  if (typeof input !== 'object' || input === null || Array.isArray(input) || ArrayBuffer.isView(input))
    throw invalidInput(`${what} must be an object with the fields ${known.join(', ')}`);
  const [unknown] = Object.entries(input).find(([name, value]) => value !== undefined && !known.includes(name)) ?? [];
  if (unknown !== undefined) throw invalidInput(`${what} has no field '${unknown}'; its fields are ${known.join(', ')}`);
}
