/**
 * Wraps a command whose keys or bounds are not UTF-8. Its text has a lone surrogate for each such
 * byte (base/byte-text.ts), which a log entry cannot hold:
 *
 *     x <count> <gap>... <command>
 *
 * In the command, each of these bytes is the character with its number. A gap counts the units
 * since the byte before. The values thus keep their size.
 */
import { ESCAPE_BASE, isEscapedByteAt } from '../../base/byte-text.ts';
import { CommandFields } from './command-fields.ts';

const MARK = 'x ';

export function hasBinaryKeys(entry: string): boolean {
  return entry.startsWith(MARK);
}

export function wrapBinaryKeys(command: string): string {
  const units = Buffer.from(command, 'utf16le');
  const gaps: number[] = [];
  for (let at = 0, last = -1; at < command.length; at += 1) {
    if (!isEscapedByteAt(command, at)) continue;
    units[2 * at + 1] = 0;
    gaps.push(at - last - 1);
    last = at;
  }
  return `${MARK}${gaps.length} ${gaps.join(' ')} ${units.toString('utf16le')}`;
}

/** Returns null for text that `wrapBinaryKeys` does not write. */
export function unwrapBinaryKeys(entry: string): string | null {
  const fields = new CommandFields(entry);
  const gaps: number[] = [];
  for (let left = fields.number(); left > 0 && !fields.hasFailed; left -= 1) {
    gaps.push(fields.number());
  }

  const command = fields.rest();
  if (command === null || gaps.length === 0) return null;

  const units = Buffer.from(command, 'utf16le');
  let at = -1;
  for (const gap of gaps) {
    at += gap + 1;
    if (command.charCodeAt(at) >> 7 !== 1) return null;
    units[2 * at + 1] = ESCAPE_BASE >> 8;
  }

  return units.toString('utf16le');
}
