/** Executes the console's effects. No other module of the console calls the driver; results return as messages. */

import { assertUnreachable } from '../../base/assert.ts';
import { asLogIndex, type NodeId } from '../../base/brand.ts';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { KvClient, ReadOptions } from '../../client/kv-client.ts';
import type { LessonUserInput } from '../../lab/lesson/shown.ts';
import type { ClusterAction, ClusterDriver, ClusterEvent } from '../../ops/cluster/driver.ts';
import { RecordedClusterDriver } from '../../ops/cluster/recording/past-driver.ts';
import { atRevision } from '../../ops/cluster/recording/past-keys.ts';
import type { DebuggerRequest } from '../../ops/cluster/trace/debugger.ts';
import type { CommandContext, CommandResult, ConsoleFunctionsForCommands } from '../../ops/commands/command.ts';
import { runTypedLine } from '../../ops/commands/debug-commands.ts';
import { commandResultFromError } from '../../ops/commands/failure.ts';
import { runAction } from '../../ops/commands/gate.ts';
import { createOutputFormatSetting } from '../../ops/commands/output.ts';
import type { LastFailedConsoleCommand } from '../../ops/explain/last-failure.ts';
import { completeCommandLine, remainingArgumentsHint } from '../../ops/shell/completion.ts';
import type { ShellCommandHistory } from '../../ops/shell/line-history.ts';
import { parseShellLineToCommand } from '../../ops/shell/run-line.ts';
import { isLastingFaultAction } from '../../store/fault/cluster-faults.ts';
import type { RangeQuery } from '../../store/kv/commands.ts';
import { prefixRangeEnd, smallestKeyAfter } from '../../store/kv/key-order.ts';
import type { LogRow } from '../../store/replica/status.ts';
import { type EditorOutcome, saveValue } from '../edit/key-edit.ts';
import { prefixTextWithImplicitTargetNodes } from '../input/implicit-targets.ts';
import { keyboardKeyLabelForAction } from '../input/keymap.ts';
import { loadRecentKeys } from '../keys/recent-keys.ts';
import { searchKeys } from '../keys/search-keys.ts';
import { loadLeaseOverview } from '../leases/load-leases.ts';
import type { ConsoleClockAndTimers } from '../state/feed.ts';
import { createReadClientAtPastMoment, markConsoleOutputAsPastMoment } from '../state/key-moment.ts';
import type { ConsoleEffect, ConsoleKeyPageRequest, ConsoleKeyPageResult, ConsoleUpdateMessage } from '../state/messages.ts';
import { isUnderSteadyLoad } from '../state/rate.ts';
import type { ClusterRecordingNavigator, RecordingNavigationStep } from '../state/recording-navigator.ts';
import type { ConsoleState } from '../state/state.ts';
import { TrafficGenerator } from '../traffic/traffic-generator.ts';
import { loadKeyDetail } from './load-key.ts';
import { CommandOutputBatcher } from './output-batcher.ts';
import { consoleReadOnlyReason } from './update-moment.ts';

/** What the console's effects need to run: the cluster driver, and functions of the console. */
export interface ConsoleEffectContext {
  readonly driver: ClusterDriver;
  readonly history: ShellCommandHistory;
  dispatch(message: ConsoleUpdateMessage): void;
  /** Applies a message without drawing, for data that the next frame brings soon enough. */
  take(message: ConsoleUpdateMessage): void;
  quit(detach: boolean): void;
  suspend(): void;
  redraw(): void;
  openEditor(text: string): Promise<EditorOutcome>;
  readonly clock: Pick<ConsoleClockAndTimers, 'now' | 'wall'>;
  copy(text: string): void;
  state(): ConsoleState;
  readonly traveller: ClusterRecordingNavigator;
  record(event: ClusterEvent): void;
  /** Passes the learner's input to the running lesson; null leaves the lesson. */
  lesson(input: LessonUserInput | null): void;
  /** Opens a lesson in the console and resolves with a message in one line. */
  openLesson(name: string | null): Promise<string>;
  playScenario(name: string | null): Promise<string>;
  readonly previewPlay?: ConsoleFunctionsForCommands['previewPlay'];
  /** Saves the recording of the cluster and resolves with the file's path. `file`: null chooses a name. */
  saveRecording(file: string | null): Promise<string>;
}

