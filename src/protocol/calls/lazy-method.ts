/**
 * Builds the schemas of RPC methods on first use: most runs need few of them, and building all
 * would slow down the start.
 */
import type { z } from 'zod';
import type { ErrorKind } from '../../base/errors.ts';
import { lazyValue } from '../../base/once.ts';

export interface TypedRpcMethodSpec<Params, Result, Role> {
  readonly params: Params;
  readonly result: Result;
  readonly role: Role;
  readonly summary: string;
  readonly errors: readonly ErrorKind[];
}

type Plan<Params, Result, Role> = TypedRpcMethodSpec<() => Params, Result, Role>;

export function method<Params extends z.ZodType, Result extends z.ZodType, Role extends string>(
  plan: Plan<Params, () => Result, Role>,
): TypedRpcMethodSpec<Params, Result, Role>;
export function method<Params extends z.ZodType, Role extends string>(
  plan: Plan<Params, null, Role>,
): TypedRpcMethodSpec<Params, null, Role>;
export function method(
  plan: Plan<z.ZodType, (() => z.ZodType) | null, string>,
): TypedRpcMethodSpec<z.ZodType, z.ZodType | null, string> {
  const params = lazyValue(plan.params);
  const result = plan.result === null ? null : lazyValue(plan.result);
  return {
    ...plan,
    get params() {
      return params();
    },
    get result() {
      return result === null ? null : result();
    },
  };
}
