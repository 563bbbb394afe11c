import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';

/** Opens a port in front of `endpoint` that adds `roundTripMs`, until the test ends. Both are written as `host:port`. */
export async function openSlowRelay(endpoint: string, roundTripMs: number): Promise<string> {
  const { hostname, port } = new URL(`tcp://${endpoint}`);
  const sockets = new Set<Socket>();
  const later = (run: () => void) => setTimeout(run, roundTripMs / 2);
  const pass = (from: Socket, to: Socket): void => {
    sockets.add(from);
    from.on('error', () => {});
    from.on('data', (data) => later(() => to.write(data)));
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
  onTestFinished(() => {
    relay.close();
    for (const socket of sockets) socket.destroy();
  });
  return `127.0.0.1:${(relay.address() as AddressInfo).port}`;
}
