/**
 * The seed or walk that last caught each bug. `npm run museum -- --remember` generates the file.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BUGS } from './catalogue.ts';

const FILE = join(import.meta.dirname, 'remembered-seeds.json');

const read = (): Record<string, number> => JSON.parse(readFileSync(FILE, 'utf8'));

const SEEDS_AT_START = read();

export function rememberedSeed(name: string): number | null {
  return SEEDS_AT_START[name] ?? null;
}

/**
 * Also drops the bugs that have left the catalogue. Other exhibits may be reading the file, so it
 * is replaced atomically.
 */
export function remember(name: string, seed: number): void {
  const names = BUGS.flatMap((bug) => ('breaks' in bug.caught ? bug.name : [])).sort();
  writeFileSync(`${FILE}.tmp`, `${JSON.stringify({ ...read(), [name]: seed }, names, 2)}\n`);
  renameSync(`${FILE}.tmp`, FILE);
}
