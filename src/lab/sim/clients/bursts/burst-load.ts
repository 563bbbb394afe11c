import { assert } from '../../../../base/assert.ts';
import type { NodeId } from '../../../../base/brand.ts';
import { sleep } from '../../../../base/clock.ts';
import { RpcError } from '../../../../base/errors.ts';
import type { RandomSource } from '../../../../base/random.ts';
import { copyRevision } from '../../../../cluster/keys/copy-revision.ts';
import type { RangeResult } from '../../../../protocol/keys/key-value.ts';
import type { SimCluster } from '../../machine/cluster.ts';
import { drawMs, type MillisecondRange } from '../../machine/disk.ts';
import type { SimNode } from '../../machine/node.ts';
import type { SimOptions } from '../../options.ts';
import { drawMaxRunningCalls, endsCallsBySignal } from '../client-settings.ts';
import { SIM_ALL_KEYS_QUERY } from '../history.ts';
import { type AttemptObserver, OBSERVER, SharedClient } from '../shared-client.ts';
import { callAction, type SimSuccess } from '../wire-calls.ts';
import { BURST_PREFIX, type BurstWrite, drawBurst, drawCleanup } from './burst-writes.ts';
import { type CalledWrite, checkOrder } from './check-order.ts';

const BURST_GAP: MillisecondRange = [0, 600];
const READ_GAP: MillisecondRange = [0, 2_500];
const RELAY_GAP: MillisecondRange = [0, 7_000];
const RELAY_MS = 2_000;
/**
 * The writes of one burst have different deadlines, so that some end while earlier and later ones
 * are in flight.
 */
const DEADLINES_MS = [30, 300, 1_500, 1_500, 1_500] as const;
const READ_DEADLINE_MS = 500;
/** During an outage, more writes would only wait behind these. */
const MAX_PENDING = 4;
const STRAY_SHARE = 0.02;
const BURST_KEYS_QUERY = { ...SIM_ALL_KEYS_QUERY, start: '', prefix: BURST_PREFIX };

/**
 * A client that starts several writes to overlapping keys at once, without awaiting them. It also
 * makes stale reads and backups, and sometimes reaches the leader only through a follower, which
 * forwards its calls or relays its connection. The run calls `afterTurn` after each turn of a node,
 * `calm` when it heals the faults, `close` when the load is over, and `checkEnd` at last.
 */
export class BurstLoad {
  readonly #cluster: SimCluster;
  readonly #random: RandomSource;
  readonly #note: (what: string) => void;
  readonly #client: SharedClient;
  readonly #writes: CalledWrite[] = [];
  readonly #calm = new AbortController();
  #pending = 0;

