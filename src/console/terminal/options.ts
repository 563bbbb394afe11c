/** The options with which a console is started, and the result with which it ends. */

import type { TypedFlags } from '../../base/text/advised-line.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import type { ClusterRecording } from '../../cluster/recording/recording.ts';
import type { ThemeName } from '../../commands/command.ts';
import type { OtherClusters } from '../../commands/other-clusters.ts';
import type { LessonPage, LessonUserInput } from '../../lab/lesson/shown.ts';
import type { TortureRunState } from '../../lab/torture/progress.ts';
import type { Keymap } from '../input/keymap.ts';
import type { MetricsHistory } from '../state/metrics.ts';
import type { Timers } from '../state/pane.ts';
import type { Predictions } from '../state/predictions.ts';
import type { TerminalInputStream } from './console-input.ts';
import type { TerminalOutput } from './console-output.ts';

/** The options that belong to one cluster. */
export type ClusterOptions = Pick<
  ConsoleOptions,
  'clusterFlags' | 'writable' | 'narration' | 'lessons' | 'torture' | 'replay'
>;

export interface NextCluster extends ClusterOptions {
  readonly driver: ClusterDriver;
  /** The driver whose nodes this console has started, once it has left that cluster. */
  readonly starter: ClusterDriver | null;
  /** What has failed in leaving the cluster before. */
  readonly warnings: readonly string[];
}

/** Lets `use` replace the console's cluster. */
export interface ClusterSwitcher {
  /** Rejects only while the console's cluster is unchanged. */
  use(name: string, signal: AbortSignal): Promise<NextCluster>;
  /** `cleanup` runs once, before the open cluster is left. */
  onLeave(cleanup: () => Promise<unknown>): void;
}

export interface ConsoleOptions {
  readonly ascii: boolean;
  readonly theme: ThemeName;
  readonly noColor: boolean;
  /** False leaves the mouse to the terminal, which then selects text. */
  readonly mouse?: boolean;
  readonly isColonRequired?: boolean;
  /** The user's key bindings, and the problems found in the user's settings for them. */
  readonly keys?: { readonly keymap: Keymap; readonly problems: readonly string[] };
  /** File in which the console stores the history of typed commands; null keeps it in memory. */
  readonly historyFile: string | null;
  /** The flags with which the user selected the cluster, for advised lines. */
  readonly clusterFlags?: TypedFlags;
  /**
   * Whether the console may change the cluster immediately (default). False: it is read-only until
   * the user permits changes.
   */
  readonly writable?: boolean;
  readonly clusters?: OtherClusters;
  /** Without it, the console keeps its cluster. */
  readonly switcher?: ClusterSwitcher;
  readonly startsTraffic?: boolean;
  /** The folder of the cluster that this console has just created. */
  readonly createdDir?: string | null;
  /** Shown on the status line at first, since the console hides what its command has printed. */
  readonly warning?: string | null;
  /** Starts the texts of a scenario, and returns a function that stops them. */
  readonly narration?: (show: (text: string | null) => void) => () => void;
  readonly lessons?: LessonController;
  /**
   * Starts the progress reports of a torture run, which make the console read-only. Returns a
   * function that stops them.
   */
  readonly torture?: (show: (state: TortureRunState) => void) => () => void;
  /**
   * The recording that the console displays instead of live data; the driver then has the cluster's
   * state at its end.
   */
  readonly replay?: {
    readonly recording: ClusterRecording;
    readonly metrics: MetricsHistory;
    readonly predictions: Predictions;
  };
  readonly stdin?: TerminalInputStream;
  readonly stdout?: TerminalOutput;
  readonly timers?: Timers;
}

export interface LessonController {
  /** Starts to show the pages of lessons, and returns a function that stops it. */
  readonly show: (show: (shown: LessonPage | null) => void) => () => void;
  readonly input: (input: LessonUserInput) => void;
  /** Ends the lesson. Resolves when the cluster is restored to its state before the lesson. */
  readonly leave: () => Promise<void>;
  /** `ls` returns the list. Rejects with a UsageError if the lesson does not fit this cluster. */
  readonly open: (name: string) => Promise<string>;
  readonly preview: (kind: 'lesson' | 'scenario', name: string) => Promise<string>;
  /**
   * Plays the scenario with this name; `ls` returns the list of scenarios, null stops the running
   * one.
   */
  readonly playScenario: (name: string | null) => Promise<string>;
}

export interface ConsoleExitResult {
  readonly exitCode: number;
  readonly reason: string;
}
