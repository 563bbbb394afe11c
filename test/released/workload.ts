/**
 * Writes every kind of command and comparison that a stored format has. Each leaves a trace in the
 * keys, so a program that skips or misreads one ends with another store.
 */
import assert from 'node:assert/strict';
import { LIMITS } from '../../src/base/limits.ts';
import type { Exchange, Wire } from './wire.ts';

const DAY_MS = 86_400_000;
const RESULTS = ['equal', 'not-equal', 'greater', 'less'];
const ETCD_SORT_TARGETS = ['KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE'];

export interface Target {
  readonly wire: Wire;
  readonly format: number;
  /** HOST:PORT of etcd's API, from format 3 on. */
  readonly etcdAddress: string;
}

interface Stored {
  readonly version: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly lease: number;
}

export class Workload {
  /** The writes of the session. It acknowledges none, so the store keeps all their replies. */
  readonly writes: Exchange[] = [];
  compactedBelow = 0;
  readonly #target: Target;
  readonly #earlier: Workload | undefined;
  readonly #prefix: string;
  #session = 0;

  constructor(target: Target, prefix: string, earlier?: Workload) {
    this.#target = target;
    this.#earlier = earlier;
    this.#prefix = prefix;
  }

  /** `alias` is the id of a lease of etcd's API. */
  async run(alias: number): Promise<void> {
    const { format, wire } = this.#target;
    this.#session = (await wire.call<{ session: number }>('session.open')).session;

    if (format >= 6) await this.#deleteManyKeys();
    await this.#writePlainly();
    if (format >= 2) await this.#writeTransactions();
    if (format >= 3) await this.#writeThroughEtcd(alias);
    if (format >= 5) await this.#writeBatch();
    if (format >= 6) await this.#write('kv.put', { key: `${this.#prefix}\udcff`, value: 'bytes' });
    if (format >= 7) await this.#writeInBulk();
    if (format >= 7) await this.#writeExpiringKeys();
  }

  #numbered(params: object, offset = 0): object {
    const sequence = this.writes.length + 1 + offset;
    return { ...params, session: this.#session, sequence, acknowledged: 0 };
  }

