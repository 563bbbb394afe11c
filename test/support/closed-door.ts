import { type AddressInfo, createServer } from 'node:net';

/**
 * An address at which no node is found: a server of the test's own that closes every connection.
 */
export async function closedDoor(): Promise<{ readonly url: string; close(): Promise<void> }> {
  const server = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return {
    url: `ws://127.0.0.1:${port}/`,
    close: () => new Promise((resolve) => server.close(() => resolve())),
  };
}
