/**
 * The fields that the last release prints with `--json` or writes into its files, with their
 * types. Each file of outputs/ has those of one tour.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

/** Programs compare these fields with fixed words. */
const FIELDS_WITH_FIXED_VALUES = /\.(type|kind|outcome|state|severity|format|action|role)$/;
/** Only a field that appears in each of this many runs is recorded. */
const RECORDING_RUNS = 5;
/** A field that depends on timing appears in some run, and one that is gone appears in none. */
const CHECKING_RUNS = 3;

/** Runs a tour, and returns its fields. */
type Run = () => Promise<readonly string[]>;

/** A null may stand for any type, so it only shows that its field exists. */
export function listFieldsOf(path: string, value: unknown): string[] {
  if (value === null) return [path];
  if (Array.isArray(value)) {
    return [path, `${path}: array`, ...value.flatMap((item) => listFieldsOf(`${path}[]`, item))];
  }

  const own = [path, `${path}: ${typeof value}`];
  if (typeof value === 'string' && FIELDS_WITH_FIXED_VALUES.test(path)) {
    return [...own, `${path} = ${JSON.stringify(value)}`];
  }
  if (typeof value !== 'object') return own;

  const fields = Object.entries(value).flatMap(([key, field]) =>
    listFieldsOf(`${path}.${key.replace(/^n\d+$/, 'NODE')}`, field),
  );
  return [...own, ...fields];
}

export const recordOf = (tour: string): URL => new URL(`outputs/${tour}.txt`, import.meta.url);

export function readRecord(file: URL | string): readonly string[] {
  return existsSync(file) ? readFileSync(file, 'utf8').split(/\r?\n/).filter(Boolean) : [];
}

export async function findLostFields(released: readonly string[], run: Run): Promise<string[]> {
  let lost = [...released];
  for (let count = 0; count < CHECKING_RUNS && lost.length > 0; count += 1) {
    const found = new Set(await run());
    lost = lost.filter((field) => !found.has(field));
  }
  return lost;
}

/** Adds the fields that every run has, without those that a longer line implies. */
export async function recordFields(file: URL | string, run: Run): Promise<void> {
  let lasting = await run();
  for (let count = 1; count < RECORDING_RUNS; count += 1) {
    const found = new Set(await run());
    lasting = lasting.filter((field) => found.has(field));
  }

  const released = readRecord(file);
  const all = [...new Set([...released, ...lasting])].toSorted();
  const implied = new Set(all.flatMap(listImplied));
  const kept = all.filter((field) => released.includes(field) || !implied.has(field));
  writeFileSync(file, `${kept.join('\n')}\n`);
}

function listImplied(field: string): string[] {
  const [, path] = /^(.*?)(: (?:string|number|boolean|object|array)| = ".*")$/.exec(field) ?? [];
  if (path === undefined) return [];
  return field.endsWith('"') ? [path, `${path}: string`] : [path];
}
