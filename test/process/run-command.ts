/**
 * Runs command lines in this process: the commands are those of the program, on real clusters,
 * without the start of a process for each.
 */
import { PassThrough } from 'node:stream';
import { runCli } from '../../src/cli/program.ts';
import { createProcessIo, type TextSink } from '../../src/commands/terminal/io.ts';

export interface CommandRun {
  readonly exit: number;
  readonly out: string;
  readonly err: string;
}

class TextCollector implements TextSink {
  readonly #chunks: Buffer[] = [];

  write(text: string | Uint8Array): boolean {
    this.#chunks.push(Buffer.from(text));
    return true;
  }

  once(): this {
    return this;
  }

  get text(): string {
    return Buffer.concat(this.#chunks).toString();
  }
}

/** `env` is added to the environment of this process; `input` is the command's standard input. */
export async function runCommand(
  args: readonly string[],
  env: Readonly<Record<string, string>>,
  input = '',
): Promise<CommandRun> {
  const out = new TextCollector();
  const err = new TextCollector();
  const stdin = Object.assign(new PassThrough(), { isTTY: false, setRawMode: () => {} });
  stdin.end(input);
  const { open } = createProcessIo();

  // Commands use of their input what a stream and a terminal have in common.
  const io = {
    out,
    err,
    input: stdin as unknown as NodeJS.ReadStream,
    env: { ...process.env, ...env },
    open,
  };

  const exit = await runCli(args, io);
  return { exit, out: out.text, err: err.text };
}
