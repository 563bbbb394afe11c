/** Messages that change the console's state, and effects that it requests. Both are plain data. */

import type { NodeId } from '../../base/brand.ts';
import type { LessonPage, LessonUserInput } from '../../lab/lesson/shown.ts';
import type { TortureRunState } from '../../lab/torture/progress.ts';
import type {
  ClusterAction,
  ClusterEvent,
  ClusterSafetyCheckResults,
  ClusterStatus,
  KeyStorageUsageByPrefix,
} from '../../ops/cluster/driver.ts';
import type { DebuggerRequest } from '../../ops/cluster/trace/debugger.ts';
import type { CommandResult, ThemeName } from '../../ops/commands/command.ts';
import type { ActionConsequence } from '../../ops/explain/consequence.ts';
import type { CommandLineCompletion } from '../../ops/shell/completion.ts';
import type { LineEditorInputEvent } from '../../ops/shell/line-editor.ts';
import type { KeyValue, RangeResult } from '../../store/kv/commands.ts';
import type { LogRow } from '../../store/replica/status.ts';
import type { EditorOutcome, SaveOutcome } from '../edit/key-edit.ts';
import type { RecentKeysPage, RecentKeysRequest } from '../keys/recent-keys-state.ts';
import type { ConsoleLeaseOverviewState } from '../leases/load-leases.ts';
import type { TraceUpdate } from '../trace/trace-state.ts';
import type { TrafficReport } from '../traffic/traffic-generator.ts';
import type { LoadedKeyDetail, RecordedNodeRevisions } from './loaded-key.ts';
import type { RecordedClusterMoment, RecordingNavigationStep } from './recording-navigator.ts';
import type { NoticeSeverity, TerminalSize } from './screen.ts';

/** Times of a message to the console, in milliseconds: `now` is monotonic, `wall` counts since 1970. */
interface Stamped {
  readonly now: number;
  readonly wall: number;
}

export type ConsoleUpdateMessage =
  | (Stamped & {
      readonly type: 'data';
      readonly status: ClusterStatus;
      readonly ownsNodes: boolean;
      readonly checks?: ClusterSafetyCheckResults | null;
      readonly events: readonly ClusterEvent[];
      readonly dropped: number;
    })
  | (Stamped & { readonly type: 'clock' })
  | (Stamped & { readonly type: 'key'; readonly key: LineEditorInputEvent })
  | TraceUpdate
  | (Stamped & { readonly type: 'click'; readonly x: number; readonly y: number })
  | { readonly type: 'resize'; readonly size: TerminalSize }
  /** Submits the edited fault of a network link, because no key was pressed for a short time. */
  | { readonly type: 'link-edit-due'; readonly id: number }
  | { readonly type: 'flash'; readonly text: string; readonly severity: NoticeSeverity }
  /** Sets the text that a running scenario displays; null when the scenario has ended. */
  | { readonly type: 'narration'; readonly text: string | null }
  /** Displays a page of a lesson, or a change of it; null when the learner has left the lesson. */
  | { readonly type: 'lesson'; readonly shown: LessonPage | null }
  | { readonly type: 'torture'; readonly told: TortureRunState }
  /** Asks the user to confirm a command before it runs. */
  | {
      readonly type: 'ask';
      readonly id: number;
      readonly line: string;
      readonly action: ClusterAction | null;
      readonly consequence: ActionConsequence;
      readonly where: ConsoleCommandOrigin;
    }
  | ({ readonly type: 'key-detail'; readonly id: number } & LoadedKeyDetail)
  /** Adds output lines of a command that is still running. */
  | { readonly type: 'told'; readonly id: number; readonly lines: readonly string[] }
  | {
      readonly type: 'finished';
      readonly id: number;
      readonly line: string;
      readonly result: CommandResult;
      readonly where: ConsoleCommandOrigin;
      /** The finished command as the event list shows it, if it may have changed the cluster; null for read-only commands. */
      readonly change: string | null;
    }
  /**
   * Displays a past moment of the recording; `moment` is null if there is none in the direction of `move`. `begins`: start of the
   * recording in wall-clock milliseconds.
   */
  | {
      readonly type: 'moment';
      readonly move: RecordingNavigationStep;
      readonly moment: RecordedClusterMoment | null;
      readonly begins?: number | null;
    }
  | (Stamped & { readonly type: 'editor-closed'; readonly outcome: EditorOutcome })
  | (Stamped & { readonly type: 'value-saved'; readonly key: string; readonly value: string; readonly outcome: SaveOutcome })
  | { readonly type: 'writable'; readonly on: boolean }
  | { readonly type: 'theme'; readonly theme: ThemeName }
  | { readonly type: 'history'; readonly lines: readonly string[] }
  | { readonly type: 'completed'; readonly line: string; readonly completion: CommandLineCompletion }
  | { readonly type: 'previewed'; readonly line: string; readonly text: string; readonly severity: NoticeSeverity }
  | {
      readonly type: 'tree-level';
      readonly id: number;
      readonly report: KeyStorageUsageByPrefix | null;
      readonly problem: string | null;
    }
  | ({ readonly type: 'leases'; readonly id: number } & Pick<ConsoleLeaseOverviewState, 'isDetailed' | 'overview' | 'problem'>)
  | { readonly type: 'recent-keys'; readonly id: number; readonly page: RecentKeysPage }
  | { readonly type: 'traffic'; readonly report: TrafficReport }
  | { readonly type: 'keys-page'; readonly request: ConsoleKeyPageRequest; readonly page: ConsoleKeyPageResult }
  | { readonly type: 'log-page'; readonly window: string; readonly loaded: ReadonlyMap<NodeId, readonly LogRow[]> };

