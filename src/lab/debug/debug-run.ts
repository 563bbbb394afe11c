/**
 * One virtual cluster on which moves are played, with its trace and its events. It only goes
 * forward.
 */

import { InvariantViolation } from '../../base/assert.ts';
import type { NodeId } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import { clamp } from '../../base/numbers.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ClusterEvent } from '../../cluster/driver.ts';
import { addEventFacts } from '../../cluster/status/add-facts.ts';
import { EventFormatter } from '../../cluster/status/event-formatter.ts';
import { MessageLog } from '../../cluster/trace/message-log.ts';
import type { CommandResult } from '../../commands/command.ts';
import { injectedFaultId } from '../../commands/command.ts';
import type { ScenarioCondition } from '../scenario/condition.ts';
import { ScenarioContext } from '../scenario/context.ts';
import type { ScenarioInterpreter } from '../scenario/interpreter.ts';
import { isScenarioConditionMet } from '../scenario/judge.ts';
import { formatCommandOutcome, hasUnknownOutcome } from '../scenario/outcome.ts';
import { beginScenario } from '../scenario/run.ts';
import { parseScenarioStatement } from '../scenario/statement.ts';
import { LONGEST_STEP_MS, VirtualEnvironment } from '../scenario/virtual-environment.ts';
import { type Move, STEP } from './moves.ts';

export class DebugRun {
  readonly env: VirtualEnvironment;
  log = new MessageLog();
  readonly #words = new EventFormatter();
  #begun: { readonly interpreter: ScenarioInterpreter; readonly context: ScenarioContext } | null =
    null;
  readonly events: ClusterEvent[] = [];
  #seq = 0;
  /** The requests without an answer: their lines, by name. */
  readonly #requests = new Map<string, string>();
  /** What statements printed, by the position of their move. */
  readonly outputs = new Map<number, readonly string[]>();
  step = 0;
  /** When the last move ended, and the whole milliseconds since. */
  movedAt = 0;
  waitedMs = 0;
  /** Whether the last move was more than heartbeats. */
  isNotable = true;
  narration: string | null = null;
  /** What the last move did, if it was a large step. */
  summary: string | null = null;
  /** The last entry that the `cluster` statement wrote. */
  preludeIndex = 0;
  violation: InvariantViolation | null = null;
  /** The result of the last move, if it was a command. */
  result: CommandResult | null = null;

  private constructor(shape: ConstructorParameters<typeof VirtualEnvironment>[0]) {
    this.env = new VirtualEnvironment(shape);
    this.env.traceTo((record) => {
      if (record.type === 'role' && record.role === 'down') this.#words.forget(record.node);
      const row = this.log.add(record);
      this.isNotable ||= row.type !== 'message' || !row.isRoutine;
    });
    this.env.driver.onEvent((event) => {
      const { node, time, raft } = event;
      if (node === null || raft === undefined) return this.#emit(event);
      const words = this.#words.describe(node, time, raft, this.env.countVoters(node));
      if (words !== null) this.#emit({ ...words, node, fault: null, raft });
    });
  }

  /**
   * `cluster` is the first statement of a scenario. The moves of `setup` follow it, and come before
   * step 0.
   */
  static async open(cluster: string, setup: readonly Move[] = []): Promise<DebugRun> {
    const statement = parseScenarioStatement(cluster);
    if (statement.type !== 'cluster') throw new UsageError('a scenario begins with its cluster');

    const run = new DebugRun(statement.shape);
    await run.env.start();
    const { interpreter, context } = await beginScenario(run.env, statement.leader, new Set());
    run.#begun = { interpreter, context: new ScenarioContext(run.env.untouched(), context.names) };
    run.movedAt = run.env.now;
    run.preludeIndex = context.status.nodes[0]?.status?.lastIndex ?? 0;
    for (const move of setup) await run.play(move);
    const { leader, term } = context.status;
    run.step = 0;
    run.summary = null;
    run.outputs.clear();
    run.events.length = 0;
    run.log.clear();
    run.log.note(
      run.movedAt,
      leader === null ? 'Ready: there is no leader.' : `Ready: ${leader} leads term ${term}.`,
    );

    return run;
  }

  get interpreter(): ScenarioInterpreter {
    return this.#scenario.interpreter;
  }