/**
 * Milliseconds within which the next key press belongs to the same edit of a network link's fault. After that the edit is
 * submitted.
 */
const EDIT_MS = 350;
const READ_DEADLINE_MS = 1_500;
const MAX_ROWS = 256;
const MAX_SHOWN = 200;
/** etcd counts all remaining keys for each page, so a long search would load it heavily. */
const MAX_SEARCHED_KEYS = { own: 1_000_000, polled: 20_000 };

export class ConsoleEffectRunner {
  readonly traffic: TrafficGenerator;
  readonly #world: ConsoleEffectContext;
  /** Functions of the console that typed commands can call. */
  readonly #controls: ConsoleFunctionsForCommands = {
    saveRecording: (file) => this.#world.saveRecording(file),
    setTheme: (theme) => this.#world.dispatch({ type: 'theme', theme }),
    setWritable: (on) => {
      this.#openGate(on);
      this.#world.dispatch({ type: 'writable', on });
    },
    isTrafficRunning: () => this.traffic.isRunning,
    setTraffic: async (setting) => {
      if (setting === 'off') return this.traffic.stop();
      if (this.#world.state().lesson !== null)
        throw new UsageError('a lesson needs a quiet cluster', { next: 'Q leaves the lesson' });
      return this.traffic.start(setting === 'on' ? undefined : setting);
    },
    openLesson: (name) => this.#stopTrafficFor(name).then(() => this.#world.openLesson(name)),
    previewPlay: async (kind, name) => (await this.#world.previewPlay?.(kind, name)) ?? null,
    playScenario: (name) => this.#stopTrafficFor(name).then(() => this.#world.playScenario(name)),
  };
  readonly #output = createOutputFormatSetting({ json: false });
  #running = new AbortController();
  readonly #injecting = new Set<Promise<unknown>>();
  /** A search may take long, and each typed letter begins another. */
  #loadingKeys = new AbortController();

  constructor(world: ConsoleEffectContext) {
    this.#world = world;
    this.traffic = new TrafficGenerator(world.driver.kv, (report) => {
      const message = { type: 'traffic', report } as const;
      if (report.isRunning === world.state().traffic.isRunning) world.take(message);
      else world.dispatch(message);
    });
  }

  /** Lessons and scenarios wait for a quiet cluster, and compare logs and keys. */
  async #stopTrafficFor(name: string | null): Promise<void> {
    if (name !== null && name !== 'ls') await this.traffic.stop();
  }

