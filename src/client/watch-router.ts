/** Passes the notifications that a client receives to the watch with their id. Ids are unique within a client. */
import type { RpcMethodParams } from '../store/wire/methods.ts';
import type { NodeEndpoint } from './connection-pool.ts';

export type WatchNotification = RpcMethodParams<'kv.event'>;

export interface WatchNotificationListener {
  readonly onNotice: (notice: WatchNotification) => void;
  /** Called when the connection to the watch's node has closed, so that the watch continues on another node. */
  readonly onClose: () => void;
}

export class WatchNotificationRouter {
  readonly #open = new Map<number, { readonly endpoint: NodeEndpoint; readonly listener: WatchNotificationListener }>();
  #lastId = 0;

  /**
   * Registers the listener of a watch and returns the watch's id. This happens before the watch is requested from the node, since
   * the first event may arrive with the response.
   */
  open(endpoint: NodeEndpoint, listener: WatchNotificationListener): number {
    this.#lastId += 1;
    this.#open.set(this.#lastId, { endpoint, listener });
    return this.#lastId;
  }

  close(id: number): void {
    this.#open.delete(id);
  }

  notice(endpoint: NodeEndpoint, notice: WatchNotification): void {
    const found = this.#open.get(notice.watch);
    if (found?.endpoint === endpoint) found.listener.onNotice(notice);
  }

  closed(endpoint: NodeEndpoint): void {
    for (const each of [...this.#open.values()]) if (each.endpoint === endpoint) each.listener.onClose();
  }
}
