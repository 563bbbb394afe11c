/**
 * Renders a stored value in a limited number of rows. JSON is indented, bytes are shown in hex, and
 * text is escaped.
 */

import { isNonUtf8ByteText, textToBytes } from '../../base/byte-text.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { sanitizeUntrustedText, wrapTextByGrapheme } from '../../base/text/cell-width.ts';
import { canIndentJson, indentJson } from '../../base/text/json-layout.ts';
import {
  formatKubernetesObject,
  type KubernetesObjectName,
  parseKubernetesObjectName,
} from '../../base/text/kubernetes-object.ts';
import { describeStoredBinaryValue } from '../../base/text/stored-value.ts';
import { dim, type Row, span } from './rows.ts';

const MAX_TEXT = 16_384;
const MAX_ROWS = 500;
const OFFSET_CELLS = 8;

export interface ValueRows {
  readonly kind: 'JSON' | 'text' | 'bytes' | 'empty' | 'Kubernetes object';
  readonly rows: readonly Row[];
  /** True if `rows` shows only the beginning of the stored value, because it is too long. */
  readonly cut: boolean;
}

export function valueRows(value: string, width: number): ValueRows {
  if (value === '') return { kind: 'empty', rows: [], cut: false };
  const object = parseKubernetesObjectName(value);
  if (object !== null) return { kind: 'Kubernetes object', rows: objectRows(object), cut: false };
  if (isNonUtf8ByteText(value)) return byteRows(value, width);
  if (!canIndentJson(value)) return textRows(value, width);

  const lines = indentJson(value, MAX_ROWS);
  const rows = lines.slice(0, MAX_ROWS).flatMap((line) => wrapJson(line, width));
  return {
    kind: 'JSON',
    rows: rows.slice(0, MAX_ROWS),
    cut: rows.length > MAX_ROWS || lines.length > MAX_ROWS,
  };
}

export function summarizeValue(value: string, width: number): string {
  const object = parseKubernetesObjectName(value);
  if (object !== null) return sanitizeUntrustedText(formatKubernetesObject(object), width);
  return isNonUtf8ByteText(value)
    ? `(${describeStoredBinaryValue(value)})`
    : sanitizeUntrustedText(value, width);
}

/**
 * Renders a stored value that is not text as a description and a hex dump:
 * `0010  89 50 4e 47 …  .PNG`.
 */
function byteRows(value: string, width: number): ValueRows {
  const bytes = textToBytes(value);
  // Number of bytes in one row of a hex dump. A row has the offset, three cells per byte for the
  // hex digits, two spaces, and one cell per byte for its character.
  const perRow = width >= OFFSET_CELLS + 4 * 16 ? 16 : 8;
  const rows: Row[] = [[span(describeStoredBinaryValue(value))]];
  for (let at = 0; at < bytes.length && rows.length < MAX_ROWS; at += perRow) {
    const part = bytes.subarray(at, at + perRow);
    const hex = (part.toString('hex').match(/../g) ?? []).join(' ').padEnd(3 * perRow);
    rows.push([
      span(
        at
          .toString(16)
          .padStart(4, '0')
          .padEnd(OFFSET_CELLS - 2),
        'dim',
      ),
      span(hex),
      dim(` ${part.toString('latin1').replace(/[^ -~]/g, '.')}`),
    ]);
  }

  return { kind: 'bytes', rows, cut: perRow * (rows.length - 1) < bytes.length };
}

function objectRows({ apiVersion, kind, name, namespace }: KubernetesObjectName): readonly Row[] {
  const fields = [
    ['kind', `${kind} (${apiVersion})`],
    ['namespace', namespace ?? 'none'],
    ['name', name],
  ] as const;
  return fields.map(([label, text]) => [
    span(label.padEnd(11), 'title'),
    span(escapeForTerminal(text)),
  ]);
}

function textRows(value: string, width: number): ValueRows {
  const head = value.slice(0, MAX_TEXT);
  const lines = head
    .split('\n')
    .flatMap((line) =>
      line === '' ? [''] : wrapTextByGrapheme(escapeForTerminal(line), width, MAX_ROWS),
    );
  const cut = head.length < value.length || lines.length > MAX_ROWS;
  return { kind: 'text', rows: lines.slice(0, MAX_ROWS).map((line) => [span(line)]), cut };
}

/** The name of a member is bold. */
function wrapJson(line: string, width: number): readonly Row[] {
  return wrapTextByGrapheme(escapeForTerminal(line), width, MAX_ROWS).map((part, i) => {
    const name = i > 0 ? '' : (/^ *"(?:[^"\\]|\\.)*"(?=: )/.exec(part)?.[0] ?? '');
    return [span(name, 'bold'), span(part.slice(name.length))];
  });
}
