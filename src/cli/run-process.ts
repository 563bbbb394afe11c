/** Runs a command line with the streams and the environment of this process. */
import { createProcessIo } from '../ops/terminal/io.ts';
import { printCommandError } from '../ops/terminal/print.ts';
import { runCli } from './program.ts';

/** Resolves with the exit code. */
export async function runProcess(argv: readonly string[]): Promise<number> {
  const io = createProcessIo();
  const refusal = argv.some((text) => text.includes('\ufffd'))
    ? (await import('./argument-bytes.ts')).invalidUtf8ArgumentError()
    : null;
  return refusal === null
    ? runCli(argv, io)
    : printCommandError(io, { json: argv.includes('--json'), color: false }, refusal);
}
