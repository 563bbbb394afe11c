/**
 * Defines the type of a command. One registry of commands serves the console's key bindings, footer, help and palette, the shell,
 * and the command line.
 */
import type { NodeId } from '../../base/brand.ts';
import type { ClusterAction, ClusterDriver, ClusterDriverCapability } from '../cluster/driver.ts';
import type { ActionConsequence } from '../explain/consequence.ts';
import type { LastFailedConsoleCommand } from '../explain/last-failure.ts';

/**
 * Where a command is available. `argv` is the command line, `key` a key of the full-screen console. `console` is for commands
 * that control the full-screen console; the console also accepts all `shell` commands.
 */
export type CommandSurface = 'argv' | 'shell' | 'console' | 'key';
export type CommandGroup = 'keys and values' | 'faults' | 'cluster' | 'views' | 'shell';

export type CommandParamKind =
  | 'key'
  | 'value'
  | 'node'
  | 'node-set'
  | 'groups'
  | 'number'
  | 'duration'
  | 'file'
  | 'text'
  | 'choice';

export interface CommandParamSpec {
  readonly name: string;
  readonly kind: CommandParamKind;
  readonly summary: string;
  readonly required: boolean;
  /** Flags that can replace this parameter of a command; with one of them the parameter is optional. */
  readonly replacedBy?: readonly string[];
  /** Whether this parameter takes all the remaining words of the command line. */
  readonly rest?: boolean;
  /** Whether this parameter takes all the remaining words of the command line as one text. */
  readonly isPhrase?: boolean;
  readonly choices?: readonly string[];
  /** Additional words that this command parameter accepts, with their help texts. */
  readonly also?: ReadonlyMap<string, string>;
}

/** Describes a flag of a command. A flag with `value` null takes no value: it is a switch. */
export interface CommandFlagSpec {
  readonly name: string;
  readonly value: CommandParamKind | null;
  readonly summary: string;
  readonly choices?: readonly string[];
}

/** The typed arguments of a command as text: positional values by parameter name, flags by flag name. */
export interface ParsedCommandArguments {
  readonly values: ReadonlyMap<string, string>;
  readonly rest: readonly string[];
  readonly flags: ReadonlyMap<string, string | true>;
}

export interface CommandContext {
  readonly driver: ClusterDriver;
  /** Nodes that the user marked in the full-screen console, for commands on `selected` nodes; empty elsewhere. */
  readonly marked: readonly NodeId[];
  /** The node under the cursor in the full-screen console; null if there is none. */
  readonly cursor: NodeId | null;
  readonly signal: AbortSignal;
  /**
   * Prints a part of the command's result while the command still runs. Resolves when more can be written. Absent where partial
   * results are not shown.
   */
  readonly emit?: (part: PartialCommandResult) => Promise<void> | void;
  /** Shows `lines` and asks the user whether the command may continue. Absent without a terminal. */
  readonly confirm?: (lines: readonly string[], consequence: ActionConsequence) => Promise<boolean>;
  readonly lastFailure?: LastFailedConsoleCommand | null;
  /**
   * Time of the past cluster state that the console displays, in milliseconds since 1970; `driver` then returns that state.
   * Absent for the present.
   */
  readonly wall?: number;
  /** The reason why commands may not change the cluster; absent if they may. */
  readonly readOnly?: string;
  /** Functions of the full-screen console that the command can call; absent elsewhere. */
  readonly console?: ConsoleFunctionsForCommands;
  /** The output format of command results, chosen for the session. Absent: `simple`. */
  readonly output?: OutputFormatSetting;
  /**
   * Runs an external program on this terminal with additional environment variables, and ends it when `signal` aborts. Resolves
   * with its exit code. Absent where no program can be run.
   */
  readonly runExternalProgram?: (
    command: readonly string[],
    options: { readonly env: Readonly<Record<string, string>>; readonly signal: AbortSignal },
  ) => Promise<number>;
}

/** Output formats of command results: text as in redis-cli, tables, or one line of JSON per result. */
export const OUTPUT_FORMATS = ['simple', 'table', 'json'] as const;
export type OutputFormat = (typeof OUTPUT_FORMATS)[number];