  constructor(
    cluster: SimCluster,
    random: RandomSource,
    options: SimOptions,
    note: (who: string, what: string) => void,
  ) {
    const { sessionReplies } = options.memberLimits.sessionLimits;
    this.#cluster = cluster;
    this.#random = random;
    this.#note = (what) => note('b1', what);
    this.#client = new SharedClient('b1', {
      cluster,
      random: random.fork('link'),
      strayShare: STRAY_SHARE,
      sequenceBase: 0,
      // As in a real cluster, the client's window is half of the replies that its session keeps.
      sessionWindow: Math.ceil(sessionReplies / 2),
      maxRunningCalls: drawMaxRunningCalls(options, 'b1'),
      endsCallsBySignal: endsCallsBySignal(options, 'b1'),
      plants: {},
    });

    this.#repeat(BURST_GAP, async () => this.#startBurst());
    this.#repeat(READ_GAP, () =>
      (random.next() < 0.5 ? this.#readStale() : this.#backUp()).catch(toCallError),
    );

    this.#repeat(RELAY_GAP, () => this.#avoidLeader());
  }

  get client(): SharedClient {
    return this.#client;
  }

  /**
   * A request would seldom arrive between the turns of a large revision, so this reads the state
   * directly, as its handler does.
   */
  afterTurn({ id, replica }: SimNode): void {
    if (
      replica?.machine.hasUnfinishedRevision !== true ||
      replica.halted !== null ||
      this.#random.next() >= 0.05
    ) {
      return;
    }
    this.#note(`reads ${id} inside a large revision`);
    this.#cluster.referee.checkState(replica.machine.range(BURST_KEYS_QUERY), BURST_PREFIX);
  }

  calm(): void {
    this.#calm.abort();
    this.#client.calm();
  }

  close(): void {
    this.#client.kv.close();
  }

  checkEnd(): void {
    checkOrder(this.#writes, this.#cluster.referee.model);
  }

  readonly #fail = (error: unknown): void => this.#cluster.queue.fail(error);

  #repeat(gap: MillisecondRange, act: () => Promise<unknown>): void {
    this.#cluster.queue.after(drawMs(this.#random, gap), () => {
      if (!this.#calm.signal.aborted) act().then(() => this.#repeat(gap, act), this.#fail);
    });
  }

  #pause(ms: number): Promise<void> {
    return sleep(this.#client.machine.runtime.clock, ms);
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#random.integer(0, choices.length)] as T;
  }

  #pickNode(): NodeId {
    return this.#pick(this.#cluster.committedMembers);
  }

  #startBurst(): void {
    if (this.#pending >= MAX_PENDING || !this.#cluster.hasLeader()) return;
    const draw =
      this.#cluster.leader()?.isQuotaFull && this.#random.next() < 0.6 ? drawCleanup : drawBurst;
    for (const write of draw(`b1.${this.#writes.length}`, this.#random)) {
      this.#write(write).catch(this.#fail);
    }
  }

  async #write(drawn: BurstWrite): Promise<void> {
    const write: CalledWrite = { ...drawn, requests: [], result: { outcome: 'unknown' } };
    const number = this.#writes.push(write);
    const givenUp = new AbortController();
    const observer: AttemptObserver = {
      onSent: (request) => write.requests.push(request),
      // Otherwise the client would retry, and hide whether the refusal was true.
      onRefused: (_, { kind }) => {
        if (kind === 'STORAGE_FULL' && this.#random.next() < 0.7) this.#client.giveUp(givenUp);
      },
    };

    const options = this.#client.limit(this.#pick(DEADLINES_MS), givenUp.signal);
    this.#pending += 1;
    let ended = await callAction(this.#client.kv, write.action, options, {
      [OBSERVER]: observer,
    }).catch(toCallError);

    if (ended instanceof RpcError && ended.retry !== undefined && this.#random.next() < 0.5) {
      // A later write may cancel or supersede this one meanwhile.
      await this.#pause(this.#pick([0, 300]));
      ended = await (
        ended.retry(this.#client.limit(this.#pick(DEADLINES_MS))) as Promise<SimSuccess>
      ).catch(toCallError);
    }

    this.#pending -= 1;
    if (!(ended instanceof RpcError)) write.result = ended;
    else if (ended.outcome !== 'unknown') write.result = { outcome: 'failed' };
    const end = ended instanceof RpcError ? ended.kind : `at revision ${ended.revision}`;
    this.#note(
      `write ${number}, ${write.action.type} ${write.changes.join()}: ${write.result.outcome}, ${end}`,
    );
  }

  async #readStale(): Promise<void> {
    const options = {
      consistency: 'stale',
      deadlineMs: READ_DEADLINE_MS,
      readFrom: 'any',
    } as const;
    const found = await this.#client.kv.range({ prefix: BURST_PREFIX }, options);
    this.#note(`stale read at revision ${found.revision}`);
    this.#cluster.referee.checkState(found, BURST_PREFIX);
  }

  /**
   * Reads the keys as `backup` does, with or without `--from`. Writes continue between the choice
   * of the revision and its pages.
   */
  async #backUp(): Promise<void> {
    const { referee } = this.#cluster;
    const from = this.#random.next() < 0.3 ? this.#pickNode() : null;
    const floor = from === null ? referee.newestRevision : 0;
    const selection = { prefix: null, revision: null, from, signal: this.#calm.signal };
    await copyRevision(this.#client.kv, selection, { restart: null }, async (readPages) => {
      await this.#pause(this.#random.integer(0, 600));
      const pages: RangeResult[] = [];
      for await (const page of readPages()) pages.push(page);
      const revision = pages[0]?.revision ?? 0;
      this.#note(`backup at revision ${revision}`);
      assert(revision >= floor, 'a read sees all that ended before it began', () => ({
        what: 'backup',
        revision,
        floor,
      }));
      referee.checkState({ kvs: pages.flatMap(({ kvs }) => kvs), revision }, '');
    });
  }

  async #avoidLeader(): Promise<void> {
    const { machine } = this.#client;
    const leader = this.#cluster.leader()?.id;
    if (leader === undefined) return;

    const relay = this.#random.next() < 0.5 ? this.#pickNode() : null;
    this.#note(
      `cannot connect to ${leader}${relay === null ? '' : `, and asks ${relay} to relay`}`,
    );

    machine.relayThrough(relay);
    machine.blockedNode = leader;
    this.#cluster.network.reset(machine.name, leader);
    await this.#pause(RELAY_MS);
    machine.blockedNode = null;
    machine.relayThrough(null);
  }
}

/** Rethrows an error that no fault can explain. */
function toCallError(error: unknown): RpcError {
  if (error instanceof RpcError && error.kind !== 'INTERNAL') return error;
  throw error;
}
