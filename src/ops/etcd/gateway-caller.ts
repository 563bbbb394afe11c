/** Sends requests to any member of an etcd cluster, and tries the next member as long as no write can be applied twice. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import { classifyEtcdFailure } from './gateway-errors.ts';
import type { EtcdTransport } from './http-transport.ts';
import type { EtcdMember } from './members.ts';
import { type EtcdReply, type EtcdReplyName, parseEtcdReply } from './replies.ts';

export interface EtcdGatewayCall<Name extends EtcdReplyName> {
  readonly path: string;
  readonly body: object;
  readonly reply: Name;
  /** True if the etcd call writes. It is then repeated only if the member cannot have received it, or has refused it. */
  readonly changes: boolean;
  /** The only etcd member that may be called. Default: any member. */
  readonly node?: NodeId | undefined;
  readonly deadlineMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export const DEFAULT_ETCD_CALL_DEADLINE_MS = 5_000;
const RETRY_DELAY_MS = 100;
/** Milliseconds after a response during which an etcd member counts as healthy, so that no probe is needed before a write. */
const TRUSTED_MS = 3_000;
/** Timeout in milliseconds for the probe that an etcd member must answer before a write is sent to it. */
const PROBE_MS = 500;
/** Minimum timeout in milliseconds of an attempt to call an etcd member, if there are other members to try. */
const MIN_ATTEMPT_MS = 400;

export class EtcdGatewayCaller {
  readonly transport: EtcdTransport;
  #members: readonly EtcdMember[];
  #preferred: string | null = null;
  /** When each etcd URL last responded (`#answeredAt`) and last failed (`#failedAt`), in monotonic milliseconds. */
  readonly #answeredAt = new Map<string, number>();
  readonly #failedAt = new Map<string, number>();

  constructor(transport: EtcdTransport, members: readonly EtcdMember[]) {
    this.transport = transport;
    this.#members = members;
  }

  get members(): readonly EtcdMember[] {
    return this.#members;
  }

  replaceMembers(members: readonly EtcdMember[]): void {
    this.#members = members;
  }

  noteAnswer(url: string): void {
    this.#answeredAt.set(url, performance.now());
    this.#failedAt.delete(url);
  }

  noteFailure(url: string): void {
    this.#failedAt.set(url, performance.now());
    this.#answeredAt.delete(url);
    if (this.#preferred === url) this.#preferred = null;
  }

  /**
   * Returns the etcd members to try for a call, in order: first the one that answered last, at the end those that failed most
   * recently. Learners are left out, since they answer no linearizable call.
   */
  candidates(node?: NodeId): readonly EtcdMember[] {
    if (node !== undefined) return this.#members.filter(({ id, url }) => id === node && url !== '');
    const rank = ({ url }: EtcdMember): number => (url === this.#preferred ? -1 : (this.#failedAt.get(url) ?? 0));
    return this.#members
      .filter(({ isLearner, url }) => url !== '' && !isLearner)
      .toSorted((one, other) => rank(one) - rank(other));
  }

  /**
   * Calls an etcd member, or several in turn, and returns the reply. Throws an RpcError that tells whether the outcome is known.
   */
  async call<Name extends EtcdReplyName>(call: EtcdGatewayCall<Name>): Promise<EtcdReply<Name>> {
    const giveUpAt = performance.now() + (call.deadlineMs ?? DEFAULT_ETCD_CALL_DEADLINE_MS);
    let last = new RpcError('NO_QUORUM', { detail: 'no member of this cluster has an address that can be used from here' });
    for (;;) {
      const candidates = this.candidates(call.node);
      if (candidates.length === 0) throw last;
      for (const [place, { url }] of candidates.entries()) {
        const leftMs = giveUpAt - performance.now();
        if (leftMs <= 0) throw last;
        // While there are other etcd members to try, an attempt may use only half of the remaining time, but at least 400 ms.
        const share = place === candidates.length - 1 ? leftMs : Math.max(MIN_ATTEMPT_MS, leftMs / 2);
        const failure = await this.#attempt(url, call, Math.min(leftMs, share));
        if ('reply' in failure) return failure.reply;
        last = failure.error;
        if (!failure.mayRetry || call.signal?.aborted === true) throw last;
      }
      if (giveUpAt - performance.now() <= RETRY_DELAY_MS) throw last;
      await sleep(RETRY_DELAY_MS);
    }
  }

  async #attempt<Name extends EtcdReplyName>(
    url: string,
    { body, changes, path, reply, signal }: EtcdGatewayCall<Name>,
    timeoutMs: number,
  ): Promise<{ readonly reply: EtcdReply<Name> } | { readonly error: RpcError; readonly mayRetry: boolean }> {
    try {
      if (changes) await this.#probe(url, signal);
      const answer = parseEtcdReply(reply, await this.transport.call(url, path, body, { timeoutMs, signal }));
      this.noteAnswer(url);
      this.#preferred = url;
      return { reply: answer };
    } catch (error) {
      const failure = classifyEtcdFailure(error, changes);
      if (failure.mayRetry || failure.error.outcome === 'unknown') this.noteFailure(url);
      return failure;
    }
  }

  /**
   * Checks that an etcd member responds before a write is sent to it. A paused process still accepts connections, and a write
   * sent to it would have an unknown outcome.
   */
  async #probe(url: string, signal: AbortSignal | undefined): Promise<void> {
    if (performance.now() - (this.#answeredAt.get(url) ?? Number.NEGATIVE_INFINITY) < TRUSTED_MS) return;
    await this.transport.read(url, '/version', { timeoutMs: PROBE_MS, signal });
  }
}
