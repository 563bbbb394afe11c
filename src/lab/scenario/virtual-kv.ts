/** The client of a simulated cluster, with transactions and leases. */
import { asLogIndex, asRevision, asTerm } from '../../base/brand.ts';
import type { CallOptions, ReadOptions, Written } from '../../client/kv-client.ts';
import { AbstractTransactionalKvClient } from '../../client/transactional-calls.ts';
import type { PutOptions, TransactionalKvClient } from '../../client/transactional-client.ts';
import type { KvWriteMethod } from '../../client/unknown-write.ts';
import { convertKvValueToText, type KvValueInput } from '../../client/values.ts';
import type { KvCommand, RangeQuery, SessionRequestId } from '../../store/kv/commands.ts';
import { expectStoreReplyType } from '../../store/net/api/replicated-calls.ts';
import { createReplicatedTransactionCommand, encodeTransactionReply } from '../../store/net/api/transaction-api.ts';
import { RPC_METHODS } from '../../store/wire/methods.ts';
import { ScenarioNodeKvClient, type ScenarioRequestSender } from './node-kv.ts';

const DEADLINE_MS = 5_000;

export class ScenarioSimClusterKvClient extends AbstractTransactionalKvClient implements TransactionalKvClient {
  readonly #send: ScenarioRequestSender;
  readonly #request: () => SessionRequestId;
  /** Client of the simulated cluster for reads and for writes of a single key. */
  readonly #single: ScenarioNodeKvClient;

  /** `request` returns the client's session id and a new sequence number for each write to the simulated cluster. */
  constructor(send: ScenarioRequestSender, request: () => SessionRequestId) {
    super();
    this.#send = send;
    this.#request = request;
    this.#single = new ScenarioNodeKvClient(send, request);
  }

  async put(key: string, value: KvValueInput, { lease, ...options }: PutOptions = {}): Promise<Written> {
    if (lease === undefined) return this.#single.put(key, convertKvValueToText(value), options);
    const { revision } = await this.transaction({ success: [{ put: key, value, lease }] }, options);
    return { revision, index: asLogIndex(0), term: asTerm(0) };
  }

  delete(key: string, options: CallOptions = {}) {
    return this.#single.delete(key, options);
  }

  cas(key: string, expect: string | null, value: string, options: CallOptions = {}) {
    return this.#single.cas(key, expect, value, options);
  }

  get(key: string, options: ReadOptions = {}) {
    return this.#single.get(key, options);
  }

  range(query: Partial<RangeQuery>, options: ReadOptions = {}) {
    return this.#single.range(query, options);
  }

  retryUnknown(): Promise<null> {
    return this.#single.retryUnknown();
  }

  history(): Promise<never> {
    return this.#single.history();
  }

  watch(): never {
    return this.#single.watch();
  }

  protected async sendWrite(method: KvWriteMethod, params: object, { deadlineMs = DEADLINE_MS }: CallOptions): Promise<unknown> {
    const answer = await this.#send({ type: 'write', command: this.#commandOf(method, params) }, deadlineMs, null);
    if (answer.type !== 'write') throw new Error(`a node answered ${answer.type} to ${method}`);
    const { reply } = answer;
    switch (method) {
      case 'kv.txn':
        return encodeTransactionReply(reply);
      case 'lease.grant':
        return expectStoreReplyType(reply, 'lease');
      case 'lease.revoke':
        return expectStoreReplyType(reply, 'revoked');
      default:
        return expectStoreReplyType(reply, 'compacted');
    }
  }

  protected askLeader(): Promise<never> {
    return Promise.reject(new Error('the time of a simulated lease is not told'));
  }

  #commandOf(method: KvWriteMethod, params: object): KvCommand {
    const request = this.#request();
    switch (method) {
      case 'kv.txn':
        return { ...createReplicatedTransactionCommand(RPC_METHODS[method].params.parse(params)), request };
      case 'lease.grant':
        return { type: 'grant-lease', ttlMs: RPC_METHODS[method].params.parse(params).ttlMs, request };
      case 'lease.revoke':
        return { type: 'revoke-lease', lease: RPC_METHODS[method].params.parse(params).lease, request };
      case 'kv.compact':
        return { type: 'compact', revision: asRevision(RPC_METHODS[method].params.parse(params).revision), request };
      default:
        throw new Error(`${method} has a call of its own`);
    }
  }
}
