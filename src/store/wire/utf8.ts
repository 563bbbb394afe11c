/** Checks whether a text is valid and short enough in UTF-8, without encoding it to bytes. */

declare global {
  // Declares String.isWellFormed, which is part of ES2024. Node has it since 20, but the `lib` setting of the compiler lacks it.
  interface String {
    isWellFormed(): boolean;
  }
}

/** A lone surrogate cannot be encoded as UTF-8, and two keys with one could become equal on disk. */
export function isWellFormedUnicode(text: string): boolean {
  return text.isWellFormed();
}

/** Counts the bytes only if the length of the text does not decide. */
export function exceedsUtf8Bytes(text: string, limitBytes: number): boolean {
  // A UTF-16 unit takes one to three bytes of UTF-8, so the length alone often decides.
  if (text.length > limitBytes) return true;
  if (text.length * 3 <= limitBytes) return false;
  return Buffer.byteLength(text) > limitBytes;
}
