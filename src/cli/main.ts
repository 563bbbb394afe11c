/** The entry point of the program. Exits with the command's exit code after all output was written. */
import { enableCompileCache } from 'node:module';
import { homedir } from 'node:os';
import { join } from 'node:path';

// Caches the program's compiled code in a folder of the user: in the shared temporary folder, other users could plant code.
enableCompileCache(join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'raftkv-tui', 'code'));
const code = await run(process.argv.slice(2));
process.stdout.write('', () => process.exit(code));

async function run(argv: readonly string[]): Promise<number> {
  // Ignores failed writes to standard error: an error event without a listener would end the process.
  process.stderr.on('error', () => {});
  const [command, flag, file, last] = argv;
  const isNewCluster = last === '--new-cluster';
  // Fast path for the command line with which `start` launches each node: it skips building the table of all commands.
  if (command === 'node' && flag === '--config' && file !== undefined && argv.length === (isNewCluster ? 4 : 3)) {
    return (await import('../store/node/main.ts')).runNodeUntilSignal(file, { isNewCluster });
  }
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    // EPIPE: the program that read this output, such as `head`, has closed the pipe. That is no error.
    if (error.code === 'EPIPE') process.exit(0);
    process.stderr.write(`raftkv-tui: cannot write standard output: ${error.message}\n`);
    process.exit(1);
  });
  const { createProcessIo } = await import('../ops/terminal/io.ts');
  const { runCli } = await import('./program.ts');
  if (argv.some((text) => text.includes('\ufffd'))) {
    const refusal = (await import('./argument-bytes.ts')).invalidUtf8ArgumentError();
    if (refusal !== null)
      return (await import('../ops/terminal/print.ts')).printCommandError(
        createProcessIo(),
        { json: argv.includes('--json'), color: false },
        refusal,
      );
  }
  return runCli(argv, createProcessIo());
}
