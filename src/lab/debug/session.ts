/** Executes the user's requests on a timeline, one after the other, and lets its time run. */

import { writeFile } from 'node:fs/promises';
import { asLogIndex, type NodeId } from '../../base/brand.ts';
import { systemErrorCodeOf } from '../../base/cluster-error.ts';
import { clamp } from '../../base/numbers.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { UsageError } from '../../base/usage-error.ts';
import type {
  ClusterDebugger,
  DebuggerRequest,
  DebuggerStatus,
  SentCommandResult,
} from '../../cluster/trace/debugger.ts';
import { describeSplitVote } from '../../cluster/trace/split-vote.ts';
import type { CommandResult } from '../../commands/command.ts';
import { describeWriteError, expandHome } from '../../commands/typed-path.ts';
import type { LogRow } from '../../protocol/status/status.ts';
import { parseScenarioCondition } from '../scenario/condition.ts';
import { SCENARIO_TIMEOUT_MS } from '../scenario/interpreter.ts';
import { parseScenarioStatement, specOfCommand } from '../scenario/statement.ts';
import { formatFlightStatement } from '../scenario/virtual-statement.ts';
import { describeChange } from './change.ts';
import { requestName } from './load-scenario.ts';
import { STEP, type StatementMove } from './moves.ts';
import type { Timeline } from './timeline.ts';

const DEFAULT_SPEED = 0.1;
const TICK_MS = 100;
/**
 * Below real time, a running cluster stops at each message that is not a heartbeat: for this long,
 * divided by the speed.
 */
const DWELL_MS = 40;
const LONGEST_DWELL_MS = 2_000;
const READING_MS_PER_CHARACTER = 50;
/** How far a step that skips heartbeats looks: two of the longest election timeouts. */
const NOTABLE_MS = 2_000;
/** How far `next-change` looks. */
const CHANGE_MS = 5_000;
/** More entries of a log than the widest screen shows. */
const SHOWN_ENTRIES = 40;
/** These commands renew by the real clock, so they could not be replayed. */
const REAL_TIME_COMMANDS = /^(?:lock|claim)\b|^lease\s+keep-alive\b/;

const FLIGHT_FATES = {
  drop: 'is lost',
  hold: 'waits until you deliver or drop it',
  duplicate: 'is now in flight twice',
} as const;

type GoRequest = Extract<DebuggerRequest, { type: 'go' }>;

interface Pending {
  readonly name: string;
  readonly line: string;
  readonly move: StatementMove;
  readonly at: number;
  readonly emit: (lines: readonly string[]) => void;
  readonly resolve: (result: SentCommandResult) => void;
  emitted: number;
}

