import { assert } from '../../../../base/assert.ts';
import { sleep } from '../../../../base/clock.ts';
import { ClusterError } from '../../../../base/cluster-error.ts';
import type { RandomSource } from '../../../../base/random.ts';
import type { ClusterClient } from '../../../../client/cluster-client.ts';
import type { Mirror } from '../../../../client/recipes/mirror.ts';
import type { SessionRequestId } from '../../../../protocol/calls/session-numbers.ts';
import type { SimCluster } from '../../machine/cluster.ts';
import { isDefinite } from '../../refusal-monitor.ts';
import { ClientMachine } from '../client-machine.ts';
import { answerFillers, writeBeyondWindow } from '../last-write.ts';
import { CallJudge, LONG_ENOUGH_MS } from './call-judge.ts';
import { checkWatch, openCheckedMirror, showsState } from './observers.ts';
import { MIRRORED_PREFIX, type ProgramKeys, programKeysOf } from './program-keys.ts';
import { NOTHING_HELD, type OwnWrites, TASKS, type TaskContext } from './tasks.ts';

type TaskName = keyof typeof TASKS;

const TASK_NAMES = Object.keys(TASKS) as readonly TaskName[];
const SHORT_DEADLINES_MS = [80, 400, 1_500, 7_000] as const;
const SHORT_TTLS_MS = [1_000, 2_000, 6_000] as const;
/** With this lease, a renewal succeeds also over the slowest link. */
const LONG_TTL_MS = 6_000;
const LONG_DEADLINE_MS = 1.5 * LONG_ENOUGH_MS;
const LONGEST_PAUSE_MS = 300;

export interface SimProgramOptions {
  readonly cluster: SimCluster;
  readonly random: RandomSource;
  readonly slowdown: number;
  /** Whether the program ends with a write beyond its window of sequence numbers. */
  readonly writesLast: boolean;
  readonly note: (who: string, what: string) => void;
}

/**
 * A program that uses the published client as an application does. While there are faults, it draws
 * tasks (tasks.ts) with short and long deadlines, and sometimes ends its client and opens another.
 * After `finishWithAllTasks`, it runs each task once with a long deadline, waits for its mirror,
 * and ends.
 */
export class SimProgram {
  readonly machine: ClientMachine;
  readonly judge: CallJudge;
  readonly #options: SimProgramOptions;
  readonly #neverWritten: string[] = [];
  #kv: ClusterClient;
  #mirror: Promise<Mirror | null> = Promise.resolve(null);
  #leases: number[] = [];
  #values = 0;
  #clients = 0;
  /** The tasks of the last round; null before it. */
  #lastTasks: TaskName[] | null = null;
  #isAbandoned = false;
  isDone = false;

  constructor(name: string, options: SimProgramOptions) {
    const { cluster, random, slowdown } = options;
    this.#options = options;
    this.machine = new ClientMachine(cluster, name, random.fork('client'));
    this.judge = new CallJudge(() => cluster.queue.now, slowdown);
    this.#kv = this.#connect();
    this.#run().catch(this.#fail);
  }

  finishWithAllTasks(): void {
    const first = this.#options.random.integer(0, TASK_NAMES.length);
    this.#lastTasks = [...TASK_NAMES.slice(first), ...TASK_NAMES.slice(0, first)];
  }

  /** For a cluster that will never serve again. */
  abandon(): void {
    this.#isAbandoned = true;
    this.machine.simProcess.end();
  }

