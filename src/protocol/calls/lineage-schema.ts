/**
 * The form in which nodes store and send a lineage. net/peers/lineage.ts builds and compares them.
 */
import { z } from 'zod';
import { nonNegativeIntSchema as count } from '../../base/field-schemas.ts';
import { lazyValue } from '../../base/once.ts';

/** The entries from `first` to `last` are committed, and have this term. */
export type Span = readonly [term: number, first: number, last: number, name: number | null];

export const lineageSchema = lazyValue(
  (): z.ZodType<readonly Span[]> => z.array(z.tuple([count, count, count, count.nullable()])),
);