export class DebugSession implements ClusterDebugger {
  readonly timeline: Timeline;
  readonly #listeners = new Set<() => void>();
  readonly #pending = new Set<Pending>();
  #queue: Promise<unknown> = Promise.resolve();
  /**
   * The steps at which the user was before each request or action. `undo` returns to the newest.
   */
  #stops: number[] = [];
  /** Explains the position that the last request led to. */
  #summary: string | null = null;
  #isUnsaved = false;
  /**
   * Moves back that wait for their turn become one: a held key must not cause a replay for each
   * repeat.
   */
  #nextBack: { request: GoRequest; readonly done: Promise<string> } | null = null;
  #speed = DEFAULT_SPEED;
  #isRunning = false;
  #timer: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(timeline: Timeline) {
    this.timeline = timeline;
  }

  status(): DebuggerStatus {
    const { run, moves, rewinds, title, exercise } = this.timeline;
    const cluster = run.env.driver.status();
    const waiting = [...this.#pending].findLast(({ at }) => at === run.step - 1);
    const sent = waiting && `Sent ${waiting.line}. The response arrives once you let time pass.`;
    return {
      timeMs: run.env.now,
      step: run.step,
      lastStep: moves.length,
      rewinds,
      isRunning: this.#isRunning,
      speed: this.#speed,
      flights: run.env.flights.list(),
      title,
      narration: run.narration,
      violation: run.violation?.message ?? null,
      summary:
        sent ??
        run.summary ??
        ([describeSplitVote(cluster), this.#summary].filter(Boolean).join(' ') || null),
      logs: new Map(
        cluster.nodes.map(({ id, status }) => [id, this.#logOf(id, status?.lastIndex)]),
      ),
      nextWrite: this.#nextWrite,
      goal: exercise?.status ?? null,
      isUnsaved: this.#isUnsaved,
    };
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  request(request: DebuggerRequest): Promise<string> {
    if (request.type !== 'go' || request.unit !== 'step' || request.count > 0) {
      return this.#serialize(() => this.#execute(request));
    }

    const waiting = this.#nextBack;
    if (waiting !== null) {
      waiting.request = { ...request, count: waiting.request.count + request.count };
      return waiting.done;
    }

    const back = {
      request,
      done: this.#serialize((): Promise<string> => {
        if (this.#nextBack === back) this.#nextBack = null;
        return this.#execute(back.request);
      }),
    };

    this.#nextBack = back;
    return back.done;
  }

  act(line: string): Promise<CommandResult | null> {
    return this.#serialize(async () => {
      await this.#act(line);
      return this.timeline.run.result;
    });
  }

  async send(line: string, signal: AbortSignal, emit: Pending['emit']): Promise<SentCommandResult> {
    if (/[\r\n]/.test(line)) {
      throw new UsageError('a scenario has one statement per line', {
        next: 'write a line break as "\\n"',
      });
    }

    const statement = parseScenarioStatement(line);
    if (statement.type !== 'command' || specOfCommand(statement) === null) {
      throw new UsageError(`${line} cannot be sent here`);
    }
    if (REAL_TIME_COMMANDS.test(statement.line)) {
      throw new UsageError('this command renews a lease by the real clock', {
        next: 'use lease grant and put --lease',
      });
    }

    const { promise, resolve } = Promise.withResolvers<SentCommandResult>();
    const pending = await this.#serialize(async () => {
      const name = requestName(this.timeline);
      const at = this.timeline.run.step;
      const begun = {
        name,
        at,
        line,
        emit,
        resolve,
        emitted: 0,
        move: await this.#act(`begin ${name}: ${line}`),
      };

      this.#pending.add(begun);
      return begun;
    });

    const abort = (): void =>
      this.#end(pending, noAnswer('Not waiting for the answer. The request continues.'));
    signal.addEventListener('abort', abort);
    return promise.finally(() => signal.removeEventListener('abort', abort));
  }

  async idle(): Promise<void> {
    for (let queue = null; queue !== this.#queue; await queue) queue = this.#queue;
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#pause();
    await this.idle();
  }

  #serialize<T>(work: () => Promise<T>): Promise<T> {
    this.#nextBack = null;
    const done = this.#queue.then(work).finally(() => this.#publish());
    this.#queue = done.catch(() => {});
    return done;
  }

  async #execute(request: DebuggerRequest): Promise<string> {
    const { timeline } = this;
    switch (request.type) {
      case 'go':
        this.#pause();
        return request.count < 0 ? this.#goBack(request) : this.#goForward(request);
      case 'next-change':
        return this.#nextChange();
      case 'undo':
        return this.#undo();
      case 'run-or-pause':
        if (this.#isRunning) {
          this.#pause();
        } else {
          this.#leave();
          this.#runAfter(0);
        }
        return '';
      case 'speed':
        this.#speed = request.speed;
        return `Speed ${request.speed}x: a virtual second takes at least ${formatPreciseTime(1_000 / request.speed)}.`;
      case 'flight': {
        const flights = timeline.run.env.flights.list();
        const flight = flights.find(({ id }) => id === request.id);
        if (flight === undefined) throw new UsageError('That message is no longer in flight.');
        await this.#act(formatFlightStatement(request.verb, flight, flights));
        const { kind, from, to } = flight.message;
        if (request.verb !== 'deliver') {
          this.#summary = `The ${kind} from ${from} to ${to} ${FLIGHT_FATES[request.verb]}.`;
        }
        return '';
      }
      case 'timeout': {
        const before = timeline.run.env.driver.status();
        await this.#act(`timeout ${request.node}`);
        const wasLeader =
          before.nodes.find(({ id }) => id === request.node)?.status?.role === 'leader';
        this.#summary =
          wasLeader && before.nodes.length > 1
            ? `The clock of ${request.node} skipped a whole timeout, in which it heard no follower. Such a leader steps down; this check is not in the paper.`
            : describeChange(before, timeline.run.env.driver.status(), timeline.run.log);
        return '';
      }
      case 'nominate':
        await this.#act(`nominate ${request.node}`);
        return '';
      case 'replicate':
        await this.#act(`replicate to ${request.node}`);
        return '';
      case 'propose':
        return this.#propose(request.node, request.write);
      case 'kill-or-restart':
        return this.#killOrRestart(request.node);
      case 'until':
        return this.#until(request.condition);
      case 'save':
        return this.#save(request.file);
    }
  }

  /** Called before the user moves on from this step. */
  #leave(): void {
    const { step } = this.timeline.run;
    this.#stops = [...this.#stops.filter((stop) => stop < step), step];
    this.#summary = null;
  }

  async #act(line: string): Promise<StatementMove> {
    this.#leave();
    const move = await this.timeline.act(line);
    this.#isUnsaved = true;
    return move;
  }

  async #undo(): Promise<string> {
    const { step, waitedMs } = this.timeline.run;
    // Time that passed without a step is also taken back.
    const stop =
      this.#stops.findLast((each) => each < step || (each === step && waitedMs > 0)) ?? step - 1;
    this.#pause();
    const text = await this.#goBack({ type: 'go', unit: 'step', count: stop - step });
    // After a wrong turn in an exercise, one key returns to where the goal can be reached.
    return this.timeline.exercise?.status.problem != null && stop > 0 ? this.#undo() : text;
  }

  async #nextChange(): Promise<string> {
    const { timeline } = this;
    const { driver } = timeline.run.env;
    const before = driver.status();
    const { narration } = timeline.run;
    const hasGoalChanged = this.#watchGoal();
    this.#pause();
    this.#leave();
    const hasChanged = await timeline.until(() => {
      this.#summary = describeChange(before, driver.status(), timeline.run.log);
      return (
        this.#summary !== null ||
        timeline.run.narration !== narration ||
        hasGoalChanged() ||
        timeline.run.violation !== null
      );
    }, CHANGE_MS);

    if (!hasChanged) {
      this.#summary = `No role, term or commit index has changed for ${CHANGE_MS / 1_000} s.`;
    }

    return '';
  }

  /** Returns a test for whether a goal was reached, or went out of reach, since this call. */
  #watchGoal(): () => boolean {
    const { exercise } = this.timeline;
    const before = exercise?.status;
    return () =>
      exercise?.status.reached !== before?.reached || exercise?.status.problem !== before?.problem;
  }

  async #propose(chosen: NodeId | null, write = this.#nextWrite): Promise<string> {
    const { leader, nodes } = this.timeline.run.env.driver.status();
    const node = nodes.find(({ id }) => id === chosen)?.status?.role === 'leader' ? chosen : leader;
    if (node === null) {
      throw new UsageError(
        'Only a leader accepts a write, and there is none. Hold an election first.',
      );
    }
    await this.#act(write.includes(' ') ? `propose ${write}` : `propose ${write} to ${node}`);
    return '';
  }

  get #nextWrite(): string {
    const { moves, run, setup } = this.timeline;
    const writes = [...setup, ...moves.slice(0, run.step)].filter(
      (move) => move !== STEP && move.line.startsWith('propose '),
    );
    return `x=${writes.length + 1}`;
  }

  async #killOrRestart(node: NodeId): Promise<string> {
    const isDown =
      this.timeline.run.env.driver.status().nodes.find(({ id }) => id === node)?.state === 'down';
    await this.#act(`${isDown ? 'restart' : 'kill'} ${node}`);
    this.#summary = isDown
      ? `${node} restarts as a follower, with the term, the vote and the log from its disk. It must learn again what is committed.`
      : `${node} is down. Its term, its vote and its log stay on its disk.`;
    return '';
  }

  #logOf(node: NodeId, lastIndex: number | undefined): readonly LogRow[] {
    const { preludeIndex, env } = this.timeline.run;
    const last = lastIndex ?? env.driver.storedStatus(node)?.lastIndex ?? 0;
    return env.driver.readLog(
      node,
      asLogIndex(Math.max(preludeIndex, last - SHOWN_ENTRIES) + 1),
      SHOWN_ENTRIES,
    );
  }

  async #goForward({ unit, count }: GoRequest): Promise<string> {
    this.#leave();
    const { timeline } = this;
    const { run } = timeline;
    const goal = run.step + count;
    if (unit === 'second') {
      await timeline.until(() => this.#closed, 1_000 * count);
    } else if (unit === 'step') {
      await timeline.until(() => run.step >= goal || this.#closed, Number.POSITIVE_INFINITY);
    } else if (!(await timeline.until(() => run.step >= goal && run.isNotable, NOTABLE_MS))) {
      return `Only heartbeats for ${NOTABLE_MS / 1_000} s.`;
    }

    return '';
  }

  async #goBack({ unit, count }: GoRequest): Promise<string> {
    const { step, waitedMs, env } = this.timeline.run;
    if (step === 0 && waitedMs === 0) return 'This is the beginning.';
    this.#summary = null;
    await this.timeline.back(({ isNotable, timeMs }, at) => {
      if (unit === 'second') return timeMs <= env.now + 1_000 * count;
      return unit === 'news' ? isNotable : at <= step + count;
    });
    return '';
  }

  async #until(text: string): Promise<string> {
    const condition = parseScenarioCondition(text);
    const { run } = this.timeline;
    const { step, env } = run;
    const from = env.now;
    this.#pause();
    this.#leave();
    if (!(await this.timeline.until(() => run.holds(condition), SCENARIO_TIMEOUT_MS))) {
      return `Gave up on "${text}" after ${SCENARIO_TIMEOUT_MS / 1_000} s. To return: back ${run.step - step}`;
    }

    return run.step === step
      ? `Already true: ${text}.`
      : `After ${formatPreciseTime(env.now - from)}: ${text}.`;
  }

  async #save(file: string | null): Promise<string> {
    const hash = this.timeline.run.env.hash();
    const path = expandHome(file ?? `raftkv-debug-${hash.slice(-6)}.txt`);
    await writeFile(path, this.timeline.toScenario(), { flag: 'wx' }).catch((error: unknown) => {
      const exists = systemErrorCodeOf(error) === 'EEXIST';
      throw new UsageError(
        exists
          ? `Not saved: ${path} exists. Choose another name.`
          : `Not saved: cannot write ${path}: ${describeWriteError(error)}`,
      );
    });

    this.#isUnsaved = false;
    return `Saved ${path}. To open it: raftkv-tui debug FILE`;
  }

  #pause(): void {
    this.#isRunning = false;
    clearTimeout(this.#timer);
  }

  #runAfter(delayMs: number): void {
    clearTimeout(this.#timer);
    this.#isRunning = !this.#closed && this.timeline.run.violation === null;
    if (this.#isRunning) {
      this.#timer = setTimeout(() => void this.#serialize(() => this.#tick()), delayMs);
    }
  }

  async #tick(): Promise<void> {
    const { run } = this.timeline;
    if (!this.#isRunning || run.violation !== null) return this.#pause();

    const { narration, step } = run;
    const dwells = (): boolean =>
      run.step > step && run.isNotable && (this.#speed < 1 || run.narration !== narration);
    const hasGoalChanged = this.#watchGoal();
    const hasStopped = await this.timeline.until(
      () => dwells() || hasGoalChanged() || run.violation !== null,
      TICK_MS * this.#speed,
    );
    if (hasGoalChanged()) return this.#pause();

    const readingMs =
      run.narration === narration ? 0 : (run.narration ?? '').length * READING_MS_PER_CHARACTER;
    this.#runAfter(
      hasStopped ? clamp(DWELL_MS / this.#speed, readingMs, LONGEST_DWELL_MS) : TICK_MS,
    );
  }

  #publish(): void {
    const { moves, run } = this.timeline;
    for (const pending of this.#pending) {
      if (moves[pending.at] !== pending.move) {
        this.#end(pending, noAnswer('Cancelled by another action.'));
      } else if (run.step > pending.at) {
        const { emitted, outcome } = run.interpreter.begun(pending.name);
        if (emitted.length > pending.emitted) pending.emit(emitted.slice(pending.emitted));
        pending.emitted = Math.max(pending.emitted, emitted.length);
        if (outcome !== null) this.#end(pending, outcome);
      }
    }

    for (const listener of this.#listeners) listener();
  }

  /** Leaves out the trailer of a result, whose duration is real time. */
  #end(pending: Pending, { lines, json, exit }: SentCommandResult): void {
    this.#pending.delete(pending);
    pending.resolve({ lines, json, exit });
  }
}

const noAnswer = (text: string): SentCommandResult => ({ lines: [text], json: null, exit: 3 });
