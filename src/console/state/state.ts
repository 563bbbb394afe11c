/** State of the console. Immutable: `update.ts` creates the next one, `frame.ts` draws it. */

import type { NodeId } from '../../base/brand.ts';
import type { LessonPage } from '../../lab/lesson/shown.ts';
import type { TortureRunState } from '../../lab/torture/progress.ts';
import type {
  ActiveFault,
  ClusterDriver,
  ClusterDriverCapability,
  ClusterEvent,
  ClusterSafetyCheckResults,
  ClusterStatus,
  KeyStorageUsageByPrefix,
} from '../../ops/cluster/driver.ts';
import type { DebuggerStatus } from '../../ops/cluster/trace/debugger.ts';
import type { ThemeName } from '../../ops/commands/command.ts';
import type { LastFailedConsoleCommand } from '../../ops/explain/last-failure.ts';
import type { LinkImpairment } from '../../ops/explain/link-rule.ts';
import type { CompletionCandidate } from '../../ops/shell/completion.ts';
import { EMPTY_LINE_EDITOR_STATE, type LineEditorState } from '../../ops/shell/line-editor.ts';
import type { KeyValue } from '../../store/kv/commands.ts';
import type { LogRow } from '../../store/replica/status.ts';
import type { KeyEdit } from '../edit/key-edit.ts';
import { DEFAULT_KEY_BINDINGS, type Keymap } from '../input/keymap.ts';
import { NO_RECENT_KEYS, type RecentKeys } from '../keys/recent-keys-state.ts';
import { type ConsoleLeaseOverviewState, EMPTY_LEASE_OVERVIEW_STATE } from '../leases/load-leases.ts';
import { inVirtualTime } from '../trace/trace-keys.ts';
import { EMPTY_TRACE_VIEW, type TraceViewState } from '../trace/trace-state.ts';
import { NO_TRAFFIC, type TrafficReport } from '../traffic/traffic-generator.ts';
import type { ConsoleEventListState } from './event-list.ts';
import type { ConsoleStoredKeyDetailState } from './loaded-key.ts';
import type { ConsoleEffect, KeySearchProgress } from './messages.ts';
import { type ClusterMetricsHistory, EMPTY_METRICS_HISTORY } from './metrics.ts';
import type { RecordedClusterMoment } from './recording-navigator.ts';
import { suppressRoundTripJitter } from './round-trips.ts';
import type { ConsoleViewId, FilterableConsoleList, NoticeSeverity, TerminalSize } from './screen.ts';
import { EMPTY_FAULT_EXPERIMENT_HISTORY, type FaultExperimentHistory } from './trials.ts';

/** A command that the user is typing in the console, with its completion candidates. */
export interface ConsoleCommandPromptState {
  readonly line: LineEditorState;
  readonly candidates: readonly CompletionCandidate[];
  /** Predicted effect of the typed command, or a hint for its next words. */
  readonly preview: { readonly text: string; readonly severity: NoticeSeverity } | null;
}
export const EMPTY_COMMAND_PROMPT: ConsoleCommandPromptState = { line: EMPTY_LINE_EDITOR_STATE, candidates: [], preview: null };

