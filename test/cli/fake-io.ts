/**
 * A command line without a process: what it writes is kept, what it reads is given, its cluster is
 * a fake.
 */
import { PassThrough } from 'node:stream';
import { bytesToText } from '../../src/base/byte-text.ts';
import { runCli } from '../../src/cli/program.ts';
import {
  type CliDriverOptions,
  type CliIo,
  type ClusterTarget,
  createProcessIo,
  type TextSink,
} from '../../src/commands/terminal/io.ts';
import { type FakeCluster, fakeCluster } from '../commands/fake-cluster.ts';

export interface Run {
  readonly exit: number;
  /** Any bytes, as `bytesToText` has them. */
  readonly out: string;
  readonly err: string;
}

export interface FakeIoOptions {
  readonly cluster?: FakeCluster;
  /** Opens the cluster that the flags name, instead of a fake one. */
  readonly opensRealClusters?: boolean;
  readonly tty?: boolean;
  /** Whether `input` comes from a terminal. */
  readonly isInputTyped?: boolean;
  /** Runs at each write to standard output, as the time that a slow reader takes. */
  readonly onOutput?: () => void;
  readonly input?: string | Uint8Array | Buffer;
  readonly env?: Readonly<Record<string, string>>;
}

class Sink implements TextSink {
  readonly #chunks: Uint8Array[] = [];
  readonly isTTY: boolean;
  readonly columns = 100;
  readonly #onWrite: (() => void) | undefined;

  constructor(isTTY: boolean, onWrite?: () => void) {
    this.#onWrite = onWrite;
    this.isTTY = isTTY;
  }

  get text(): string {
    return bytesToText(Buffer.concat(this.#chunks));
  }

  write(text: string | Uint8Array): boolean {
    this.#chunks.push(Buffer.from(text));
    this.#onWrite?.();
    return true;
  }

  once(): this {
    return this;
  }
}

/** `opened` collects what clusters were asked for. */
export async function cli(
  argv: readonly string[],
  options: FakeIoOptions = {},
  opened: (ClusterTarget & CliDriverOptions)[] = [],
): Promise<Run> {
  const cluster = options.cluster ?? fakeCluster();
  const out = new Sink(options.tty === true, options.onOutput);
  const err = new Sink(options.tty === true);
  const input = Object.assign(new PassThrough(), {
    isTTY: options.isInputTyped === true,
    setRawMode: () => {},
  });
  input.end(options.input ?? '');
  const io: CliIo = {
    out,
    err,
    // The commands under test read it as a stream and look at isTTY; that much of it is there.
    input: input as unknown as NodeJS.ReadStream,
    env: { XDG_CONFIG_HOME: '/nonexistent', XDG_STATE_HOME: '/nonexistent', ...options.env },
    open: async (target, how) => {
      opened.push({ ...target, ...how });
      return options.opensRealClusters === true ? createProcessIo().open(target, how) : cluster;
    },
  };

  const exit = await runCli(argv, io);
  return { exit, out: out.text, err: err.text };
}
