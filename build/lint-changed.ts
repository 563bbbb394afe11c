/**
 * Runs Biome in the current folder, on the files that have changed since its last run without findings. Biome has no cache of its
 * own. Its only rule across files finds circles of imports, and a new circle passes through a changed file.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { findChangedSince } from './changed-files.ts';

/** `npm ci` deletes this file, so another version of Biome checks everything. */
const STAMP = 'node_modules/.cache/linted';
const CONFIG = 'biome.json';
/** Keeps the command line short. */
const MAX_PATHS = 500;

const { includes }: { readonly includes: readonly string[] } = JSON.parse(readFileSync(CONFIG, 'utf8')).files;
const nextStamp = `${STAMP}.next`;
mkdirSync(dirname(STAMP), { recursive: true });
writeFileSync(nextStamp, '');

const patterns = includes.filter((pattern) => !pattern.startsWith('!'));
const changed = findChangedSince('.', STAMP, patterns);
const paths = changed.includes(CONFIG) || changed.length > MAX_PATHS ? ['.'] : changed;
if (paths.length > 0) {
  const args = ['check', '--files-ignore-unknown=true', '--no-errors-on-unmatched', ...paths];
  const { error, status } = spawnSync('biome', args, { stdio: 'inherit' });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
}
renameSync(nextStamp, STAMP);