/** A menu, question, prompt or page that covers the console's view and receives the keys. */
export type ConsoleOverlay =
  | { readonly type: 'command'; readonly prompt: ConsoleCommandPromptState }
  | { readonly type: 'filter'; readonly target: FilterableConsoleList; readonly line: LineEditorState; readonly before: string }
  /** The fault menu, for the nodes that were selected when it opened. `selected`: the letter of the item under the cursor. */
  | { readonly type: 'menu'; readonly nodes: readonly NodeId[]; readonly selected: string }
  | ({ readonly type: 'edit' } & KeyEdit)
  | { readonly type: 'findings'; readonly cursor: number }
  | {
      readonly type: 'confirm';
      readonly question: string;
      readonly detail: string;
      /** Text that must be typed to confirm an irreversible action; null for a simple question. */
      readonly expected: string | null;
      readonly typed: string;
      readonly since: number;
      readonly yes: ConsoleEffect;
    }
  | {
      readonly type: 'help';
      readonly palette: boolean;
      readonly filter: string;
      readonly filtering: boolean;
      readonly cursor: number;
    }
  | {
      readonly type: 'output';
      readonly title: string;
      readonly lines: readonly string[];
      /** True: long lines of the command's output are wrapped between words. False: they are truncated. */
      readonly prose: boolean;
      readonly top: number;
    }
  | { readonly type: 'node'; readonly node: NodeId; readonly top: number }
  /** Overlay with the details of a key. `version`: 0 shows the newest version of the key, 1 the one before. */
  | { readonly type: 'value'; readonly key: string; readonly version: number; readonly top: number }
  | { readonly type: 'event'; readonly seq: number }
  /** Overlay with one level of the tree of keys: the parts of the keys up to the next separator. */
  | {
      readonly type: 'tree';
      readonly prefix: string;
      /** Prefix of the lower level from which the user returned to this level of the key tree. Its row is selected again. */
      readonly from: string | null;
      readonly loading: number | null;
      readonly report: KeyStorageUsageByPrefix | null;
      readonly problem: string | null;
      readonly cursor: number;
    };

export interface ConsoleShellTranscriptEntry {
  readonly id: number;
  /** When the command began, or was confirmed. */
  readonly wall?: number;
  readonly prompt: string;
  readonly line: string;
  /** Latest output lines of the shell command, while it is running. */
  readonly soFar?: readonly string[];
  /** Result of the shell command; null while it is running. */
  readonly result: {
    readonly lines: readonly string[];
    readonly trailer: string;
    readonly exit: number;
    readonly prose?: boolean;
  } | null;
}

/** The loaded part of the sorted key list: `rows[0]` has index `first` among all keys with the prefix. */
export interface ConsoleKeyListState {
  readonly prefix: string;
  /** Text that the names of the listed keys contain; empty for all keys. */
  readonly search: string;
  readonly searched: KeySearchProgress | null;
  readonly rows: readonly KeyValue[];
  readonly first: number;
  readonly total: number;
  /** Position of the list's cursor among all keys with the prefix. */
  readonly cursor: number;
  /** Position in the key list to which the cursor moves once the keys there are loaded; null if it need not move. */
  readonly wish: number | null;
  /** The key that was deleted under the cursor. The cursor returns to it if it is created again before the user moves. */
  readonly deletedKey: string | null;
  readonly revision: number;
  /** Past store revision that the key list shows; null shows the newest. */
  readonly at: number | null;
  /** Time of the last response with keys, in monotonic milliseconds; null before the first. */
  readonly loadedAt: number | null;
  /** True if the listed keys may be outdated, because a single node returned them without a quorum. */
  readonly stale: boolean;
  readonly loading: number | null;
  readonly problem: string | null;
}

export interface ConsoleLogViewState {
  /** Index of the log entry under the cursor; null: the cursor stays on the newest entry. */
  readonly index: number | null;
  /** Log entries that were requested from nodes for the log view, by node. Cluster statuses contain only the newest entries. */
  readonly loaded: ReadonlyMap<NodeId, readonly LogRow[]>;
  /** Name of the log range that is being requested; `loadedFor` names the range loaded last. */
  readonly loading: string | null;
  readonly loadedFor: string | null;
}

/** An edit of one link's fault that is still being typed, or that is submitted and not yet visible in the cluster status. */
export interface LinkFaultEdit {
  readonly id: number;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly rule: LinkImpairment;
  /** The fault that was active on the network link when the edit began; null if there was none. */
  readonly fault: ActiveFault | null;
  /** Time at which the edited link fault was submitted; null while the user may still change it. */
  readonly sentAt: number | null;
}

/** A lesson that is running in this console, and how it is displayed. */
export interface LessonPaneState {
  readonly shown: LessonPage;
  /** Digits typed so far when the lesson asks the learner to predict a number. */
  readonly typed: string;
  /** True: only the lesson's title is drawn, to leave space for the view. */
  readonly folded: boolean;
}

