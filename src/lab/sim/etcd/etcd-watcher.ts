import { assert } from '../../../base/assert.ts';
import { type Clock, sleep } from '../../../base/clock.ts';
import type { RandomSource } from '../../../base/random.ts';
import type { WatchResponse } from '../../../protocol/etcd/generated/messages.ts';
import type { StoreModel } from '../clients/store-model.ts';
import { drawMs, type MillisecondRange } from '../machine/disk.ts';
import { DATA_KEYS, DATA_RANGE } from './etcd-keys.ts';
import type { SimEtcdClient } from './sim-etcd-client.ts';

const STREAM_LIFE: MillisecondRange = [200, 3_000];
const PAUSE: MillisecondRange = [10, 600];
const PROGRESS_EVERY_MS = 300;
const IN_ORDER = 'a watch delivers each change once and in order';

/**
 * Watches keys as etcd's clients do: it asks for progress, and resumes at another node after the
 * revision that it has heard of.
 */
export class EtcdWatcher {
  /** All changes up to this revision have been delivered or compacted. */
  revision = 0;
  readonly #client: SimEtcdClient;
  readonly #model: StoreModel;
  readonly #clock: Clock;
  readonly #random: RandomSource;
  readonly #stop = new AbortController();

  constructor(client: SimEtcdClient, model: StoreModel, clock: Clock, random: RandomSource) {
    this.#client = client;
    this.#model = model;
    this.#clock = clock;
    this.#random = random;
  }

  async run(): Promise<void> {
    const { signal } = this.#stop;
    const range = { key: Buffer.from(DATA_RANGE.start), range_end: Buffer.from(DATA_RANGE.end) };
    while (!signal.aborted) {
      const stream = this.#client.start('Watch', drawMs(this.#random, STREAM_LIFE), (response) => {
        this.#check(response);
        if (response.canceled) stream.cancel();
      });
      // The request for progress follows at once, so that it often meets a watch that has not
      // caught up.
      stream.send({ create_request: { ...range, start_revision: this.revision + 1 } });
      stream.send({ progress_request: {} });
      const cancelRequests = this.#clock.every(PROGRESS_EVERY_MS, () =>
        stream.send({ progress_request: {} }),
      );
      await stream.ended;
      cancelRequests();
      await sleep(this.#clock, drawMs(this.#random, PAUSE), signal);
    }
  }

  stop(): void {
    this.#stop.abort();
  }

  /** The revision of the first change that has not been delivered; infinity if there is none. */
  get #next(): number {
    const revisions = DATA_KEYS.map(
      (key) => this.#model.versionsOf(key).findLast(({ since }) => since > this.revision)?.since,
    );
    return Math.min(...revisions.map((since) => since ?? Number.POSITIVE_INFINITY));
  }

  #check({ canceled, compact_revision, created, events, header }: WatchResponse): void {
    for (const { kv } of events) {
      const revision = Number(kv?.mod_revision);
      const next = this.#next;
      const isNext =
        revision === next && this.#model.at(String(kv?.key), next)?.value === String(kv?.value);
      assert(isNext, IN_ORDER, () => ({ key: String(kv?.key), revision, next }));
      this.revision = revision;
    }

    if (canceled) this.revision = Math.max(this.revision, Number(compact_revision) - 1);
    if (canceled || created) return;

    const reached = Number(header?.revision);
    assert(reached < this.#next, 'a watch reports no progress beyond its events', () => ({
      reached,
      next: this.#next,
    }));

    this.revision = Math.max(this.revision, reached);
  }
}
