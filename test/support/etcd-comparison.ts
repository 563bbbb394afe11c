/**
 * Sends the same calls to real etcd and to this store, and compares the responses. ETCD_API_SEED
 * chooses a run.
 */

import { setMaxListeners } from 'node:events';
import { isDeepStrictEqual } from 'node:util';
import { expect, vi } from 'vitest';
import { LIMITS } from '../../src/base/limits.ts';
import { createSeededRandom } from '../../src/base/random.ts';
import type * as etcd from '../../src/protocol/etcd/generated/messages.ts';
import { METHODS } from '../../src/protocol/etcd/generated/methods.ts';
import { messageToJson } from '../../src/protocol/etcd/json.ts';
import type { Init } from '../../src/protocol/etcd/schema.ts';
import type { MethodName, RequestOf } from '../../src/protocol/etcd/services.ts';
import type { EtcdGrpc, EtcdStream } from './etcd-grpc.ts';
import { EtcdRequests } from './etcd-requests.ts';

export const SEED = Number(process.env['ETCD_API_SEED'] ?? 1);
export const ALL_KEYS = { key: Buffer.of(0), range_end: Buffer.of(0) };
const SORTED_BY = {
  VERSION: 'version',
  CREATE: 'create_revision',
  MOD: 'mod_revision',
  VALUE: 'value',
} as const;

// biome-ignore lint/suspicious/noExplicitAny: messages of all types are compared field by field
export type Message = Record<string, any>;

/**
 * Leaves out what etcd does not define: identities, remaining times, and the order of equal rows
 * and of lists of leases.
 */
export function comparable(request: Message, { header, ...response }: Message): Message {
  const result: Message = { ...response, revision: header?.revision };
  const field = SORTED_BY[request['sort_target'] as keyof typeof SORTED_BY];
  if (field !== undefined) {
    const kvs: etcd.KeyValue[] = response['kvs'];
    result['order'] = kvs.map((kv) => kv[field]);
    result['kvs'] = response['more'] ? kvs.length : kvs.toSorted((a, b) => a.key.compare(b.key));
  }

  if ('responses' in response) {
    const ops: Message[] = request[response['succeeded'] ? 'success' : 'failure'];
    result['responses'] = response['responses'].map((op: Message, at: number) =>
      Object.entries(op).map(([name, inner]) => [
        name,
        comparable(Object.values(ops[at] ?? {})[0], inner),
      ]),
    );
  }

  if ('grantedTTL' in response) {
    Object.assign(result, {
      TTL: Math.sign(response['TTL']),
      keys: response['keys'].toSorted(Buffer.compare),
    });
  }

  if ('leases' in response) {
    result['leases'] = response['leases'].map(({ ID }: Message) => String(ID)).sort();
  }

  return result;
}

/**
 * etcd misses a key that is changed twice through a range without an end, or by two nested
 * transactions.
 */
function mayHideDuplicate(request: string): boolean {
  return /"request_delete_range":\{[^}]*"range_end":"AA=="|request_txn.*request_txn/.test(request);
}

const textOf = (method: MethodName, request: object): string =>
  JSON.stringify(messageToJson(METHODS[method].request, request));

