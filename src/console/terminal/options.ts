/** The options with which a console is started, and the result with which it ends. */

import type { LessonPage, LessonUserInput } from '../../lab/lesson/shown.ts';
import type { TortureRunState } from '../../lab/torture/progress.ts';
import type { ClusterRecording } from '../../ops/cluster/recording/recording.ts';
import type { ThemeName } from '../../ops/commands/command.ts';
import type { Keymap } from '../input/keymap.ts';
import type { MetricsHistory } from '../state/metrics.ts';
import type { Clockwork } from '../state/pane.ts';
import type { Trials } from '../state/trials.ts';
import type { TerminalInputStream } from './console-input.ts';
import type { TerminalOutput } from './console-output.ts';

export interface ConsoleOptions {
  readonly ascii: boolean;
  readonly theme: ThemeName;
  readonly noColor: boolean;
  /** False leaves the mouse to the terminal, which then selects text. */
  readonly mouse?: boolean;
  /** The user's key bindings, and the problems found in the user's settings for them. */
  readonly keys?: { readonly keymap: Keymap; readonly problems: readonly string[] };
  /** File in which the console stores the history of typed commands; null keeps it in memory. */
  readonly historyFile: string | null;
  /** Whether the console may change the cluster at once (default). False: it is read-only until the user permits changes. */
  readonly writable?: boolean;
  readonly startsTraffic?: boolean;
  /**
   * Starts the texts that a running scenario displays. Receives a function that displays one, and returns a function that stops
   * them.
   */
  readonly narration?: (show: (text: string | null) => void) => () => void;
  /** Starts and controls lessons in this console; absent if lessons are unavailable. */
  readonly lessons?: LessonController;
  /**
   * Reports the progress of a torture run (random faults under load): receives a function that displays it, and returns
   * a function that stops the reports. The console is then read-only and opens on the checks view.
   */
  readonly torture?: (show: (told: TortureRunState) => void) => () => void;
  /** The recording that the console displays instead of live data; the driver then has the cluster's state at its end. */
  readonly replay?: {
    readonly recording: ClusterRecording;
    readonly metrics: MetricsHistory;
    readonly trials: Trials;
  };
  /** The terminal's input; by default the standard input of this process. */
  readonly stdin?: TerminalInputStream;
  readonly stdout?: TerminalOutput;
  readonly clockwork?: Clockwork;
}

/** Starts, controls and ends lessons and scenarios in a console. */
export interface LessonController {
  /**
   * Connects the running lesson to the console. Receives a function that displays a page, or null for none; returns a function
   * that stops the lesson.
   */
  readonly show: (show: (shown: LessonPage | null) => void) => () => void;
  readonly input: (input: LessonUserInput) => void;
  /** Ends the lesson. Resolves when the cluster is restored to its state before the lesson. */
  readonly leave: () => Promise<void>;
  /**
   * Begins the lesson with this name; `ls` returns the list of lessons. Rejects with a UsageError if the lesson cannot be given
   * on this cluster.
   */
  readonly open: (name: string) => Promise<string>;
  /** Says what a lesson or scenario would do to this cluster. Rejects as `open` does. */
  readonly preview: (kind: 'lesson' | 'scenario', name: string) => Promise<string>;
  /** Plays the scenario with this name; `ls` returns the list of scenarios, null stops the running one. */
  readonly playScenario: (name: string | null) => Promise<string>;
}

/** How the console ended. `reason`: a message to print after the terminal is restored. */
export interface ConsoleExitResult {
  readonly exitCode: number;
  readonly reason: string;
}
