/**
 * Runs one part of a lesson: executes its statements on the cluster, and records their output and
 * the events.
 */
import { asLogIndex, type NodeId } from '../../base/brand.ts';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { UsageError } from '../../base/usage-error.ts';
import { newestVisibleLogIndex } from '../../explain/log-cells.ts';
import { ScenarioContext } from '../scenario/context.ts';
import type { ScenarioEnvironment } from '../scenario/environment.ts';
import { ScenarioInterpreter, type ScenarioStatementResult } from '../scenario/interpreter.ts';
import { ScenarioNames } from '../scenario/names.ts';
import { parseScenarioStatement } from '../scenario/statement.ts';
import { LessonFacts } from './facts.ts';
import type { Lesson, LessonPart } from './lesson.ts';
import { LESSON_KEY_PREFIX, type LessonLog } from './shown.ts';

const START_TIMEOUT_MS = 15_000;

export type LessonClusterSize = Pick<Lesson, 'nodes' | 'anySize'>;

const MAX_ENTRIES = 64;

export class LessonPartRunner {
  readonly #env: ScenarioEnvironment;
  readonly #lesson: LessonClusterSize;
  readonly #names: ScenarioNames;
  readonly #interpreter: ScenarioInterpreter;
  readonly #unsubscribe: () => void;
  readonly facts: LessonFacts;
  /** The leader and the newest log index at the last preparation, to detect changes since. */
  #prepared: { readonly leader: NodeId | null; readonly newest: number } | null = null;
  #log: LessonLog | null = null;

  constructor(env: ScenarioEnvironment, lesson: LessonClusterSize) {
    const present = (): readonly NodeId[] => env.driver.status().nodes.map(({ id }) => id);
    this.#env = env;
    this.#lesson = lesson;

    // Names that the lesson gives to nodes. Command output shows the nodes' ids instead, because
    // the learner sees these ids in the console.
    this.#names = new ScenarioNames(present, new Set(present()));
    this.#interpreter = new ScenarioInterpreter(env);
    this.facts = new LessonFacts(
      () => env.driver.status(),
      (text) => this.#names.fill(text),
    );

    // True while `onEvent` delivers the remembered events, which it does synchronously at the
    // start. They belong to earlier parts of the lesson and are ignored.
    let isPast = true;
    this.#unsubscribe = env.driver.onEvent((event) => {
      if (!isPast) this.facts.addEvent(event);
    });

    isPast = false;
  }

  /**
   * Heals all faults, removes added nodes and waits until all nodes agree. Resolves with a problem,
   * or null.
   */
  async prepare({ leader }: LessonPart): Promise<string | null> {
    const { driver } = this.#env;
    try {
      await this.#env.poll();
      if (driver.status().faults.length > 0) {
        await this.#env.run(driver.act({ type: 'heal', fault: null }));
      }
      await removeJoinedNodes(this.#env, this.#lesson);
      await this.#interpreter.prepare(
        leader === null ? null : this.#nodeOf(leader),
        START_TIMEOUT_MS,
      );
      this.#interpreter.enter(
        new ScenarioContext(this.#env, this.#names, (frame) => this.facts.addFrame(frame)),
      );
      this.#prepared = {
        leader: driver.status().leader,
        newest: newestVisibleLogIndex(driver.status()),
      };
      this.#log = { first: this.#prepared.newest + 1, since: this.#env.wall(), entries: [] };
      return null;
    } catch (error) {
      return errorMessageOf(error);
    }
  }

  get log(): LessonLog | null {
    return this.#log;
  }

  /** Whether there is no fault, no new leader and no write since the preparation. */
  get isAsPrepared(): boolean {
    const status = this.#env.driver.status();
    const isHealthy =
      status.faults.length === 0 && status.nodes.every(({ state }) => state === 'up');
    return (
      isHealthy &&
      status.leader === this.#prepared?.leader &&
      newestVisibleLogIndex(status) === this.#prepared.newest
    );
  }

  /**
   * Records the command's output and times. Errors are returned as `problem`; only an AbortError is
   * thrown.
   */
  async play(text: string): Promise<ScenarioStatementResult> {
    if (/^(?:kill|pause|power-loss) /.test(text)) await this.#saveEntries();
    const from = this.#env.wall();
    try {
      const statement = parseScenarioStatement(text);
      if (statement.type === 'say' || statement.type === 'cluster') {
        throw new UsageError(`"${text}" cannot be used in a lesson`);
      }
      const played = await this.#interpreter.play(statement);
      if (played.problem === null) {
        this.facts.addDone({ statement: text, lines: played.lines, from, to: this.#env.wall() });
      }
      return played;
    } catch (error) {
      if (error instanceof Error && error.name === 'AbortError') throw error;
      return { lines: [], problem: errorMessageOf(error) };
    }
  }

  until(condition: (facts: LessonFacts) => boolean, timeoutMs: number): Promise<boolean> {
    return this.#env.until(() => Promise.resolve(condition(this.facts)), timeoutMs);
  }

  close(): void {
    this.#unsubscribe();
  }

  /** A node may stop a moment after it has appended an entry, before the console has read it. */
  async #saveEntries(): Promise<void> {
    const { driver } = this.#env;
    const log = this.#log;
    if (log === null) return;
    const read = async (id: NodeId) =>
      (await driver.logRows?.(id, asLogIndex(log.first), MAX_ENTRIES).catch(() => [])) ?? [];
    const running = driver.status().nodes.filter(({ state }) => state === 'up');
    const rows = [...log.entries, ...(await Promise.all(running.map(({ id }) => read(id)))).flat()];
    this.#log = {
      ...log,
      entries: [...new Map(rows.map((row) => [`${row.index} ${row.term}`, row])).values()],
    };
  }

  #nodeOf(name: string): NodeId {
    const found = this.#env.driver.status().nodes.find(({ id }) => id === name);
    if (found === undefined) throw new Error(`there is no node ${name}`);
    return found.id;
  }
}

/**
 * Removes the nodes that a lesson has added. Node names are never reused, so the added nodes have
 * the highest numbers.
 */
async function removeJoinedNodes(
  env: ScenarioEnvironment,
  { anySize, nodes: count }: LessonClusterSize,
): Promise<void> {
  if (anySize === true) return;
  const numberOf = (id: NodeId): number => Number(id.slice(1));
  const ids = env.driver.status().nodes.map(({ id }) => id);
  const joined = ids.toSorted((a, b) => numberOf(a) - numberOf(b)).slice(count);
  for (const node of joined) {
    await env.run(env.driver.act({ type: 'remove-member', node, force: false }));
  }
}

/**
 * Heals all faults, and removes the lesson's nodes and keys. Ignores errors, since the cluster may
 * have stopped.
 */
export async function restoreClusterAfterLesson(
  env: ScenarioEnvironment,
  lesson: LessonClusterSize,
): Promise<void> {
  const { driver } = env;
  try {
    if (driver.status().faults.length > 0) await env.run(driver.act({ type: 'heal', fault: null }));
    await removeJoinedNodes(env, lesson);
    const { kvs } = await env.run(
      driver.kv.range({ start: LESSON_KEY_PREFIX, prefix: LESSON_KEY_PREFIX, keysOnly: true }),
    );
    for (const { key } of kvs) await env.run(driver.kv.delete(key));
  } catch {
    // Errors while cleaning up after a lesson are ignored. The next lesson, or the key H, heals the
    // remaining faults.
  }
}