export interface ConsoleState {
  readonly size: TerminalSize;
  /**
   * The past moment that all views of the console show; null shows the present. `status` and `events` are then of that moment.
   */
  readonly moment: RecordedClusterMoment | null;
  /** The present state of the cluster, kept while the console displays a past moment. */
  readonly live: {
    readonly status: ClusterStatus;
    readonly events: readonly ClusterEvent[];
    readonly checks: ClusterSafetyCheckResults | null;
  } | null;
  /** True if the console shows an opened recording, which has no live data. */
  readonly replay: boolean;
  /** Whether this console may change the cluster. False: it is read-only until the command `writable on`. */
  readonly writable: boolean;
  /** Why this console is read-only and cannot be made writable; null if it can. */
  readonly pinned: string | null;
  readonly theme: ThemeName;
  readonly keymap: Keymap;
  readonly status: ClusterStatus;
  readonly capabilities: ReadonlySet<ClusterDriverCapability>;
  readonly ownsNodes: boolean;
  /** Time of the newest message to the console in monotonic milliseconds; `wall` is the same time in milliseconds since 1970. */
  readonly now: number;
  readonly wall: number;
  /** Commits per second over the last seconds, and the samples of the commit index from which they are computed. */
  readonly rate: { readonly perSecond: number; readonly samples: readonly { readonly at: number; readonly commit: number }[] };
  /** Displayed round-trip times between nodes in milliseconds, by `from>to`. Small changes are ignored to avoid repainting. */
  readonly roundTrips: ReadonlyMap<string, number>;
  /** Time of the last full refresh of `roundTrips`, in monotonic milliseconds. */
  readonly settledAt: number;
  readonly metrics: ClusterMetricsHistory;
  /** Forecasts and outcomes of faults. They describe the present, even while a past moment is displayed. */
  readonly trials: FaultExperimentHistory;
  readonly view: ConsoleViewId;
  readonly previous: ConsoleViewId;
  readonly nodeCursor: NodeId | null;
  readonly linkCursor: NodeId | null;
  readonly linkEdit: LinkFaultEdit | null;
  readonly marked: readonly NodeId[];
  /** Position of the selected fault in the filtered list of faults. */
  readonly faultCursor: number;
  /** Filter texts of the node, fault and check lists; an empty text shows all rows. */
  readonly filters: Readonly<Record<'nodes' | 'faults' | 'checks' | 'messages' | 'leases', string>>;
  /** Results of the invariant checks; null without a checker, or if the recording contains none. */
  readonly checks: ClusterSafetyCheckResults | null;
  readonly traceView: TraceViewState;
  /** Null unless the cluster runs in virtual time. */
  readonly debug: DebuggerStatus | null;
  readonly log: ConsoleLogViewState;
  readonly keys: ConsoleKeyListState;
  readonly recent: RecentKeys;
  readonly traffic: TrafficReport;
  readonly leases: ConsoleLeaseOverviewState;
  /** Loaded history of the selected key, and its value on each node; null before any was loaded. */
  readonly detail: ConsoleStoredKeyDetailState | null;
  readonly events: ConsoleEventListState;
  readonly prompt: ConsoleCommandPromptState;
  readonly history: readonly string[];
  readonly transcript: readonly ConsoleShellTranscriptEntry[];
  /** Number of rows by which the user has scrolled back from the end of the shell's transcript. */
  readonly transcriptTop: number;
  readonly nextId: number;
  readonly lastFailure: LastFailedConsoleCommand | null;
  readonly overlay: ConsoleOverlay | null;
  /** The text that a running scenario displays; null if there is none. */
  readonly narration: string | null;
  readonly lesson: LessonPaneState | null;
  /** Progress of the torture run (random faults under load) on this cluster; null if there is none. */
  readonly torture: TortureRunState | null;
  readonly flash: { readonly text: string; readonly severity: NoticeSeverity; readonly until: number } | null;
  /** Time until which a second Ctrl-C quits the console; null if none was pressed. */
  readonly quitArmedUntil: number | null;
}

