/** The program of release c33900a, built from the history of the repository, for clusters of two releases. */
import { execFile, execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';

const RELEASE = 'c33900a';
const REPOSITORY = resolve(import.meta.dirname, '../..');
/** Built once a machine: an installation takes about a minute. */
const FOLDER = join(tmpdir(), `raftkv-tui-${RELEASE}`);

/** The build needs the history of the repository and npm's registry, so only full searches make it. */
export function canBuildRelease(): boolean {
  if (!RUNS_FULL_SEARCHES) return false;
  try {
    execFileSync('git', ['cat-file', '-e', `${RELEASE}^{commit}`], { cwd: REPOSITORY, stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
}

/** Resolves with the path of the program. */
export async function buildReleasedProgram(): Promise<string> {
  const program = join(FOLDER, 'bin', 'raftkv-tui.js');
  if (existsSync(program)) return program;
  const draft = await mkdtemp(`${FOLDER}-`);
  const run = (line: string) => promisify(execFile)('sh', ['-c', line], { cwd: REPOSITORY });
  try {
    await run(`git archive ${RELEASE} | tar -x -C '${draft}'`);
    // Its own `prepare` script builds it.
    await run(`cd '${draft}' && PATH='${dirname(process.execPath)}':"$PATH" npm ci --no-audit --no-fund`);
    // Another run may have built it meanwhile.
    await rename(draft, FOLDER).catch(() => null);
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
  return program;
}
