/**
 * A key-value client for scenarios. Each write gets its session sequence number before it is sent, so that a scenario
 * can send it again.
 */
import type { NodeId } from '../../base/brand.ts';
import { asLogIndex, asTerm } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import type { CallOptions, KvClient, ReadOptions, Written } from '../../client/kv-client.ts';
import type { KeyValue, KvCommand, KvCommandReply, RangeQuery, RangeResult, SessionRequestId } from '../../store/kv/commands.ts';
import type { ScenarioNodeRequest, ScenarioNodeResponse } from './world.ts';

export type ScenarioRequestSender = (
  request: ScenarioNodeRequest,
  deadlineMs: number,
  node: NodeId | null,
) => Promise<ScenarioNodeResponse>;

const DEADLINE_MS = 5_000;
const WHOLE: RangeQuery = { start: '', end: null, prefix: null, limit: 0, reverse: false, keysOnly: false, countOnly: false };

export class ScenarioNodeKvClient implements KvClient {
  readonly #send: ScenarioRequestSender;
  readonly #request: () => SessionRequestId;

  /**
   * `request` returns the client's session id and a new sequence number for each write, so that the scenario can send it again.
   */
  constructor(send: ScenarioRequestSender, request: () => SessionRequestId) {
    this.#send = send;
    this.#request = request;
  }

  /** Writes a key. The result's log index and term are 0, since the scenario's client does not know them. */
  async put(key: string, value: string, options: CallOptions = {}): Promise<Written> {
    const { revision } = await this.#write('put', { type: 'put', key, value, request: this.#request() }, options);
    return { revision, index: asLogIndex(0), term: asTerm(0) };
  }

  async delete(key: string, options: CallOptions = {}): Promise<{ readonly deleted: boolean; readonly revision: number }> {
    return this.#write('delete', { type: 'delete', key, request: this.#request() }, options);
  }

  async cas(
    key: string,
    expect: string | null,
    value: string,
    options: CallOptions = {},
  ): Promise<{ readonly swapped: boolean; readonly current: string | null; readonly revision: number }> {
    return this.#write('cas', { type: 'cas', key, expect, value, request: this.#request() }, options);
  }

  async get(key: string, options: ReadOptions = {}): Promise<{ readonly kv: KeyValue | null; readonly revision: number }> {
    const answer = await this.#read({ type: 'get', key, stale: options.consistency === 'stale' }, options);
    if (answer.type !== 'get') throw new Error(`a node answered ${answer.type} to get`);
    return answer;
  }

  async range(query: Partial<RangeQuery>, options: ReadOptions = {}): Promise<RangeResult> {
    const stale = options.consistency === 'stale';
    const answer = await this.#read({ type: 'range', query: { ...WHOLE, ...query }, stale }, options);
    if (answer.type !== 'range') throw new Error(`a node answered ${answer.type} to range`);
    return answer.result;
  }

  /** Does nothing: a scenario repeats a write with its `retry` statement. */
  retryUnknown(): Promise<null> {
    return Promise.resolve(null);
  }

  history(): Promise<never> {
    return Promise.reject(new Error('stories read the present only'));
  }

  watch(): never {
    throw new Error('stories watch by reading again and again');
  }

  #read(request: ScenarioNodeRequest, { deadlineMs = DEADLINE_MS, node }: ReadOptions): Promise<ScenarioNodeResponse> {
    return this.#send(request, deadlineMs, node ?? null);
  }

  async #write<T extends KvCommandReply['type']>(
    type: T,
    command: KvCommand,
    { deadlineMs = DEADLINE_MS }: CallOptions,
  ): Promise<Extract<KvCommandReply, { readonly type: T }>> {
    const answer = await this.#send({ type: 'write', command }, deadlineMs, null);
    if (answer.type !== 'write') throw new Error(`a node answered ${answer.type} to ${type}`);
    if (answer.reply.type === 'session-expired') throw new RpcError('SESSION_EXPIRED');
    if (!isOf(answer.reply, type)) throw new Error(`a node answered ${answer.reply.type} to ${type}`);
    return answer.reply;
  }
}

function isOf<T extends KvCommandReply['type']>(
  reply: KvCommandReply,
  type: T,
): reply is Extract<KvCommandReply, { readonly type: T }> {
  return reply.type === type;
}