export interface OutputFormatSetting {
  form(): OutputFormat;
  set(form: OutputFormat): void;
}

export interface CommandResultTable {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

/**
 * Colour themes of the console, in the order in which its theme key cycles through them. `auto` follows the terminal's
 * background.
 */
export const THEME_NAMES = ['auto', 'dark', 'light', '16', 'colour-blind', 'mono'] as const;
export type ThemeName = (typeof THEME_NAMES)[number];

export function isThemeName(name: string): name is ThemeName {
  return THEME_NAMES.some((theme) => theme === name);
}

/** Functions of the full-screen console that commands can call. */
export interface ConsoleFunctionsForCommands {
  /**
   * Saves the console's recording of the cluster and resolves with the path of the new file. `file` null: in the current folder,
   * with a generated name.
   */
  saveRecording(file: string | null): Promise<string>;
  setWritable(on: boolean): void;
  setTheme(theme: ThemeName): void;
  /** Starts the lesson `name` on this cluster; null ends the current one. Resolves with one line that says what was done. */
  openLesson(name: string | null): Promise<string>;
  /** Plays the scenario `name` on this cluster; null stops the current one. Resolves with one line that says what was done. */
  playScenario(name: string | null): Promise<string>;
}

/**
 * The result of a command. `lines` is text for people; it is not escaped, so use `escapeForTerminal` before printing
 * it. `json` is the same result for programs. `exit` is the exit code.
 */
export interface CommandResult {
  readonly lines: readonly string[];
  readonly json: unknown;
  readonly exit: 0 | 1 | 2 | 3 | 4 | 5;
  /** Exit code of a program that the command has run. On the command line, raftkv-tui exits with it instead of `exit`. */
  readonly programExit?: number;
  /** A short remark below the command's result, for example `rev 1287 T8 4.1 ms`. */
  readonly trailer?: string;
  /** The command's exact output for a pipe, instead of `lines`. */
  readonly raw?: string;
  /** A notice of the command for standard error, when its output goes to a pipe. */
  readonly notice?: string;
  /** Whether `lines` of the command's result are sentences, which may be wrapped between words. */
  readonly prose?: boolean;
  /** The command's result as a table; absent if it has no columns. */
  readonly table?: CommandResultTable;
}

/**
 * A part of a command's result, printed while the command still runs. `json` null: the part does not appear in JSON output.
 * `raw`: the output for a pipe.
 */
export type PartialCommandResult = Required<Pick<CommandResult, 'lines' | 'json' | 'raw'>> & Pick<CommandResult, 'notice'>;

export interface CommandSpec {
  readonly name: string;
  readonly aliases: readonly string[];
  readonly group: CommandGroup;
  /** What the command does, in one line that starts with a verb; help texts show it. */
  readonly summary: string;
  readonly params: readonly CommandParamSpec[];
  readonly flags: readonly CommandFlagSpec[];
  /** Examples of the command for its help: complete lines as a user types them in the shell. */
  readonly examples: readonly string[];
  readonly surfaces: readonly CommandSurface[];
  readonly needs: ClusterDriverCapability | null;
  /**
   * Whether a call of the command with these arguments may write to the store. Absent for commands that never do, or do so only
   * through `action`.
   */
  readonly changesStore?: (args: ParsedCommandArguments) => boolean;
  /** Describes how the command would change the store; null if there is nothing to confirm. Never rejects. */
  readonly preview?: (context: CommandContext, args: ParsedCommandArguments) => Promise<string | null>;
  /** Whether the command needs only an admin token to change the cluster. It then also works on remote clusters. */
  readonly needsOnlyToken?: boolean;
  /** Whether the command explains past events, and therefore needs a driver that watches the cluster. */
  readonly watches?: boolean;
  /**
   * The cluster action that the command performs, so that its consequence can be confirmed first. Null: this call only
   * reads, and `run` handles it. Throws a UsageError.
   */
  readonly action?: (context: CommandContext, args: ParsedCommandArguments) => ClusterAction | null;
  readonly run: (context: CommandContext, args: ParsedCommandArguments) => Promise<CommandResult>;
}

export const LESSON_LANGUAGES = ['en', 'zh'] as const;