  checkEnd(): void {
    const { referee } = this.#options.cluster;
    for (const value of this.#neverWritten) referee.checkNeverHappened(value);
    for (let client = 1; client <= this.#clients; client += 1) {
      const numbers = referee.model
        .versionsOf(programKeysOf(this.machine.name, client).ordered)
        .map(({ kv }) => Number(kv?.value.split('.')[1]));
      const isOrdered = numbers.every((number, at) => at === 0 || number < (numbers[at - 1] ?? 0));
      assert(isOrdered, "a client's writes to one key take effect in the order of its calls", () =>
        numbers.toReversed(),
      );
    }
  }

  readonly #fail = (error: unknown): void => {
    if (!this.#isAbandoned) this.#options.cluster.queue.fail(error);
  };

  #connect(): ClusterClient {
    const { model } = this.#options.cluster.referee;
    const kv = this.machine.connect(this.#options.writesLast ? answerFillers : undefined);
    this.#clients += 1;
    checkWatch(kv, model, this.#keys.counter).catch(this.#fail);
    this.#mirror = openCheckedMirror(kv, model, MIRRORED_PREFIX, this.#fail);
    this.#mirror.catch(this.#fail);
    return kv;
  }

  async #run(): Promise<void> {
    const { random } = this.#options;
    const pick = <T>(choices: readonly T[]): T => choices[random.integer(0, choices.length)] as T;
    while (this.#lastTasks === null) {
      const isLong = random.next() < 0.15;
      if (isLong) await this.#runLongTask(pick(TASK_NAMES));
      else await this.#runTask(pick(TASK_NAMES), pick(SHORT_DEADLINES_MS), pick(SHORT_TTLS_MS));
      if (random.next() < 0.05) {
        await this.#end(pick(SHORT_DEADLINES_MS));
        this.#kv = this.#connect();
      }
      await sleep(this.machine.runtime.clock, random.integer(1, LONGEST_PAUSE_MS));
    }

    for (const name of this.#lastTasks) await this.#runLongTask(name);
    if (this.#options.writesLast) await this.#writeLast();
    await this.#awaitMirror();
    assert(
      await this.#end(this.#longDeadlineMs),
      'a call succeeds if it has a path to a majority for long enough',
      () => 'end',
    );

    this.isDone = true;
  }

  get #keys(): ProgramKeys {
    return programKeysOf(this.machine.name, this.#clients);
  }

  get #longDeadlineMs(): number {
    return LONG_DEADLINE_MS * this.#options.slowdown;
  }

  #runLongTask(name: TaskName): Promise<void> {
    return this.#runTask(name, this.#longDeadlineMs, LONG_TTL_MS * this.#options.slowdown);
  }

  #runTask(name: TaskName, deadlineMs: number, ttlMs: number): Promise<void> {
    const { cluster, note, random } = this.#options;
    const call: TaskContext['call'] = async (method, run) => {
      const ended = await this.judge.judge(method, deadlineMs, () => run({ deadlineMs }));
      note(
        this.machine.name,
        `${method} within ${deadlineMs} ms: ${ended instanceof Error ? ended.message : 'ok'}`,
      );
      return ended;
    };

    return TASKS[name]({
      kv: this.#kv,
      model: cluster.referee.model,
      random,
      keys: this.#keys,
      ttlMs,
      deadlineMs,
      call,
      checkOutcome: (writes, run) => this.#checkOutcome(writes, run),
      fresh: () => `${this.machine.name}.${++this.#values}`,
      neverWritten: (value) => this.#neverWritten.push(value),
      holds: (lease) => this.#leases.push(lease),
    });
  }

  async #checkOutcome<T>({ lease, method }: OwnWrites, run: () => Promise<T>): Promise<T> {
    const requests: SessionRequestId[] = [];
    this.machine.onWrite = (sent, params) => {
      if (sent === method && params.lease === lease) requests.push(params);
    };
    const ended = await run();
    this.machine.onWrite = null;
    if (isDefinite(ended)) {
      this.#options.cluster.referee.refusals.callFailed(method, requests, ended);
    }
    return ended;
  }

  async #writeLast(): Promise<void> {
    const deadlineMs = this.#longDeadlineMs;
    await this.judge.judge('last write', deadlineMs, () =>
      writeBeyondWindow(this.#kv, this.machine.name, deadlineMs),
    );
  }

  async #awaitMirror(): Promise<void> {
    const { queue, referee } = this.#options.cluster;
    const { model } = referee;
    const { revision } = model;
    const dueAt = queue.now + this.#longDeadlineMs;
    const mirror = await this.#mirror;
    const isCurrent = (): boolean =>
      mirror !== null &&
      (mirror.revision >= revision || showsState(mirror, model, MIRRORED_PREFIX, revision));

    while (!isCurrent() && queue.now < dueAt) {
      await sleep(this.machine.runtime.clock, LONGEST_PAUSE_MS);
    }

    assert(isCurrent(), 'a mirror catches up with the store', () => ({
      revision,
      mirrored: mirror?.revision,
    }));
  }

  /** Returns whether the client has ended in order. */
  async #end(deadlineMs: number): Promise<boolean> {
    const { cluster, note } = this.#options;
    const leases = this.#leases.splice(0);
    const error = await this.#kv.end({ deadlineMs }).catch((thrown: unknown) => thrown);
    if (error !== undefined && !(error instanceof ClusterError)) throw error;
    note(this.machine.name, `end: ${error?.message ?? 'ok'}`);
    const held = leases.filter((lease) => cluster.referee.model.leases.has(lease));
    assert(error !== undefined || held.length === 0, NOTHING_HELD, () => held);
    return error === undefined;
  }
}
