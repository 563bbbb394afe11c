/** Copies plain data as `JSON.parse(JSON.stringify(value))` does, but faster. */
export function copyAsJson<T>(value: T): T {
  if (typeof value === 'number' && !Number.isFinite(value)) return null as T;
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copyAsJson) as T;
  const copy = { ...value };
  for (const name in copy) {
    const field = copy[name];
    if (field === undefined) delete copy[name];
    else if (typeof field !== 'string' && !Number.isFinite(field)) copy[name] = copyAsJson(field);
  }
  return copy;
}
