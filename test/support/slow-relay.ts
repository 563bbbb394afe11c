import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { onTestFinished } from 'vitest';

export interface Relay {
  readonly endpoint: string;
  close(): void;
}

/**
 * Opens a port in front of `endpoint` that adds `roundTripMs`, until the test ends. Both are
 * written as `host:port`.
 */
export async function openSlowRelay(endpoint: string, roundTripMs: number): Promise<string> {
  const relay = await startSlowRelay(endpoint, { roundTripMs });
  onTestFinished(relay.close);
  return relay.endpoint;
}

/** `bytesPerMs` limits each direction of each connection. */
export async function startSlowRelay(
  endpoint: string,
  { roundTripMs = 0, bytesPerMs = 0 },
): Promise<Relay> {
  const { hostname, port } = new URL(`tcp://${endpoint}`);
  const sockets = new Set<Socket>();
  const pass = (from: Socket, to: Socket): void => {
    let sent = Promise.resolve();
    const later = (run: () => void, bytes = 0) => {
      if (bytesPerMs > 0) sent = sent.then(() => sleep(bytes / bytesPerMs));
      void sent.then(() => setTimeout(run, roundTripMs / 2));
    };
    sockets.add(from);
    from.on('error', () => {});
    from.on('data', (data) => later(() => to.write(data), data.length));
    from.on('end', () => later(() => to.end()));
    from.on('close', () => later(() => to.destroySoon()));
  };

  const options = { noDelay: true, allowHalfOpen: true };
  const relay = createServer(options, (near) => {
    const far = connect({ ...options, host: hostname, port: Number(port) });
    pass(near, far);
    pass(far, near);
  });

  await once(relay.listen(0, '127.0.0.1'), 'listening');
  const close = () => {
    relay.close();
    for (const socket of sockets) socket.destroy();
  };

  return { endpoint: `127.0.0.1:${(relay.address() as AddressInfo).port}`, close };
}
