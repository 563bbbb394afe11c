/**
 * The interface of the last release is the list in interface.txt, with one name on each line. A name
 * stays, callers never have to send more, and they never receive less. A deliberate break removes
 * its line, in the commit that adds its upgrade step to the changelog. The lines that begin with
 * `file` describe stored data, so they hold for every release.
 */
import { readFileSync, writeFileSync } from 'node:fs';

const LIST_FILE = new URL('interface.txt', import.meta.url);
const REQUIRED = ' (required)';
const ALWAYS_PRESENT = ' (always present)';

export interface Entry {
  readonly name: string;
  /** The entry whose callers must give this argument or field; absent if it is optional. */
  readonly requiredBy?: string;
  /** Whether callers can rely on receiving this field. */
  readonly isAlwaysPresent?: boolean;
}

function lineOf({ name, requiredBy, isAlwaysPresent }: Entry): string {
  if (requiredBy !== undefined) return name + REQUIRED;
  return isAlwaysPresent === true ? name + ALWAYS_PRESENT : name;
}

const nameOf = (line: string): string => line.replace(REQUIRED, '').replace(ALWAYS_PRESENT, '');

/** An entry without a mark is left out if the same name also has one. */
export function toLines(entries: readonly Entry[]): readonly string[] {
  const lines = new Set(entries.map(lineOf));
  return [...lines]
    .filter((line) => !lines.has(line + REQUIRED) && !lines.has(line + ALWAYS_PRESENT))
    .toSorted();
}

/** Describes each change that would break a user of the `released` lines. */
export function findBreaks(released: readonly string[], current: readonly Entry[]): string[] {
  const releasedLines = new Set(released);
  const releasedNames = new Set(released.map(nameOf));
  const currentLines = new Set(current.map(lineOf));
  const currentNames = new Set(current.map(({ name }) => name));

  const lost = released.flatMap((line) => {
    const name = nameOf(line);
    if (!currentNames.has(name)) return [`removed: ${name}`];
    return line.endsWith(ALWAYS_PRESENT) && !currentLines.has(line)
      ? [`may be absent: ${name}`]
      : [];
  });

  // A new method or a new optional object may require whatever it needs.
  const demanded = current
    .filter(({ requiredBy }) => requiredBy !== undefined && releasedNames.has(requiredBy))
    .filter((entry) => !releasedLines.has(lineOf(entry)))
    .map(({ name }) => `newly required: ${name}`);

  return [...new Set([...lost, ...demanded])];
}

export function readReleasedInterface(file: URL | string = LIST_FILE): readonly string[] {
  return readFileSync(file, 'utf8').split(/\r?\n/).filter(Boolean);
}

/** Replaces the list. Throws, and changes nothing, if it has a line that `current` would break. */
export function recordInterface(current: readonly Entry[], file: URL | string = LIST_FILE): void {
  const breaks = findBreaks(readReleasedInterface(file), current);
  if (breaks.length > 0) {
    throw new Error(`These changes break the released interface:\n${breaks.join('\n')}`);
  }

  writeFileSync(file, `${toLines(current).join('\n')}\n`);
}
