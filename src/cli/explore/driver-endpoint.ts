/**
 * An address of the cluster for `--driver`. It only forwards bytes, so that the driver's
 * connections are known and get no faults.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export interface DriverEndpoint extends Disposable {
  readonly address: string;
  /** The ports from which the node sees the driver's connections. */
  readonly clientPorts: ReadonlySet<number>;
}

/** `target` is a node's `host:port` on loopback. */
export async function openDriverEndpoint(target: string): Promise<DriverEndpoint> {
  const { hostname: host, port } = new URL(`http://${target}`);
  const clientPorts = new Set<number>();
  const sockets = new Set<Socket>();
  const forward = (from: Socket, to: Socket): void => {
    sockets.add(from);
    from.on('error', () => to.destroy()).on('close', () => sockets.delete(from));
    from.pipe(to);
  };

  const server = createServer({ noDelay: true }, (driver) => {
    const node = connect({ host, port: Number(port), noDelay: true }, () => {
      const { localPort = 0 } = node;
      clientPorts.add(localPort);
      node.once('close', () => clientPorts.delete(localPort));
    });
    forward(driver, node);
    forward(node, driver);
  });

  await once(server.listen(0, host), 'listening');
  return {
    address: `${host}:${(server.address() as AddressInfo).port}`,
    clientPorts,
    [Symbol.dispose]: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