  /** Leaves the cluster untouched. */
  holds(condition: ScenarioCondition): Promise<boolean> {
    return isScenarioConditionMet(condition, this.#scenario.context);
  }

  /**
   * Plays a move, unless it comes more than `budgetMs` after the previous one: then only that time
   * passes, and the result is false. Throws a UsageError for a statement that cannot be executed.
   */
  async play(move: Move, budgetMs = Number.POSITIVE_INFINITY): Promise<boolean> {
    const dueMs = move === STEP ? LONGEST_STEP_MS : move.waitMs;
    const waitMs = clamp(dueMs, this.waitedMs, budgetMs);
    this.isNotable = false;
    this.summary = null;
    try {
      const hasStepped = waitMs > this.waitedMs && (await this.env.step(this.movedAt + waitMs));
      this.waitedMs = waitMs;
      if (!hasStepped && waitMs < dueMs) return false;
      if (move !== STEP) await this.#execute(move.line);
    } catch (error) {
      if (!(error instanceof InvariantViolation)) throw error;
      this.violation = error;
      this.#emit({
        kind: 'note',
        severity: 'error',
        text: `invariant violated: ${error.message}`,
        node: null,
        fault: null,
      });
    }

    this.#noteAnswers();
    this.step += 1;
    this.movedAt = this.env.now;
    this.waitedMs = 0;
    return true;
  }

  /**
   * Plays moves again without tracing them, since tracing takes a third of the time. `log` is the
   * trace that they gave before.
   */
  async replayUntraced(moves: readonly Move[], log: MessageLog): Promise<void> {
    this.env.flights.isCountingOnly = true;
    for (const move of moves) await this.play(move);
    this.env.flights.isCountingOnly = false;
    this.log = log.copy();
  }

  get #scenario(): {
    readonly interpreter: ScenarioInterpreter;
    readonly context: ScenarioContext;
  } {
    if (this.#begun === null) throw new Error('the run has not begun');
    return this.#begun;
  }

  async #execute(line: string): Promise<void> {
    const statement = parseScenarioStatement(line);
    this.isNotable = true;
    if (statement.type === 'cluster') throw new UsageError('a scenario has one cluster');
    if (statement.type === 'say') {
      this.narration = statement.text;
      this.log.note(this.env.now, statement.text);
      this.#emit({ kind: 'note', severity: 'info', text: statement.text, node: null, fault: null });
      return;
    }

    const at = this.events.length;
    const time = this.env.now;
    const text = line
      .replace(/^begin \S+: /, '')
      .replace(/^nominate (.*)/, '$1 tries to win an election')
      .replace(/^propose /, 'write ');

    const takeBack = statement.type === 'flight' ? null : this.log.note(time, `> ${text}`);
    const played = await this.interpreter.play(statement).catch((error: unknown) => {
      takeBack?.();
      throw error;
    });

    const { lines, problem, result = null, summary = null } = played;
    if (problem !== null) {
      takeBack?.();
      throw new UsageError(problem);
    }

    if (statement.type === 'begin') this.#requests.set(statement.name, text);
    if (statement.type === 'propose') {
      const entry = `${statement.key}=${statement.value}`;
      this.#requests.set(entry, entry);
    }

    this.result = result;
    this.summary = summary;
    if (lines.length > 0) this.outputs.set(this.step, lines);
    const fault = result === null ? null : injectedFaultId(result);

    // The command comes before the events that it caused.
    this.events.splice(
      at,
      0,
      addEventFacts({
        seq: ++this.#seq,
        time,
        kind: fault === null ? 'command' : 'fault',
        severity: 'info',
        text,
        node: null,
        fault,
      }),
    );
  }

  #noteAnswers(): void {
    for (const [name, text] of this.#requests) {
      const { outcome } = this.interpreter.begun(name);
      if (outcome === null) continue;
      this.#requests.delete(name);
      this.isNotable = true;
      // The client's own message for an unknown outcome is too long for this line.
      const [answer = 'done'] = hasUnknownOutcome(outcome)
        ? formatCommandOutcome(outcome, outcome.isRead)
        : outcome.lines;
      this.log.note(this.env.now, `< ${text}: ${answer}`);
    }
  }

  #emit(event: Omit<ClusterEvent, 'seq' | 'time'> & { readonly node: NodeId | null }): void {
    if (this.events.push({ ...event, seq: ++this.#seq, time: this.env.now }) > LIMITS.eventRing) {
      this.events.shift();
    }
  }
}
