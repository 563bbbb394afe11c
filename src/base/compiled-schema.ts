import { z } from 'zod';

/** Compiling a schema takes about a millisecond, which a one-shot command would not earn back. */
const USES_BEFORE_COMPILING = 16;

/** Returns a getter for a schema, which compiles the schema once it has been used often. */
export function compiledWhenHot<T>(create: () => z.ZodType<T>): () => z.ZodType<T> {
  let schema: z.ZodType<T> | null = null;
  let uses = 0;
  return () => {
    schema ??= create();
    uses += 1;
    if (uses === USES_BEFORE_COMPILING) schema = z.compile(schema);
    return schema;
  };
}
