/** Runs a scenario on real processes in real time. Conditions are polled until they are met. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '../../base/brand.ts';
import { realClock } from '../../base/clock.ts';
import { RpcError } from '../../base/errors.ts';
import type { Call } from '../../client/call.ts';
import { createNodeDialer, dialNode } from '../../client/connection/dial.ts';
import type { ClusterDriver, ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { callOnce } from '../../drivers/native/call-once.ts';
import { REAL_DIAL_HOST } from '../../protocol/connection/connect.ts';
import { type FrameListener, tapFrames } from '../../store/net/frame-tap.ts';
import type { ScenarioEnvironment } from './environment.ts';

const POLL_MS = 20;
const REFRESH_MS = 400;

export interface LiveEnvironmentOptions {
  readonly driver: ClusterDriver;
  readonly token: string;
  readonly signal: AbortSignal;
  readonly close: () => Promise<void>;
}

export class LiveEnvironment implements ScenarioEnvironment {
  readonly driver: ClusterDriver;
  readonly #options: LiveEnvironmentOptions;
  #lookedAt = 0;

  constructor(options: LiveEnvironmentOptions) {
    this.driver = { ...options.driver, status: () => this.#currentStatus() };
    this.#options = options;
  }

  at(node: NodeId, onFrame?: FrameListener): Call {
    const dial = onFrame ? createNodeDialer(tapFrames(REAL_DIAL_HOST, onFrame)) : dialNode;
    return async (method, params, options) => {
      const url = this.driver.status().nodes.find(({ id }) => id === node)?.url;
      if (url === undefined) {
        throw new RpcError('NO_QUORUM', { detail: `There is no node ${node}.` });
      }
      return callOnce(dial, realClock, { url, token: this.#options.token })(
        method,
        params,
        options,
      );
    };
  }

  wall(): number {
    return Date.now();
  }

  run<T>(work: Promise<T>): Promise<T> {
    return work;
  }

  async pass(ms: number): Promise<void> {
    await this.#sleep(ms);
  }

  async until(condition: () => Promise<boolean>, timeoutMs: number): Promise<boolean> {
    const end = performance.now() + timeoutMs;
    for (;;) {
      await this.poll();
      if (await condition()) return true;
      if (performance.now() >= end) return false;
      await this.#sleep(POLL_MS);
    }
  }

  async poll(): Promise<void> {
    const since = performance.now();
    await this.#options.driver.refresh(REFRESH_MS);
    this.#lookedAt = since;
  }

  close(): Promise<void> {
    return this.#options.close();
  }

  async #sleep(ms: number): Promise<void> {
    await sleep(ms, undefined, { signal: this.#options.signal });
  }

  /**
   * A node's status from before the last poll counts as missing: the node may have restarted since.
   */
  #currentStatus(): ClusterStatus {
    const cluster = this.#options.driver.status();
    const nodes = cluster.nodes.map((node) => {
      const isOld = node.state === 'up' && (node.seenAt ?? 0) < this.#lookedAt;
      return isOld ? { ...node, status: null } : node;
    });
    const leads = ({ state, status }: ObservedNode): boolean =>
      state === 'up' && status?.role === 'leader';
    const newest = Math.max(...nodes.filter(leads).map(({ status }) => status?.term ?? 0));
    const leader = nodes.find((node) => leads(node) && node.status?.term === newest)?.id ?? null;
    return { ...cluster, nodes, leader };
  }
}
