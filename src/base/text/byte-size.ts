import { UsageError } from '../usage-error.ts';

const UNIT_BYTES: Readonly<Record<string, number>> = {
  '': 1,
  b: 1,
  k: 1_024,
  m: 1_024 ** 2,
  g: 1_024 ** 3,
  t: 1_024 ** 4,
};

/**
 * Parses a size in bytes: `512MiB`, `512M`, `1.5 GB` or a plain number. All units are powers of
 * 1,024. Throws UsageError.
 */
export function parseByteSize(text: string): number {
  const [, amount, unit = ''] = /^(\d+(?:\.\d+)?) ?([bkmgt]?)(?:i?b)?$/i.exec(text) ?? [];
  const bytes = Math.floor(Number(amount) * (UNIT_BYTES[unit.toLowerCase()] ?? Number.NaN));
  if (Number.isSafeInteger(bytes) && bytes > 0) return bytes;
  throw new UsageError(`"${text}" is not a size`, { next: 'write it as 512MiB or 2GiB' });
}

/** Formats a number of bytes: `512 B`, `1.2 KiB`, `61 MiB`. */
export function formatByteSize(bytes: number): string {
  if (bytes < 1_024) return `${bytes} B`;
  let size = bytes / 1_024;
  for (const unit of ['KiB', 'MiB', 'GiB']) {
    if (size < 1_024 || unit === 'GiB') {
      return `${size < 10 ? size.toFixed(1) : Math.round(size)} ${unit}`;
    }
    size /= 1_024;
  }
  return `${bytes} B`;
}
