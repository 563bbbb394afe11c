/**
 * A sample holds files that a release has written, and what that release said they contain. It is
 * written once, and never replaced.
 */
import { globSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';

const FOLDER = join(import.meta.dirname, 'samples');
const ENDING = '.json.br';

export interface Sample<Expected> {
  /** The version of the program that has written the files. */
  readonly release: string;
  /** The content of each file as base64, by its relative path. */
  readonly files: Readonly<Record<string, string>>;
  readonly expected: Expected;
}

export function listSamples(kind: 'format' | 'files'): string[] {
  const files = globSync(`${kind}-*${ENDING}`, { cwd: FOLDER });
  return files.map((file) => file.slice(0, -ENDING.length)).toSorted();
}

export function readSample<Expected>(name: string): Sample<Expected> {
  const packed = readFileSync(join(FOLDER, name + ENDING));
  return JSON.parse(brotliDecompressSync(packed).toString());
}

/** Throws if the sample exists. */
export function writeSample(name: string, sample: Sample<unknown>): void {
  const packed = brotliCompressSync(JSON.stringify(sample));
  writeFileSync(join(FOLDER, name + ENDING), packed, { flag: 'wx' });
}

/** Throws if a file has a private key or one of the `secrets`, such as a token or a path. */
export function packFiles(
  folder: string,
  paths: readonly string[],
  secrets: readonly string[],
): Sample<unknown>['files'] {
  const files: Record<string, string> = {};
  for (const path of paths.toSorted()) {
    const content = readFileSync(join(folder, path));
    if (['PRIVATE KEY', ...secrets].some((secret) => content.includes(secret))) {
      throw new Error(`${path} has a private key, a token or a path of this machine.`);
    }
    files[path] = content.toString('base64');
  }
  return files;
}

/** Returns a new temporary folder with the files. */
export function unpackFiles({ files }: Sample<unknown>): string {
  const folder = mkdtempSync(join(tmpdir(), 'raftkv-sample-'));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true, mode: 0o700 });
    writeFileSync(join(folder, path), content, { encoding: 'base64', mode: 0o600 });
  }
  return folder;
}
