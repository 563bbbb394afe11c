/** Reports the text of the frames that a program exchanges with nodes, so that it can be shown. */

import type { DialHost } from '../../protocol/connection/connect.ts';
import type { FrameSocket } from '../../protocol/connection/socket.ts';

export interface TappedFrame {
  readonly direction: 'sent' | 'received';
  readonly text: string;
}

export type FrameListener = (frame: TappedFrame) => void;

/** Returns a host whose connections also pass each frame to `onFrame`. */
export function tapFrames({ clock, dial }: DialHost, onFrame: FrameListener): DialHost {
  return { clock, dial: (options, take) => dial(options, (socket) => take(tap(socket, onFrame))) };
}

/** The socket is not wrapped, because the features of its handshake are stored under its identity. */
function tap(socket: FrameSocket, onFrame: FrameListener): FrameSocket {
  const send = socket.send.bind(socket);
  socket.send = (data) => {
    onFrame({ direction: 'sent', text: data.toString() });
    send(data);
  };
  socket.on('message', (data) => onFrame({ direction: 'received', text: data.toString() }));
  return socket;
}
