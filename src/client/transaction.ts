/** Types of the transactions that programs pass to the client. */
import type { KeyValue, RangeQuery } from '../protocol/keys/key-value.ts';
import type { KvValueInput } from './values.ts';

/**
 * The value or number that a transaction expects: equal to, not equal to, above or below the
 * operand. A plain operand means "equal". Several relations may be combined; all must hold.
 */
export type ExpectedOperand<Operand> =
  Operand | { readonly not: Operand } | { readonly above: Operand } | { readonly below: Operand };

/**
 * Conditions of a transaction on one key; all given ones must hold. For a missing key all numbers
 * are 0, and no value comparison holds.
 */
export interface KeyCondition {
  /** Whether the key must exist, or must not. */
  readonly exists?: boolean;
  /** The value of the key. */
  readonly value?: ExpectedOperand<KvValueInput>;
  /** How often the key was written since it was created. */
  readonly version?: ExpectedOperand<number>;
  /** The revision that created the key. */
  readonly createRevision?: ExpectedOperand<number>;
  /** The revision that last wrote the key. */
  readonly modRevision?: ExpectedOperand<number>;
  /** Id of the lease to which the key must be attached for the transaction's condition to hold. */
  readonly lease?: ExpectedOperand<number>;
}

/** The keys that a transaction step affects: those with a prefix, or in [start, end). */
export type KeyRange = Pick<Partial<RangeQuery>, 'prefix' | 'start' | 'end'>;

/** When a written key is deleted. The two fields exclude each other. */
export interface Expiry {
  /** The key is deleted when this lease expires. `kv.lease` keeps the expiry that a key has. */
  readonly lease?: number | { readonly id: number } | undefined;
  /** The key is deleted after this many milliseconds, from 1 s to 365 days. It needs no lease. */
  readonly ttlMs?: number | undefined;
}

export type TransactionStep =
  | ({ readonly put: string; readonly value: KvValueInput } & Expiry)
  | { readonly delete: string | KeyRange }
  | { readonly get: string }
  | { readonly range: Partial<RangeQuery> };

/** A transaction. All its changes have one revision. */
export interface TransactionRequest {
  /** The conditions, each on one key. */
  readonly compare?: readonly (KeyCondition & { readonly key: string })[];
  /** The steps to execute if all conditions hold. */
  readonly success?: readonly TransactionStep[];
  /** The steps to execute otherwise. */
  readonly failure?: readonly TransactionStep[];
}

/**
 * Result of one step of a transaction on keys: `kv` of a get, `kvs` of a range, the number
 * `deleted`; empty for a put.
 */
export interface TransactionStepResult {
  readonly kv?: KeyValue | null;
  readonly kvs?: readonly KeyValue[];
  readonly count?: number;
  readonly more?: boolean;
  readonly deleted?: number;
}

export interface TransactionResult {
  /**
   * Whether all conditions of the transaction held, so that the steps of `success` were executed,
   * not those of `failure`.
   */
  readonly succeeded: boolean;
  readonly revision: number;
  /** Results of the transaction steps that were executed, in their order. */
  readonly results: readonly TransactionStepResult[];
}
