export interface CliOptionSpec {
  /** An option of a command, in commander's syntax: `--base-port <port>`. */
  readonly flags: string;
  readonly summary: string;
  /** Whether the command-line option may be given several times. */
  readonly repeats?: boolean;
}

export interface CliOnlyCommandSpec {
  readonly name: string;
  /** The command's positional arguments in commander's syntax (`[count]`, `<file>`, `[targets...]`), each with its help text. */
  readonly words: readonly (readonly [string, string])[];
  readonly group: string;
  readonly summary: string;
  readonly options: readonly CliOptionSpec[];
  readonly examples: readonly string[];
  readonly hidden?: boolean;
  /**
   * Which existing clusters the command can act on: `here` for those on this machine, `any` also for remote ones
   * (`--url`), `folder` for the folder of `init`. Undefined: the command needs no existing cluster.
   */
  readonly cluster?: 'here' | 'any' | 'folder';
}
