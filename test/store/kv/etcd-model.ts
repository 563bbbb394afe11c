/**
 * What etcd's rules make of commands: plain maps, one for each revision. Written apart from the
 * state machine, and slow.
 */
import { asRevision } from '../../../src/base/brand.ts';
import { textToBytes } from '../../../src/base/byte-text.ts';
import type { KeyValue, RangeQuery, RangeResult } from '../../../src/protocol/keys/key-value.ts';
import type {
  KvCommand,
  KvCommandReply,
  TransactionKeyComparison,
  TransactionOperation,
  TransactionOperationResult,
} from '../../../src/store/kv/commands.ts';
import { byBytes } from './text-arbitraries.ts';

type State = ReadonlyMap<string, KeyValue>;

export class EtcdModel {
  /** The state at each revision from 0 on. */
  readonly states: State[] = [new Map()];
  readonly leases = new Map<number, number>();
  compactedBelow = 0;

  get revision(): number {
    return this.states.length - 1;
  }

  get now(): State {
    return this.states[this.revision] ?? new Map();
  }

  /** Sessions are not in this model. */
  apply(index: number, command: KvCommand): KvCommandReply {
    const { now } = this;
    const revision = () => asRevision(this.revision);
    const refused = (
      reason: Extract<KvCommandReply, { type: 'refused' }>['reason'],
    ): KvCommandReply => {
      return { type: 'refused', reason, revision: revision() };
    };

    switch (command.type) {
      case 'etcd-transaction':
      case 'expire':
      case 'put-all':
      case 'raise-level':
        throw new Error('the model of the simulator has these');
      case 'open-session':
        return { type: 'session', session: index };
      case 'put':
        this.#commit([{ type: 'put', key: command.key, value: command.value, lease: null }]);
        return { type: 'put', revision: revision() };
      case 'delete':
        this.#commit([{ type: 'delete', start: command.key, end: `${command.key}\0` }]);
        return { type: 'delete', deleted: now.has(command.key), revision: revision() };
      case 'cas': {
        const current = now.get(command.key)?.value ?? null;
        const swapped = current === command.expect;
        if (swapped) {
          this.#commit([{ type: 'put', key: command.key, value: command.value, lease: null }]);
        }
        return {
          type: 'cas',
          swapped,
          current: swapped ? command.value : current,
          revision: revision(),
        };
      }
      case 'transaction': {
        const succeeded = command.compares.every((comparison) => this.#holds(comparison));
        const operations = succeeded ? command.success : command.failure;
        if (isTwice(command.success) || isTwice(command.failure)) return refused('duplicate-key');
        const hasLease = ({ lease }: { lease: number | null }): boolean =>
          lease === null || this.leases.has(lease);
        if (!operations.every((each) => each.type !== 'put' || hasLease(each))) {
          return refused('lease-not-found');
        }
        const results = this.#commit(operations);
        return { type: 'transaction', succeeded, revision: revision(), results };
      }
      case 'grant-lease':
        this.leases.set(index, command.ttlMs);
        return { type: 'lease', lease: index, ttlMs: command.ttlMs };
      case 'revoke-lease': {
        const keys = [...now.values()]
          .filter(({ lease }) => lease === command.lease)
          .map(({ key }) => key);
        this.#commit(keys.map((key) => ({ type: 'delete', start: key, end: `${key}\0` })));
        return {
          type: 'revoked',
          revoked: this.leases.delete(command.lease),
          deleted: keys.length,
          revision: revision(),
        };
      }
      case 'compact':
        if (command.revision > this.revision) return refused('future-revision');
        if (command.revision <= this.compactedBelow) return refused('compacted');
        this.compactedBelow = command.revision;
        return { type: 'compacted', compactedBelow: command.revision, revision: revision() };
    }
  }

  range(query: RangeQuery, at: number): RangeResult {
    return rangeOf(this.states[at] ?? new Map(), query, at);
  }

  #commit(operations: readonly TransactionOperation[]): readonly TransactionOperationResult[] {
    const next = new Map(this.now);
    const at = asRevision(this.revision + 1);
    let isChanged = false;
    const results = operations.map((operation): TransactionOperationResult => {
      if (operation.type === 'range') {
        const { kvs, count, more } = rangeOf(next, operation.query, at);
        return { type: 'range', kvs, count, more };
      }
      if (operation.type === 'put') {
        const { key, value, lease } = operation;
        const old = next.get(key);
        const revisions = {
          createRevision: old?.createRevision ?? at,
          modRevision: at,
          version: (old?.version ?? 0) + 1,
        };
        next.set(key, {
          key,
          value: String(value),
          ...revisions,
          ...(lease === null ? {} : { lease }),
        });
        isChanged = true;
        return { type: 'put' };
      }

      const deleted = [...next.keys()].filter((key) => isInside(key, operation));
      for (const key of deleted) next.delete(key);
      isChanged ||= deleted.length > 0;
      return { type: 'delete', deleted: deleted.length };
    });

    if (isChanged) this.states.push(next);
    return results;
  }

  #holds({ key, target, result, operand }: TransactionKeyComparison): boolean {
    const kv = this.now.get(key);
    if (target === 'value' && kv === undefined) return false;

    const numbers = {
      version: kv?.version ?? 0,
      'create-revision': kv?.createRevision ?? 0,
      'mod-revision': kv?.modRevision ?? 0,
      lease: kv?.lease ?? 0,
    };

    const order =
      target === 'value'
        ? Buffer.compare(textToBytes(kv?.value ?? ''), textToBytes(String(operand)))
        : numbers[target] - operand;

    return { equal: order === 0, 'not-equal': order !== 0, greater: order > 0, less: order < 0 }[
      result
    ];
  }
}

function isInside(
  key: string,
  { start, end }: { readonly start: string; readonly end: string | null },
): boolean {
  return byBytes(key, start) >= 0 && (end === null || byBytes(key, end) < 0);
}

function isTwice(operations: readonly TransactionOperation[]): boolean {
  return operations.some(
    (one, i) =>
      one.type === 'put' &&
      operations.some(
        (other, j) =>
          i !== j &&
          ((other.type === 'put' && other.key === one.key) ||
            (other.type === 'delete' && isInside(one.key, other))),
      ),
  );
}

function rangeOf(state: State, query: RangeQuery, at: number): RangeResult {
  const { prefix, reverse, keysOnly, countOnly, limit } = query;
  const found = [...state.values()]
    .filter(({ key }) => isInside(key, query) && key.startsWith(prefix ?? ''))
    .toSorted((a, b) => (reverse ? byBytes(b.key, a.key) : byBytes(a.key, b.key)))
    .map((kv) => (keysOnly ? { ...kv, value: '' } : kv));

  const kvs = countOnly ? [] : found.slice(0, limit === 0 ? found.length : limit);
  return {
    kvs,
    count: found.length,
    more: !countOnly && kvs.length < found.length,
    revision: asRevision(at),
  };
}
