/**
 * Runs a one-shot command, such as `get`, from its own bundle (build/one-shot.mjs). Loading and compiling code takes most of
 * such a command's time, so the bundle has few scripts, and their compiled code is kept between runs. Node's own compile cache
 * would keep only the top level. This one is written after the command, and so has every function that has run.
 */
import type { Script } from 'node:vm';

const { readFileSync, renameSync, rmSync, statSync, writeFileSync } = process.getBuiltinModule('node:fs');
const { join } = process.getBuiltinModule('node:path');
const { fileURLToPath } = process.getBuiltinModule('node:url');
const vm = process.getBuiltinModule('node:vm');

/** Modules of Node that take milliseconds to load, and that most commands import but do not use. */
const RARELY_USED = /^(?:node:)?(?:child_process|https|readline|tls|tty|worker_threads|zlib)$/;
const MAX_CACHED_COMMANDS = 32;

interface LoadedScript {
  readonly exports: object;
  /** Saves the compiled code, unless the cache already covers this command. */
  save(command: string): void;
}

/** Resolves with the exit code. `runWholeProgram` takes over if the command is not in the bundle, and must end the process. */
export async function runFromBundle(
  argv: readonly string[],
  cacheDir: string | null,
  runWholeProgram: () => Promise<never>,
): Promise<number> {
  const scripts = new Map<string, LoadedScript>();
  const load = (name: string): unknown => {
    if (!name.startsWith('./')) return loadBuiltin(name);
    const known = scripts.get(name);
    if (known !== undefined) return known.exports;
    const filename = fileURLToPath(new URL(`../../dist/one-shot/${name}`, import.meta.url));
    const { script, save } = compile(filename, cacheDir);
    const exports = {};
    scripts.set(name, { exports, save });
    script.runInThisContext()(exports, load, filename, runWholeProgram);
    return exports;
  };
  const exitCode = await (load('./main.js') as typeof import('./run-process.ts')).runProcess(argv);
  // Failed commands count as one: the name may be a typo, and the code has run only in part.
  const command = exitCode === 0 ? (/^[a-z-]*/.exec(argv[0] ?? '')?.[0] ?? '') : '?';
  for (const { save } of scripts.values()) save(command);
  return exitCode;
}

function loadBuiltin(name: string): unknown {
  const load = (): object => {
    const builtin = process.getBuiltinModule(name);
    if (builtin === undefined) throw new Error(`${name} is not in the bundle`);
    return builtin;
  };
  // The bundle copies a module for a default import, but keeps its prototype.
  return RARELY_USED.test(name) ? Object.create(new Proxy({}, { get: (_, key) => Reflect.get(load(), key) })) : load();
}

/** A cache file has one line with a stamp and the commands that have run, and then the code. V8 crashes on damaged code. */
function compile(filename: string, cacheDir: string | null): { readonly script: Script } & Pick<LoadedScript, 'save'> {
  const source = readFileSync(filename, 'latin1');
  if (cacheDir === null) return { script: new vm.Script(source, { filename }), save: () => {} };
  // V8 compares only the length of the source, so the stamp must name the very file.
  const { ctimeMs, ino, size } = statSync(filename);
  const { hash } = process.getBuiltinModule('node:crypto');
  const stampOf = (code: Buffer): string => [process.version, process.arch, ino, size, ctimeMs, hash('sha256', code)].join();
  const file = join(cacheDir, `one-shot${filename.replace(/\W/g, '-').slice(-200)}`);
  const bytes = readOrEmpty(file);
  const end = bytes.indexOf('\n');
  const [found, ...commands] = bytes.toString('latin1', 0, end).split(' ');
  const cached = bytes.subarray(end + 1);
  const script = new vm.Script(source, { filename, cachedData: found === stampOf(cached) ? cached : undefined });
  const known = script.cachedDataRejected === false ? commands : [];
  const save = (command: string): void => {
    if (known.includes(command) || known.length >= MAX_CACHED_COMMANDS) return;
    writeIfPossible(file, () => {
      const code = script.createCachedData();
      return Buffer.concat([Buffer.from(`${[stampOf(code), ...known, command].join(' ')}\n`), code]);
    });
  };
  return { script, save };
}

function readOrEmpty(file: string): Buffer {
  try {
    return readFileSync(file);
  } catch {
    return Buffer.alloc(0);
  }
}

function writeIfPossible(file: string, createBytes: () => Buffer): void {
  const temporary = `${file}.${process.pid}`;
  try {
    try {
      writeFileSync(temporary, createBytes(), { mode: 0o600 });
      renameSync(temporary, file);
    } finally {
      rmSync(temporary, { force: true });
    }
  } catch {
    // Without a cache, the next start is only slower.
  }
}
