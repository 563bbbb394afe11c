import type { NotificationChannel } from '../../../protocol/connection/rpc/rpc-handler.ts';
import type { NodeEventTopic } from '../../../protocol/status/status.ts';
import type { NodeKvService } from './service.ts';

/** Above this many unsent bytes a subscriber misses events. Their numbers show the gap. */
const LAGGING_BYTES = 1_048_576;

export class Subscriptions {
  readonly #service: Pick<NodeKvService, 'subscribe'>;
  readonly #cancels = new Map<NotificationChannel, () => void>();

  constructor(service: Pick<NodeKvService, 'subscribe'>) {
    this.#service = service;
  }

  replace(connection: NotificationChannel, topics: readonly NodeEventTopic[]): void {
    const known = this.#cancels.get(connection);
    known?.();
    this.#cancels.delete(connection);
    if (topics.length > 0) {
      const cancel = this.#service.subscribe(topics, (event) => {
        if (connection.bufferedBytes <= LAGGING_BYTES) connection.notify('node.event', event);
      });
      this.#cancels.set(connection, cancel);
    }
    if (known === undefined) connection.whenClosed(() => this.#end(connection));
  }

  #end(connection: NotificationChannel): void {
    this.#cancels.get(connection)?.();
    this.#cancels.delete(connection);
  }
}
