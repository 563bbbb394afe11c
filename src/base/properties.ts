/** Reads values of unknown type, such as a thrown value or an argument from plain JavaScript. */

/** Whether the value can have properties of its own, and can be a key of a WeakMap. */
export function isObjectLike(value: unknown): value is object {
  return typeof value === 'function' || (typeof value === 'object' && value !== null);
}

/** The value itself, or an empty object in place of a primitive. */
export function propertiesOf(value: unknown): Readonly<Record<string, unknown>> {
  return isObjectLike(value) ? (value as Record<string, unknown>) : {};
}
