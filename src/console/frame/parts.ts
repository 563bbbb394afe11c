/**
 * The parts of the screen, from top to bottom. `frame.ts` draws their rows, and
 * `terminal/layout.tsx` places them.
 */

import type { Drawing } from '../state/pane.ts';

export const PART_NAMES = ['header', 'tabs', 'body', 'docks', 'footer'] as const;

type PartName = (typeof PART_NAMES)[number];

export type Parts<Line> = Readonly<Record<PartName, readonly Line[]>> & Pick<Drawing, 'cursor'>;

export const NO_PARTS: Parts<never> = {
  header: [],
  tabs: [],
  body: [],
  docks: [],
  footer: [],
  cursor: null,
};

export function mapParts<From, To>(
  parts: Parts<From>,
  map: (lines: readonly From[], name: PartName) => readonly To[],
): Parts<To> {
  const mapped = Object.fromEntries(PART_NAMES.map((name) => [name, map(parts[name], name)]));
  return { ...NO_PARTS, ...mapped, cursor: parts.cursor };
}
