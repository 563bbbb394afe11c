type Defined<T> = { [Name in keyof T]?: Exclude<T[Name], undefined> };

/** Copies the fields that are not undefined, for objects whose optional fields must be absent. */
export function defined<const T extends object>(fields: T): Defined<T> {
  return Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value !== undefined),
  ) as Defined<T>;
}