export class Comparison {
  readonly draw: EtcdRequests;
  readonly counts: Record<string, number> = {};
  #real: EtcdGrpc;
  readonly #nodes: readonly EtcdGrpc[];
  #ours: EtcdGrpc;
  #watches: {
    readonly request: Init<etcd.WatchCreateRequest>;
    readonly streams: readonly EtcdStream<'Watch'>[];
  }[] = [];
  #compacted = 0;
  calls = 0;

  constructor(
    real: EtcdGrpc,
    nodes: readonly EtcdGrpc[],
    draw = new EtcdRequests(createSeededRandom(SEED)),
  ) {
    this.draw = draw;
    this.#real = real;
    this.#nodes = nodes;
    this.#ours = this.draw.pick(nodes);
  }

  async changeNode(): Promise<void> {
    this.#ours = this.draw.pick(this.#nodes);
    // After a linearizable read, the node's serializable ones are up to date too.
    await this.both('Range', { key: this.draw.key() });
  }

  use(real: EtcdGrpc, ours: EtcdGrpc): void {
    this.#real = real;
    this.#ours = ours;
  }

  async step(): Promise<unknown> {
    const { draw } = this;
    if (draw.is(0.3)) return this.both('Txn', draw.txn());
    if (draw.is(0.4)) return this.both('Put', draw.put());
    if (draw.is(0.6)) return this.both('Range', draw.range());
    if (draw.is(0.3)) return this.both('DeleteRange', draw.deleteRange());
    if (draw.is(0.35)) {
      return this.both('LeaseGrant', { ID: draw.lease(), TTL: draw.is(0.05) ? 10 ** 10 : 86_400 });
    }
    if (draw.is(0.15)) return this.both('LeaseRevoke', { ID: draw.lease() });
    if (draw.is(0.4)) return this.both('LeaseTimeToLive', { ID: draw.lease(), keys: draw.is(0.7) });
    if (draw.is(0.2)) return this.both('LeaseLeases', {});
    if (draw.is(0.2)) return this.keepAlive(draw.lease());
    if (draw.is(0.85)) return this.#watch();

    await this.endWatches();
    const revision = draw.someRevision();
    if (await this.both('Compact', { revision })) this.#compacted = revision;
    return null;
  }

  /**
   * Deletes more keys than a bounded command may change, under a watch of the last of them. Then
   * compacts them.
   */
  async deleteLargeRange(): Promise<void> {
    await this.endWatches();
    const keyOf = (...bytes: number[]): Buffer => Buffer.of(0x4c, ...bytes);
    const groups =
      Math.ceil(LIMITS.changesPerRevision / LIMITS.transactionOperations) +
      this.draw.pick([1, 2, 3]);

    for (let group = 0; group < groups; group += 1) {
      const success = Array.from({ length: LIMITS.transactionOperations }, (_, at) => ({
        request_put: { key: keyOf(group, 2 * at) },
      }));
      await Promise.all([this.#ours, this.#real].map((client) => client.call('Txn', { success })));
    }

    const range = { key: keyOf(), range_end: keyOf(0xff), prev_kv: this.draw.is(0.5) };
    await this.openWatch({ ...range, key: keyOf(groups - 1), start_revision: 0 });
    const isDeleted = this.draw.is(0.5)
      ? this.both('DeleteRange', range)
      : this.both('Txn', {
          success: [{ request_delete_range: range }, { request_put: { key: this.draw.key() } }],
        });

    expect(await isDeleted).toBe(true);
    const { revision } = this.draw;
    await this.endWatches();
    const before = { ...ALL_KEYS, revision: revision - 1, limit: 50 };
    await this.both('Range', before);
    await this.both('Compact', { revision });
    await this.both('Range', before);
  }

  /**
   * Cancels a burst of reads once the first is answered. The later calls and the open watches use
   * the same connections.
   */
  async cancelCalls(): Promise<void> {
    const requests = Array.from({ length: 150 }, () => this.draw.range());
    for (const client of [this.#ours, this.#real]) {
      const cancel = new AbortController();
      setMaxListeners(requests.length, cancel.signal);
      await Promise.allSettled(
        requests.map((request) =>
          client.call('Range', request, undefined, cancel.signal).finally(() => cancel.abort()),
        ),
      );
    }
  }

  /** Opens the watches again after `restart`, from their first revision. */
  async acrossRestart(restart: () => Promise<unknown>): Promise<void> {
    const watches = this.#watches.splice(0);
    for (const { streams } of watches) for (const stream of streams) stream.cancel();
    await restart();
    for (const client of [this.#real, ...this.#nodes]) {
      await vi.waitFor(() => client.call('Range', ALL_KEYS), 20_000);
    }
    await this.both('Range', ALL_KEYS);
    for (const { request } of watches) await this.openWatch(request);
  }

  /** Resolves with whether the call succeeded. */
  async both<M extends MethodName>(method: M, request: Init<RequestOf<M>>): Promise<boolean> {
    const ask = (client: EtcdGrpc): Promise<Message> =>
      client.call(method, request).then(
        (response) => comparable(request, response),
        ({ code, details }) => ({ code, details }),
      );

    const ours = await ask(this.#ours);
    if (/duplicate key/.test(ours['details']) && mayHideDuplicate(textOf(method, request))) {
      return this.#count('not sent: duplicate key', 0);
    }

    const real = await ask(this.#real);
    if (!isDeepStrictEqual(ours, real)) {
      expect(ours, `call ${this.calls}: ${method} ${textOf(method, request)}`).toEqual(real);
    }

    this.draw.revision = Math.max(this.draw.revision, ours['revision'] ?? 0);
    this.#count(ours['details'] ?? method);
    return !('code' in ours);
  }

  #count(what: string, calls = 1): false {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
    this.calls += calls;
    return false;
  }

  async keepAlive(ID: etcd.Int64): Promise<void> {
    const [ours, real] = await Promise.all(
      [this.#ours, this.#real].map(async (client) => {
        const stream = client.stream('LeaseKeepAlive');
        stream.send({ ID });
        return comparable({}, await stream.next().finally(stream.cancel));
      }),
    );
    expect(ours).toEqual(real);
    this.#count('LeaseKeepAlive');
  }

  async #watch(): Promise<void> {
    const { draw } = this;
    const drawn = draw.is(0.3) ? 0 : draw.someRevision();
    await this.openWatch({
      key: draw.key(),
      range_end: draw.rangeEnd(),
      prev_kv: draw.is(0.5),
      watch_id: draw.pick([0, 7]),
      start_revision: drawn === this.#compacted && drawn > 0 ? drawn + 1 : drawn,
      filters: draw.pick([[], [], ['NOPUT'], ['NODELETE']] as const),
    });
  }

  async openWatch(request: Init<etcd.WatchCreateRequest>): Promise<void> {
    const streams = [this.#ours.stream('Watch'), this.#real.stream('Watch')];
    for (const stream of streams) stream.send({ create_request: request });
    const [ours, real] = await Promise.all(
      streams.map(async (stream) => comparable({}, await stream.next())),
    );

    expect({ request, response: ours }).toEqual({ request, response: real });
    this.#count('Watch');
    if (ours?.['canceled'] === true) {
      for (const stream of streams) stream.cancel();
    } else {
      this.#watches.push({
        request: { ...request, start_revision: request.start_revision || ours?.['revision'] + 1 },
        streams,
      });
    }
  }

  /** Gives each watch a last event, and compares all its events. */
  async endWatches(): Promise<void> {
    for (const { request, streams } of this.#watches.splice(0)) {
      while (this.draw.revision < Number(request.start_revision)) {
        await this.both('Put', { key: request.key });
      }
      await this.both('Put', { key: request.key });
      await this.both('DeleteRange', { key: request.key });
      const last = this.draw.revision - (request.filters?.includes('NODELETE') === true ? 1 : 0);
      const [ours, real] = await Promise.all(
        streams.map((stream) => eventsUpTo(stream, last).finally(stream.cancel)),
      );
      expect({ request, events: ours }).toEqual({ request, events: real });
      this.counts['events'] = (this.counts['events'] ?? 0) + (ours?.length ?? 0);
    }
  }
}

async function eventsUpTo(
  stream: EtcdStream<'Watch'>,
  revision: number,
): Promise<readonly object[]> {
  const events: etcd.Event[] = [];
  while ((events.at(-1)?.kv?.mod_revision ?? 0) < revision) {
    const { canceled, compact_revision, watch_id, events: more } = await stream.next();
    if (canceled) return [{ compact_revision, watch_id }];
    events.push(...more);
  }
  return events;
}
