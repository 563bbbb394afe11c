/**
 * Checks the arguments of public methods before they run, since programs in JavaScript have no
 * compiler that does. An argument that a method would drop or misread is refused, and the error
 * shows the right form of the call.
 */
import { invalidInput, isRecord, tagOf } from './strict-input.ts';

/** Returns what is wrong with an argument, or null. */
export type Check = (value: unknown) => string | null;

export interface Signature {
  readonly usage: string;
  readonly params: readonly Check[];
  /** True for a method that returns no promise, and therefore throws. */
  readonly isSync?: boolean;
  /** Checks the arguments after `params`. Default: there must be none. */
  readonly rest?: Check;
}

/** Replaces the named methods of `owner`, a prototype or a class, by checked ones. */
export function checkCalls<T extends object>(
  owner: T,
  signatures: { readonly [Name in keyof T]?: Signature },
): void {
  for (const [name, signature] of Object.entries(signatures) as [string, Signature][]) {
    const method: (...args: unknown[]) => unknown = Reflect.get(owner, name) as never;
    function checked(this: T, ...given: unknown[]): unknown {
      // `keys.map(client.get, client)` also passes the index and the array.
      const isMapped =
        given.length === 3 &&
        Array.isArray(given[2]) &&
        typeof given[1] === 'number' &&
        given[2][given[1]] === given[0];

      const args = isMapped ? [given[0]] : given;
      const problem = findProblem(signature, args);
      if (problem === null) return method.apply(this, args);

      const error = invalidInput(problem);
      if (signature.isSync === true) throw error;

      return Promise.reject(error);
    }
    Object.defineProperty(owner, name, { value: checked, writable: true, configurable: true });
  }
}

export function findProblem(
  { usage, params, rest = absent }: Signature,
  args: readonly unknown[],
): string | null {
  for (let at = 0; at < Math.max(params.length, args.length); at += 1) {
    const problem = (params[at] ?? rest)(args[at]);
    if (problem !== null) return `${problem}. The call is: ${usage}`;
  }
  return null;
}

/** Names the type only: the value may be a secret. */
function describe(value: unknown): string {
  if (value === undefined || value === null) return String(value);
  if (tagOf(value) === 'Promise') return 'a promise, which needs await';
  const name = typeof value !== 'object' || tagOf(value) === 'Object' ? typeof value : tagOf(value);
  return `${/^[aeio]/i.test(name) ? 'an' : 'a'} ${name}`;
}

export function must(what: string, wanted: string, holds: (value: unknown) => boolean): Check {
  return (value) => (holds(value) ? null : `${what} must be ${wanted}, not ${describe(value)}`);
}

export const text = (what: string): Check =>
  must(what, 'a string', (value) => typeof value === 'string');
export const number = (what: string): Check =>
  must(what, 'a number', (value) => typeof value === 'number');
export const boolean = (what: string): Check =>
  must(what, 'true or false', (value) => typeof value === 'boolean');
export const callback = (what: string): Check =>
  must(what, 'a function', (value) => typeof value === 'function');

export function oneOf(what: string, ...choices: readonly unknown[]): Check {
  const listed = choices
    .map((choice) => (typeof choice === 'string' ? `'${choice}'` : choice))
    .join(' or ');
  return (value) => (choices.includes(value) ? null : `${what} must be ${listed}`);
}

export function optional(check: Check): Check {
  return (value) => (value === undefined || value === null ? null : check(value));
}

const NO_CALLBACK = 'No callback is called';

function absent(value: unknown): string | null {
  if (value === undefined) return null;
  return typeof value === 'function' ? NO_CALLBACK : 'There are too many arguments';
}

/**
 * For a method without parameters, which hooks of test runners and event listeners may call with
 * their own arguments.
 */
export function noCallback(value: unknown): string | null {
  // The context of a vitest test is a function with fields.
  return typeof value === 'function' && Object.keys(value).length === 0 ? NO_CALLBACK : null;
}

export const object = (what: string): Check => must(what, 'an object', isRecord);

/**
 * An object with no other fields than `fields`, which are checked unless they are `undefined`. The
 * program itself may also pass the `internal` ones, which no error lists.
 */
export function record(
  what: string,
  fields: Readonly<Record<string, Check>>,
  internal: readonly string[] = [],
): Check {
  const isObject = object(what);
  const names = Object.keys(fields).join(', ');
  return (value) => {
    if (!isRecord(value)) return typeof value === 'function' ? NO_CALLBACK : isObject(value);
    for (const name of Object.keys(value)) {
      const isKnown = Object.hasOwn(fields, name) || internal.includes(name);
      if (!isKnown) return `${what} cannot have '${name}', only ${names}`;
      if (value[name] === undefined) continue;

      const problem = fields[name]?.(value[name]) ?? null;
      if (problem !== null) return problem;
    }

    return null;
  };
}

/** The first problem that one of the checks finds. */
export function all(...checks: readonly Check[]): Check {
  return (value) => checks.reduce<string | null>((problem, check) => problem ?? check(value), null);
}
