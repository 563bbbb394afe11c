/**
 * Counts what clients hold on a node, such as connections, against a limit. Refusals go to the log
 * and to the status.
 */
import type { Clock } from '../../base/clock.ts';
import type { RpcError } from '../../base/errors.ts';
import { OverloadCounter } from '../../base/overload-counter.ts';
import type { NetworkLogger } from '../../protocol/connection/rpc/rpc-handler.ts';
import {
  describeLimit,
  type LimitName,
  type LimitSize,
} from '../../protocol/status/client-limits.ts';
import type { LimitUsage } from '../../protocol/status/status.ts';

export class ClientLimit {
  readonly #name: LimitName;
  readonly #size: LimitSize;
  readonly #log: NetworkLogger;
  readonly #node: string;
  readonly overloads: OverloadCounter;
  used = 0;

  constructor(
    name: LimitName,
    size: LimitSize,
    clock: Clock,
    log: NetworkLogger = () => {},
    node = 'the node',
    overloads = new OverloadCounter(clock),
  ) {
    this.overloads = overloads;
    this.#name = name;
    this.#size = size;
    this.#log = log;
    this.#node = node;
  }

  get limit(): number {
    return this.#size.limit;
  }

  get isReached(): boolean {
    return this.used >= this.#size.limit;
  }

  /** Records a refusal, and returns the error for the caller. */
  refuse(): RpcError {
    const detail = `${this.#node} has reached ${describeLimit(this.#name, this.#size)}`;
    this.#log('warn', `${detail}: new ${this.#name} are refused`);
    return this.overloads.error(this.#name, detail);
  }

  status(): LimitUsage {
    const { refused, refusedLately } = this.overloads.countsOf(this.#name);
    return { used: this.used, ...this.#size, refused, hasRefusedLately: refusedLately > 0 };
  }
}