export const EMPTY_CONSOLE_KEY_LIST: ConsoleKeyListState = {
  prefix: '',
  search: '',
  searched: null,
  rows: [],
  first: 0,
  total: 0,
  cursor: 0,
  wish: null,
  deletedKey: null,
  revision: 0,
  at: null,
  loadedAt: null,
  stale: false,
  loading: null,
  problem: null,
};

export interface ConsoleStateOptions {
  readonly size: TerminalSize;
  readonly status: ClusterStatus;
  readonly capabilities: ReadonlySet<ClusterDriverCapability>;
  readonly ownsNodes: boolean;
  readonly replay: boolean;
  readonly writable: boolean;
  readonly pinned?: string | null;
  /** True if a torture run (random faults under load) uses this cluster; its progress arrives in messages. */
  readonly tortured?: boolean;
  readonly theme: ThemeName;
  readonly keymap?: Keymap;
  /** Metrics read from an opened recording; absent if the console collects them itself. */
  readonly metrics?: ClusterMetricsHistory;
  readonly trials?: FaultExperimentHistory;
  readonly history: readonly string[];
  readonly now: number;
  readonly wall: number;
}

/** Reads the initial state of a console from its cluster driver. */
export function readConsoleStateFromDriver(
  driver: ClusterDriver,
): Pick<ConsoleStateOptions, 'status' | 'capabilities' | 'ownsNodes' | 'pinned'> {
  const { capabilities, gate, ownsNodes } = driver;
  return { status: driver.status(), capabilities, ownsNodes, pinned: gate?.pinned ?? null };
}

export function createConsoleState({ tortured = false, ...start }: ConsoleStateOptions): ConsoleState {
  const { keymap = DEFAULT_KEY_BINDINGS } = start;
  const isVirtual = start.capabilities.has('virtual-time');
  return {
    ...start,
    pinned: start.pinned ?? null,
    writable: start.writable && (start.pinned ?? null) === null,
    keymap: isVirtual ? inVirtualTime(keymap) : keymap,
    moment: null,
    live: null,
    metrics: start.metrics ?? EMPTY_METRICS_HISTORY,
    trials: start.trials ?? EMPTY_FAULT_EXPERIMENT_HISTORY,
    rate: { perSecond: 0, samples: [] },
    roundTrips: suppressRoundTripJitter(new Map(), start.status),
    settledAt: start.now,
    view: tortured ? 'checks' : isVirtual ? 'messages' : 'overview',
    previous: 'overview',
    nodeCursor: start.status.nodes[0]?.id ?? null,
    linkCursor: start.status.nodes[1]?.id ?? null,
    linkEdit: null,
    marked: [],
    faultCursor: 0,
    filters: { nodes: '', faults: '', checks: '', messages: '', leases: '' },
    traceView: EMPTY_TRACE_VIEW,
    debug: null,
    checks: null,
    log: { index: null, loaded: new Map(), loading: null, loadedFor: null },
    keys: EMPTY_CONSOLE_KEY_LIST,
    recent: NO_RECENT_KEYS,
    traffic: NO_TRAFFIC,
    leases: EMPTY_LEASE_OVERVIEW_STATE,
    detail: null,
    events: { items: [], filter: '', cursor: null, dropped: 0 },
    prompt: EMPTY_COMMAND_PROMPT,
    transcript: [],
    transcriptTop: 0,
    nextId: 1,
    lastFailure: null,
    overlay: null,
    narration: null,
    lesson: null,
    torture: tortured ? { progress: null, end: null } : null,
    flash: null,
    quitArmedUntil: null,
  };
}

/** Returns the nodes on which the console's fault keys act: the marked nodes, else the one under the cursor. */
export function selectedConsoleNodeIds(state: ConsoleState): readonly NodeId[] {
  if (state.marked.length > 0) return state.marked;
  return state.nodeCursor === null ? [] : [state.nodeCursor];
}
