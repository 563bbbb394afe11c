import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';

/**
 * Only these goldens hold the header, the tabs and the footer, so a change to those rewrites few
 * files.
 */
const WHOLE_FRAMES: ReadonlySet<string> = new Set([
  'overview-80x24',
  'overview-120x40',
  'overview-200x60',
  'colour/overview-80x24',
  'mono/overview-80x24',
  'dashboard-partitioned-80x24',
  'dashboard-traffic-80x24',
  'healthy-ascii-80x24',
  'debug-split-vote-80x24',
  'lesson-ask-en-80x24',
  'past-80x24',
  'played-election-80x24',
  'torture-80x24',
]);

export const isWholeFrame = (name: string): boolean => WHOLE_FRAMES.has(name);

/** The pane of a screen with its status line: all rows but the header, the tabs and the footer. */
export const paneOf = (rows: readonly string[]): readonly string[] => rows.slice(2, -1);

export function expectScreen(screen: string, name: string): void {
  expectGolden(isWholeFrame(name) ? screen : paneOf(screen.split('\n')).join('\n'), name);
}

/**
 * Compares with a file in test/console/goldens. UPDATE_GOLDENS=1 writes it instead, for a person to
 * read in the diff.
 */
export function expectGolden(text: string, name: string): void {
  const path = join(import.meta.dirname, '../console/goldens', `${name}.golden.txt`);
  const wanted = `${text.replace(/[ ]+$/gm, '')}\n`;
  if (process.env['UPDATE_GOLDENS'] === '1') {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, wanted);
    return;
  }
  expect(existsSync(path), `${path} is missing: UPDATE_GOLDENS=1 writes it`).toBe(true);
  expect(wanted).toBe(readFileSync(path, 'utf8'));
}
