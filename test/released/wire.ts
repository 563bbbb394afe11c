/** Plain JSON-RPC calls, which every release understands and no code of ours interprets. */
import { once } from 'node:events';
import { JSONRPCClient } from 'json-rpc-2.0';
import { WebSocket } from 'ws';

/** A call and its result. */
export interface Exchange {
  readonly method: string;
  readonly params: object;
  readonly result: object;
}

export interface Wire extends Disposable {
  call<Result = object>(method: string, params?: object): Promise<Result>;
}

export async function openWire(url: string, token: string): Promise<Wire> {
  const socket = new WebSocket(url, { headers: { authorization: `Bearer ${token}` } });
  const rpc = new JSONRPCClient((request) => socket.send(JSON.stringify(request)));
  socket.on('message', (data) => rpc.receive(JSON.parse(String(data))));
  socket.on('close', () => rpc.rejectAllPendingRequests('The node has closed the connection.'));
  await once(socket, 'open');

  return {
    call: async (method, params = {}) => await rpc.request(method, params),
    [Symbol.dispose]: () => socket.terminate(),
  };
}
