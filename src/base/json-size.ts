/** JSON writes a control character or a lone surrogate as `\u0001`. Nothing takes more. */
export const MAX_JSON_BYTES_PER_UNIT = 6;

const CONTROLS = Array.from({ length: 0x20 }, (_, unit) => String.fromCharCode(unit));
/** The overhead of JSON for each byte of UTF-8. */
const ESCAPE_BYTES = Uint8Array.from(
  { length: 256 },
  (_, unit) => JSON.stringify(String.fromCharCode(unit)).length - 3,
);

/** Whether a well-formed text takes more than `maxBytes` as a JSON string, without its quotes. */
export function exceedsJsonBytes(text: string, maxBytes: number): boolean {
  if (text.length * MAX_JSON_BYTES_PER_UNIT <= maxBytes) return false;
  const extraBytes = maxBytes - Buffer.byteLength(text);
  // Without control characters, escapes at most double a text. 32 native searches are faster than
  // one loop.
  if (text.length <= extraBytes && !CONTROLS.some((control) => text.includes(control))) {
    return false;
  }

  const bytes = Buffer.from(text);
  let escapes = 0;
  for (let at = 0; at < bytes.length && escapes <= extraBytes; at += 1) {
    escapes += ESCAPE_BYTES[bytes[at] ?? 0] ?? 0;
  }

  return escapes > extraBytes;
}

/** Roughly the length of a value as JSON, without escapes. It reads no text. */
export function estimateJsonUnits(value: unknown): number {
  if (typeof value === 'string') return value.length;
  let units = 16;
  if (typeof value === 'object' && value !== null) {
    for (const field of Object.values(value)) units += estimateJsonUnits(field);
  }
  return units;
}
