/**
 * Computes a value on the first call and caches it, which keeps expensive values out of the
 * program's start.
 */
export function lazyValue<Value>(make: () => Value): () => Value {
  let made: { readonly value: Value } | null = null;
  return () => {
    made ??= { value: make() };
    return made.value;
  };
}