  async #write<Result extends object>(method: string, own: object): Promise<Result> {
    const params = this.#numbered(own);
    const result = await this.#target.wire.call<Result>(method, params);
    this.writes.push({ method, params, result });
    return result;
  }

  async #writePlainly(): Promise<void> {
    const key = `${this.#prefix}plain`;
    await this.#write('kv.cas', { key, expect: null, value: 'new' });
    await this.#write('kv.cas', { key, expect: 'other', value: 'never' });
    await this.#write('kv.cas', { key, expect: 'new', value: 'ä 漢 😀' });

    await this.#write('kv.put', { key: `${key}/deleted`, value: 'gone' });
    await this.#write('kv.delete', { key: `${key}/deleted` });
    await this.#target.wire.call('kv.put', { key: `${key}/without a session`, value: '' });
  }

  async #writeTransactions(): Promise<void> {
    const prefix = this.#prefix;
    const grant = async (ttlMs: number): Promise<number> =>
      (await this.#write<{ lease: number }>('lease.grant', { ttlMs })).lease;

    const revoked = await grant(DAY_MS);
    await this.#write('kv.put', { key: `${prefix}revoked`, value: 'gone', lease: revoked });
    const { revision } = await this.#write<{ revision: number }>('lease.revoke', {
      lease: revoked,
    });

    // A second workload compacts just one more revision, so the history of the first one stays.
    this.compactedBelow = this.#earlier === undefined ? revision : this.#earlier.compactedBelow + 1;
    await this.#write('kv.compact', { revision: this.compactedBelow });

    const key = `${prefix}leased`;
    const lease = await grant(DAY_MS / 2);
    for (const value of ['a', 'b', 'm']) await this.#write('kv.put', { key, value, lease });
    await this.#compareInEachWay(key);

    for (const name of ['a', 'b', 'c']) {
      await this.#write('kv.put', { key: `${prefix}range/${name}`, base64: '/wA=' });
    }
    await this.#write('kv.txn', {
      compare: [{ key: `${prefix}range/a`, target: 'value', base64: '/wA=' }],
      success: [
        { type: 'range', prefix: `${prefix}range/`, limit: 2, reverse: true },
        { type: 'range', start: `${prefix}range/b`, end: `${prefix}range/z`, keysOnly: true },
        { type: 'range', start: `${prefix}range/b`, countOnly: true },
        { type: 'delete', start: `${prefix}range/b`, end: `${prefix}range/z` },
      ],
    });
  }

  /** With operands below, at and above the stored one, no two comparisons have the same results. */
  async #compareInEachWay(key: string): Promise<void> {
    const { kv } = await this.#target.wire.call<{ kv: Stored }>('kv.get', { key });
    const operands = [-1, 0, 1].flatMap((step) => [
      { target: 'value', value: ['l', 'm', 'n'][step + 1] },
      { target: 'version', operand: kv.version + step },
      { target: 'create-revision', operand: kv.createRevision + step },
      { target: 'mod-revision', operand: kv.modRevision + step },
      { target: 'lease', operand: kv.lease + step },
    ]);

    for (const operand of operands) {
      for (const result of RESULTS) {
        const trace = `${this.#prefix}compared/${Object.values(operand).join(' ')} ${result}`;
        await this.#write('kv.txn', {
          compare: [{ key, result, ...operand }],
          success: [{ type: 'put', key: trace, value: 'yes' }],
          failure: [{ type: 'put', key: trace, value: 'no' }],
        });
      }
    }
  }

  async #callEtcd(path: string, request: object): Promise<void> {
    const url = `http://${this.#target.etcdAddress}/v3/${path}`;
    const response = await fetch(url, { method: 'POST', body: JSON.stringify(request) });
    assert(response.ok, await response.text());
  }

  async #writeThroughEtcd(alias: number): Promise<void> {
    const keyOf = (name: string): string => btoa(`${this.#prefix}etcd/${name}`);
    const put = (name: string): object => ({
      request_put: { key: keyOf(name), value: btoa(name) },
    });
    const key = keyOf('leased');
    const all = { key: keyOf(''), range_end: keyOf('~') };

    await this.#callEtcd('lease/grant', { ID: alias, TTL: DAY_MS / 1_000 });
    await this.#callEtcd('kv/put', { key, value: btoa('first'), lease: alias });
    await this.#callEtcd('kv/put', { key, value: btoa('second'), ignore_lease: true });
    await this.#callEtcd('kv/put', { key, lease: alias, ignore_value: true });

    const sorted = ETCD_SORT_TARGETS.map((sort_target) => ({
      request_range: { ...all, sort_target, sort_order: 'DESCEND', min_mod_revision: 1 },
    }));
    await this.#callEtcd('kv/txn', {
      compare: [
        { key, target: 'LEASE', result: 'EQUAL', lease: alias },
        { ...all, target: 'VERSION', result: 'GREATER', version: 0 },
      ],
      success: [...sorted, { request_txn: { success: [put('nested')] } }],
      failure: [put('never')],
    });
  }

  async #writeBatch(): Promise<void> {
    const key = `${this.#prefix}batch`;
    const writes = [
      { method: 'kv.put', params: { key, value: 'gone' } },
      { method: 'kv.delete', params: { key } },
      { method: 'kv.put', params: { key, base64: '/wA=' } },
    ].map(({ method, params }, at) => ({ method, params: this.#numbered(params, at) }));

    const { responses } = await this.#target.wire.call<{ responses: { result?: object }[] }>(
      'kv.batch',
      { writes },
    );
    for (const [at, write] of writes.entries()) {
      const result = responses[at]?.result;
      assert(result !== undefined, JSON.stringify(responses[at]));
      this.writes.push({ ...write, result });
    }
  }

  async #writeInBulk(): Promise<void> {
    const keys = ['a', 'b', 'a'].map((name) => `${this.#prefix}bulk/${name}`);
    const values = ['first', { base64: '/wA=' }, '漢'];
    const { lease } = await this.#write<{ lease: number }>('lease.grant', { ttlMs: DAY_MS });
    await this.#write('kv.putAll', { keys, values, perRevision: 2, lease });
    await this.#write('kv.putAll', { keys, values, ttlsMs: [null, DAY_MS, null] });
  }

  async #writeExpiringKeys(): Promise<void> {
    const key = `${this.#prefix}expiring`;
    await this.#write('kv.put', { key: `${key}/put`, value: 'stays', ttlMs: DAY_MS });
    await this.#write('kv.cas', { key: `${key}/cas`, expect: null, value: 'stays', ttlMs: DAY_MS });

    await this.#write('kv.put', { key, value: 'gone', ttlMs: LIMITS.minLeaseTtlMs });
    let isThere = true;
    while (isThere) {
      isThere = (await this.#target.wire.call<{ kv: unknown }>('kv.get', { key })).kv !== null;
    }
  }

  /** Only a delete beyond the limit of a revision gets the command for any number of keys. */
  async #deleteManyKeys(): Promise<void> {
    const { changesPerRevision, transactionOperations } = LIMITS;
    for (let from = 0; from <= changesPerRevision; from += transactionOperations) {
      const success = Array.from({ length: transactionOperations }, (_, at) => ({
        type: 'put',
        key: `#${from + at}`,
        value: '',
      }));
      await this.#target.wire.call('kv.txn', { success });
    }

    await this.#callEtcd('kv/deleterange', { key: btoa('#'), range_end: btoa('$') });
  }
}