  /** Traffic deletes its keys before the gate closes. The console refuses other changes meanwhile. */
  #openGate(on: boolean): void {
    const { driver, state } = this.#world;
    if (on || !this.traffic.isRunning) driver.gate?.setOpen(on);
    else later(() => void this.traffic.stop().then(() => driver.gate?.setOpen(state().writable)));
  }

  /** Cancels all requests and commands that the console is still running. */
  cancel(): void {
    this.#running.abort();
    this.#running = new AbortController();
  }

  carryOut(effect: ConsoleEffect): void {
    switch (effect.type) {
      case 'run-line':
        return void this.#runLine(effect);
      case 'act':
        return void this.#act(effect);
      case 'await-link-edit':
        return void setTimeout(() => this.#world.dispatch({ type: 'link-edit-due', id: effect.id }), EDIT_MS).unref();
      case 'open-editor':
      case 'save-value':
        return void this.#edit(effect);
      case 'cancel':
        this.cancel();
        break;
      case 'debug':
        return void this.#debug(effect.request);
      case 'remember':
        this.#remember(effect.line);
        break;
      case 'complete':
        return void this.#complete(effect);
      case 'preview':
        this.#preview(effect);
        break;
      case 'load-recent':
      case 'load-keys':
      case 'load-key':
      case 'load-log':
      case 'load-tree':
      case 'load-leases':
        void this.#load(effect);
        break;
      case 'travel':
        this.#travel(effect.move);
        break;
      case 'present':
        this.#world.traveller.return();
        break;
      case 'record':
        this.#world.record(effect.event);
        break;
      case 'save-recording':
        void this.#save(effect.file);
        break;
      default:
        this.#carryOutForTerminal(effect);
    }
  }

  #carryOutForTerminal(
    effect: Extract<ConsoleEffect, { readonly type: 'lesson' | 'open-gate' | 'suspend' | 'redraw' | 'copy' | 'quit' }>,
  ): void {
    switch (effect.type) {
      case 'lesson':
        this.#world.lesson(effect.input);
        break;
      case 'open-gate':
        this.#openGate(effect.on);
        break;
      case 'suspend':
      case 'redraw':
        this.#world[effect.type]();
        break;
      case 'copy':
        this.#world.copy(effect.text);
        break;
      case 'quit':
        this.#world.quit(effect.detach);
        break;
      default:
        assertUnreachable(effect);
    }
  }

  async #edit(effect: ConsoleEffect & { type: 'open-editor' | 'save-value' }): Promise<void> {
    const { driver, dispatch, clock } = this.#world;
    if (effect.type === 'open-editor') {
      const outcome = await this.#world.openEditor(effect.text);
      return dispatch({ type: 'editor-closed', outcome, now: clock.now(), wall: clock.wall() });
    }
    const { key, base, value } = effect;
    const outcome = await saveValue(driver.kv, key, base, value);
    dispatch({ type: 'value-saved', key, value, outcome, now: clock.now(), wall: clock.wall() });
  }

  async #debug(request: DebuggerRequest): Promise<void> {
    const { dispatch, driver } = this.#world;
    try {
      const text = (await driver.debugger?.request(request)) ?? '';
      if (text !== '') dispatch({ type: 'flash', text, severity: 'info' });
    } catch (error) {
      dispatch({ type: 'flash', text: errorMessageOf(error), severity: 'warn' });
    }
  }

  #remember(line: string): void {
    const { dispatch, history } = this.#world;
    history.add(line);
    later(() => dispatch({ type: 'history', lines: history.lines }));
  }

  #travel(move: RecordingNavigationStep): void {
    const moment = this.#world.traveller.go(move);
    const { begins } = this.#world.traveller;
    later(() => this.#world.dispatch({ type: 'moment', move, moment, begins }));
  }

  async #save(file: string | null): Promise<void> {
    const told = await this.#world.saveRecording(file).then(
      (path) => ({ text: `Saved ${path}. Open it with: raftkv-tui replay`, severity: 'info' as const }),
      (error: unknown) => ({
        text: `Not saved: ${errorMessageOf(error)}`,
        severity: 'error' as const,
      }),
    );
    this.#world.dispatch({ type: 'flash', ...told });
  }

  async #complete({ line, cursor }: ConsoleEffect & { type: 'complete' }): Promise<void> {
    const completion = await completeCommandLine(line, cursor, this.#world.driver, 'console');
    this.#world.dispatch({ type: 'completed', line, completion });
  }

  #context(marked: readonly NodeId[], cursor: NodeId | null): CommandContext {
    const { moment, status, events, lastFailure, ...state } = this.#world.state();
    const { driver: present } = this.#world;
    const driver =
      moment === null
        ? present
        : new RecordedClusterDriver(status, events.items, createReadClientAtPastMoment(state, moment, present.kv));
    const readOnly = consoleReadOnlyReason({ ...state, moment });
    return {
      driver,
      marked,
      cursor,
      signal: this.#running.signal,
      console: this.#controls,
      output: this.#output,
      ...(moment === null ? { lastFailure } : { wall: moment.wall, lastFailure: refusedBy(moment.wall, lastFailure) }),
      ...(present.debugger === undefined ? {} : { wall: state.wall }),
      ...(readOnly === null ? {} : { readOnly }),
    };
  }

  async #runLine(effect: ConsoleEffect & { type: 'run-line' }): Promise<void> {
    const { id, line, where } = effect;
    const telling = new CommandOutputBatcher((lines) => this.#world.dispatch({ type: 'told', id, lines }));
    const { moment } = this.#world.state();
    const context = { ...this.#context(effect.marked, effect.cursor), emit: telling.emit };
    const prepared = parseShellLineToCommand(line, context, 'console');
    const finish = (result: CommandResult, change: string | null = null): void =>
      this.#world.dispatch({ type: 'finished', id, line, result, where, change });
    if (!prepared.ok) return later(() => finish(prepared.problem));
    const { action, question, spec } = prepared.line;
    const consequence = effect.isConfirmed ? null : await question('prompt');
    if (consequence !== null) {
      return later(() => this.#world.dispatch({ type: 'ask', id, line, action, consequence, where }));
    }
    const changes = prepared.line.effect !== 'reads' && spec?.group !== 'views';
    if (spec?.name === 'watch' && where !== 'shell' && moment === null) this.#sayWhere(line);
    const result = await this.#inOrder(action, () => runTypedLine(prepared.line, line, context));
    telling.flush();
    finish(
      markConsoleOutputAsPastMoment(result, spec, moment),
      changes ? shownCommand(line, this.#world.driver.kv.isEtcd && spec?.group === 'keys and values') : null,
    );
  }

  /** Healing waits for the faults that were asked for before it. */
  async #inOrder(action: ClusterAction | null, run: () => Promise<CommandResult>): Promise<CommandResult> {
    if ((action?.type === 'heal' || action?.type === 'undo') && this.#injecting.size > 0)
      await Promise.allSettled(this.#injecting);
    const result = run();
    if (action !== null && isLastingFaultAction(action)) this.#injecting.add(result);
    return result.finally(() => this.#injecting.delete(result));
  }

  /** Shows a notice that says where the output of a long-running command appears. */
  #sayWhere(line: string): void {
    const { state, dispatch } = this.#world;
    const text = `${line}: changes appear here and in the shell (${keyboardKeyLabelForAction(state().keymap, 'view-shell')}). Ctrl-C stops it.`;
    later(() => dispatch({ type: 'flash', text, severity: 'info' }));
  }

  async #act({ id, line, action, where }: ConsoleEffect & { type: 'act' }): Promise<void> {
    const result = await this.#inOrder(action, () => runAction(this.#world.driver, action)).catch((error: unknown) =>
      commandResultFromError(error, true),
    );
    this.#world.dispatch({ type: 'finished', id, line, result, where, change: line });
  }

  /** Shows what a partly typed command would do, or hints at its remaining words. */
  #preview({ line, marked, cursor }: ConsoleEffect & { type: 'preview' }): void {
    const told = (text: string, severity: 'info' | 'warn'): void =>
      later(() => this.#world.dispatch({ type: 'previewed', line, text, severity }));
    const hint = remainingArgumentsHint(line, 'console');
    const prepared = line.trim() === '' ? null : parseShellLineToCommand(line, this.#context(marked, cursor), 'console');
    if (prepared?.ok === true && prepared.line.consequence !== null) {
      const { level, text } = prepared.line.consequence;
      told(prefixTextWithImplicitTargetNodes(line, prepared.line.action, text), level > 0 ? 'warn' : 'info');
    } else told(hint, 'info');
  }

  async #load(effect: Extract<ConsoleEffect, { type: `load-${string}` }>): Promise<void> {
    if (effect.type === 'load-keys') return this.#loadKeys(effect.request);
    if (effect.type === 'load-recent') return this.#loadRecent(effect);
    if (effect.type === 'load-log') return this.#loadLog(effect);
    if (effect.type === 'load-tree') return this.#loadTree(effect);
    if (effect.type === 'load-leases') {
      const { id, isDetailed } = effect;
      const loaded = await loadLeaseOverview(this.#world.driver, isDetailed);
      return this.#world.dispatch({ type: 'leases', id, isDetailed, ...loaded });
    }
    const loaded = await loadKeyDetail(this.#world.driver, effect.key, effect.at);
    this.#world.dispatch({ type: 'key-detail', id: effect.id, ...loaded });
  }

  async #loadRecent({ id, request }: ConsoleEffect & { type: 'load-recent' }): Promise<void> {
    const page = await loadRecentKeys(this.#world.driver.kv, request);
    this.#world[isUnderSteadyLoad(this.#world.state()) ? 'take' : 'dispatch']({ type: 'recent-keys', id, page });
  }

  async #loadKeys(request: ConsoleKeyPageRequest): Promise<void> {
    this.#loadingKeys.abort();
    this.#loadingKeys = new AbortController();
    const page = await readPage(this.#world.driver, request, this.#loadingKeys.signal);
    this.#world.dispatch({ type: 'keys-page', request, page });
  }

  async #loadTree({ id, prefix }: ConsoleEffect & { type: 'load-tree' }): Promise<void> {
    const { driver } = this.#context([], null);
    const missing = { report: null, problem: 'Only available live.' };
    const level = await driver.usage?.(prefix).then(
      (report) => ({ report, problem: null }),
      (error: unknown) => ({
        report: null,
        problem: commandResultFromError(error, false).lines[0] ?? 'The keys cannot be counted.',
      }),
    );
    this.#world.dispatch({ type: 'tree-level', id, ...(level ?? missing) });
  }

  async #loadLog({ window, ranges }: ConsoleEffect & { type: 'load-log' }): Promise<void> {
    const { driver } = this.#world;
    const pages = await Promise.all(
      ranges.map(async ({ node, first, count }) => {
        const compacted = driver.status().nodes.find(({ id }) => id === node)?.status?.compactedIndex ?? 0;
        const from = asLogIndex(Math.max(first, compacted + 1));
        // If a node does not answer, its entries stay unknown.
        const rows =
          from >= first + count ? [] : await driver.logRows(node, from, Math.min(first + count - from, MAX_ROWS)).catch(() => []);
        return { node, rows };
      }),
    );
    const loaded = new Map<NodeId, readonly LogRow[]>();
    for (const [node, own] of Map.groupBy(pages, (page) => page.node)) {
      const rows = new Map(own.flatMap((page) => page.rows).map((row) => [row.index, row]));
      if (rows.size > 0)
        loaded.set(
          node,
          [...rows.values()].sort((a, b) => a.index - b.index),
        );
    }
    this.#world.dispatch({ type: 'log-page', window, loaded });
  }
}

/** Returns the last failed command, which the command `why` explains, unless it failed after the displayed past moment. */
function refusedBy(wall: number, failure: LastFailedConsoleCommand | null): LastFailedConsoleCommand | null {
  return failure !== null && failure.time <= wall ? failure : null;
}

/** Runs a callback after the current dispatch: effects may run while the store is dispatching, and their messages must wait. */
function later(run: () => void): void {
  queueMicrotask(run);
}

/**
 * Formats a typed command for the event list. If it was kept out of the history, only its command and its key are shown, not the
 * value. The same holds for all values on etcd, since recordings keep the events.
 */
function shownCommand(line: string, hidesValues: boolean): string {
  const words = line.trim().split(/\s+/);
  const isSecret =
    /^\s/.test(line) || /\s--secret\b/.test(line) || (hidesValues && words.length > 2 && !/^(del|lease)$/.test(words[0] ?? ''));
  return isSecret ? `${words.slice(0, words[0] === 'txn' ? 1 : 2).join(' ')} ...` : line.slice(0, MAX_SHOWN);
}

/** Reads a page of the console's key list with a quorum. If that fails, reads it from any node and marks the result as stale. */
async function readPage(
  driver: ClusterDriver,
  request: ConsoleKeyPageRequest,
  signal: AbortSignal,
): Promise<ConsoleKeyPageResult> {
  const maxKeys = driver.status().polling === undefined ? MAX_SEARCHED_KEYS.own : MAX_SEARCHED_KEYS.polled;
  const read = async (kv: KvClient, options: ReadOptions) =>
    request.search === ''
      ? { result: await kv.range(queryOf(request), options) }
      : searchKeys(kv, { ...request, maxKeys }, options);
  const options = { deadlineMs: READ_DEADLINE_MS, signal };
  try {
    const kv = request.at === null ? driver.kv : atRevision(driver.kv, request.at);
    return { ok: true, ...(await read(kv, options)), stale: false };
  } catch (first) {
    // A failed read of a past revision is not repeated: any node may answer it, and all have been tried.
    if (request.at !== null) return unread(first);
    try {
      return { ok: true, ...(await read(driver.kv, { ...options, consistency: 'stale' })), stale: true };
    } catch (error) {
      return unread(error);
    }
  }
}

function unread(error: unknown): ConsoleKeyPageResult {
  const [problem = 'The keys cannot be read.'] = commandResultFromError(error, false).lines;
  return { ok: false, problem };
}

function queryOf({ prefix, kind, key, limit }: ConsoleKeyPageRequest): Partial<RangeQuery> {
  const end = prefix === '' ? null : prefixRangeEnd(prefix);
  switch (kind) {
    case 'from':
    case 'around':
      return { start: key, end, limit };
    case 'after':
      return { start: smallestKeyAfter(key), end, limit };
    case 'before':
      return { start: prefix, end: key, limit, reverse: true };
    case 'end':
      return { start: prefix, end, limit, reverse: true };
  }
}
