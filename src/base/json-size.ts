/** JSON writes a control character or a lone surrogate as `\u0001`. Nothing takes more. */
export const MAX_JSON_BYTES_PER_UNIT = 6;

const ESCAPE_BYTES = Uint8Array.from({ length: 0x80 }, (_, unit) => JSON.stringify(String.fromCharCode(unit)).length - 3);

/** Whether a well-formed text takes more than `maxBytes` as a JSON string, without its quotes. */
export function exceedsJsonBytes(text: string, maxBytes: number): boolean {
  if (text.length * MAX_JSON_BYTES_PER_UNIT <= maxBytes) return false;
  let bytes = Buffer.byteLength(text);
  // Without control characters, escapes at most double a text.
  if (bytes + text.length <= maxBytes && !/[^ -\uffff]/.test(text)) return false;
  for (let at = 0; at < text.length; at += 1) {
    const unit = text.charCodeAt(at);
    if (unit < 0x80) bytes += ESCAPE_BYTES[unit] ?? 0;
  }
  return bytes > maxBytes;
}