/** Where in the console a command was typed, which determines where its result appears. */
export type ConsoleCommandOrigin = 'shell' | 'command' | 'key';

export interface ConsoleKeyPageRequest {
  readonly id: number;
  readonly prefix: string;
  /** Text that the names of the keys must contain. If not empty, one page has all results. */
  readonly search: string;
  /**
   * Which rows of the key list to load, relative to `key`. `from`: the rows at and after it; `after`: the rows after it;
   * `before`: the rows before it; `end`: the last rows of the list; `around`: the displayed rows again.
   */
  readonly kind: 'from' | 'after' | 'before' | 'end' | 'around';
  readonly key: string;
  readonly limit: number;
  /** Past store revision at which the keys are read; null: the current one. */
  readonly at: number | null;
}

export interface KeySearchProgress {
  /** Number of keys whose names were read. */
  readonly keys: number;
  readonly isComplete: boolean;
}

export type ConsoleKeyPageResult =
  | { readonly ok: true; readonly result: RangeResult; readonly stale: boolean; readonly searched?: KeySearchProgress }
  | { readonly ok: false; readonly problem: string };

export type ConsoleEffect =
  | {
      readonly type: 'run-line';
      /** True if the user has seen the command's preview and confirmed it. */
      readonly isConfirmed?: boolean;
      readonly id: number;
      readonly line: string;
      readonly where: ConsoleCommandOrigin;
      readonly marked: readonly NodeId[];
      readonly cursor: NodeId | null;
    }
  | {
      readonly type: 'act';
      readonly id: number;
      readonly line: string;
      readonly action: ClusterAction;
      readonly where: ConsoleCommandOrigin;
    }
  | { readonly type: 'await-link-edit'; readonly id: number }
  | { readonly type: 'open-editor'; readonly text: string }
  | { readonly type: 'save-value'; readonly key: string; readonly base: KeyValue | null; readonly value: string }
  | { readonly type: 'cancel' }
  | { readonly type: 'debug'; readonly request: DebuggerRequest }
  | { readonly type: 'remember'; readonly line: string }
  | { readonly type: 'complete'; readonly line: string; readonly cursor: number }
  | { readonly type: 'preview'; readonly line: string; readonly marked: readonly NodeId[]; readonly cursor: NodeId | null }
  | { readonly type: 'load-keys'; readonly request: ConsoleKeyPageRequest }
  | { readonly type: 'load-recent'; readonly id: number; readonly request: RecentKeysRequest }
  | { readonly type: 'load-tree'; readonly id: number; readonly prefix: string }
  | { readonly type: 'load-leases'; readonly id: number; readonly isDetailed: boolean }
  | { readonly type: 'load-key'; readonly id: number; readonly key: string; readonly at: RecordedNodeRevisions | null }
  | {
      readonly type: 'load-log';
      readonly window: string;
      readonly ranges: readonly { readonly node: NodeId; readonly first: number; readonly count: number }[];
    }
  | { readonly type: 'travel'; readonly move: RecordingNavigationStep }
  /** Returns the console from a past moment to live data. */
  | { readonly type: 'present' }
  /** Adds an action of this console's user to the recording of the cluster. */
  | { readonly type: 'record'; readonly event: ClusterEvent }
  /** Saves the recording of the cluster. `file`: its path; null chooses a name. */
  | { readonly type: 'save-recording'; readonly file: string | null }
  /** Allows or forbids this console to change the cluster: the driver refuses changes while its write gate is closed. */
  | { readonly type: 'open-gate'; readonly on: boolean }
  /** Passes the learner's input to the running lesson; null leaves the lesson. */
  | { readonly type: 'lesson'; readonly input: LessonUserInput | null }
  | { readonly type: 'suspend' }
  | { readonly type: 'redraw' }
  /** Puts the text on the clipboard of the terminal. */
  | { readonly type: 'copy'; readonly text: string }
  | { readonly type: 'quit'; readonly detach: boolean };

export interface ConsoleUpdateResult<State> {
  readonly state: State;
  readonly effects: readonly ConsoleEffect[];
}
