import type { NotificationChannel } from '../../../protocol/connection/rpc/rpc-handler.ts';
import type { KeyRights } from '../../../protocol/keys/key-rights.ts';
import type { NodeEvent } from '../../../protocol/status/status.ts';

/** Returns a channel for a node's events that leaves out the locks which a token may not read. */
export function limitEvents(channel: NotificationChannel, rights: KeyRights): NotificationChannel {
  const hideLocks = (event: NodeEvent): NodeEvent =>
    event.topic === 'lease'
      ? { ...event, locks: event.locks.filter((name) => rights.allowsKey('read', `${name}/`)) }
      : event;

  return {
    get bufferedBytes(): number {
      return channel.bufferedBytes;
    },
    notify: (method, event) => channel.notify(method, hideLocks(event as NodeEvent)),
    whenClosed: (run) => channel.whenClosed(run),
    terminate: () => channel.terminate(),
  };
}
