/**
 * The part of a WebSocket that the code above it uses. A socket of `ws` fits it, and so does one of
 * the simulator.
 */
import type { RaftMessage } from '../raft/messages.ts';

export interface FrameSocket {
  readonly readyState: number;
  readonly OPEN: number;
  readonly CLOSED: number;
  readonly bufferedAmount: number;
  readonly isPaused: boolean;
  /**
   * Present on a simulated socket, which carries Raft messages itself so that a debugger can hold
   * or drop each one.
   */
  readonly raft?: RaftMessagePort;
  /** Only the pieces of snapshots are sent as bytes. */
  send(data: string | Buffer): void;
  ping(text?: string): void;
  pause(): void;
  resume(): void;
  close(code?: number, reason?: string): void;
  terminate(): void;
  on(event: 'message', listener: (data: Buffer, isBinary: boolean) => void): unknown;
  on(event: 'ping' | 'pong', listener: (data: Buffer) => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'close', listener: (code: number, reason: Buffer) => void): unknown;
}

export interface RaftMessagePort {
  send(message: RaftMessage): void;
  /** `receivePart` is called while a large message is arriving. */
  listen(receive: (message: RaftMessage) => void, receivePart: () => void): void;
}
