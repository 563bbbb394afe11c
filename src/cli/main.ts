/** The entry point of the program. Exits with the command's exit code after all output was written. */
import { LOADERS } from './loaders.ts';
import { runFromBundle } from './one-shot-bundle.ts';

// An import statement would read every export of these modules, which loads further ones.
const { enableCompileCache } = process.getBuiltinModule('node:module');
const { homedir } = process.getBuiltinModule('node:os');
const { join } = process.getBuiltinModule('node:path');

// Compiled code is kept in a folder of the user: in the shared temporary folder, other users could plant code.
const CACHE_DIR = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'raftkv-tui', 'code');

await exit(await run(process.argv.slice(2)));

async function run(argv: readonly string[]): Promise<number> {
  // Ignores failed writes to standard error: an error event without a listener would crash the process.
  process.stderr.on('error', () => {});
  const [command, flag, file, last] = argv;
  const isNewCluster = last === '--new-cluster';
  // Fast path for the command line with which `start` launches each node: it skips building the table of all commands.
  if (command === 'node' && flag === '--config' && file !== undefined && argv.length === (isNewCluster ? 4 : 3)) {
    enableCompileCache(CACHE_DIR);
    return (await import('../store/node/main.ts')).runNodeUntilSignal(file, { isNewCluster });
  }
  if (command === 'etcd-proxy' && flag === '--dir' && file !== undefined) {
    enableCompileCache(CACHE_DIR);
    return (await import('../ops/cluster/proxy/proxy-process.ts')).runProxyProcess(file, last === '--standby');
  }
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    // EPIPE: the program that read this output, such as `head`, has closed the pipe. That is not an error.
    if (error.code === 'EPIPE') process.exit(0);
    process.stderr.write(`raftkv-tui: cannot write standard output: ${error.message}\n`);
    process.exit(1);
  });
  const runWholeProgram = async (): Promise<never> => {
    enableCompileCache(CACHE_DIR);
    return exit(await (await import('./run-process.ts')).runProcess(argv));
  };
  const isSource = import.meta.url.endsWith('.ts');
  if (isSource || Object.hasOwn(LOADERS, command ?? '')) return runWholeProgram();
  return runFromBundle(argv, process.env['NODE_DISABLE_COMPILE_CACHE'] ? null : CACHE_DIR, runWholeProgram);
}

function exit(code: number): Promise<never> {
  return new Promise(() => process.stdout.write('', () => process.exit(code)));
}
