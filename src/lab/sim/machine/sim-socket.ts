import type { FrameSocket, RaftMessagePort } from '../../../protocol/connection/socket.ts';
import type { RaftMessage } from '../../../protocol/raft/messages.ts';
import type { SimProcess } from './sim-process.ts';

/** The way from one machine to another. */
export interface SimLink {
  readonly from: string;
  readonly to: string;
  readonly distanceMs: number;
  /** The sum of the delays that are in force. */
  extraMs: number;
  /** When the last frame arrives. No later one overtakes it. */
  busyUntil: number;
  /** The number of cuts that are in force. */
  cuts: number;
  /** Raft messages that were sent in an earlier epoch are lost. */
  epoch: number;
  /** Frames that wait for the end of a cut, as TCP would send them again. */
  readonly backlog: (() => void)[];
}

/** The frames of one connection in one direction. */
export interface SimStream {
  /** When the last frame has left its sender. */
  sentAt: number;
}

/** What sockets need of the network. */
export interface SimCarrier {
  dropUnsent(link: SimLink): void;
  link(from: string, to: string): SimLink;
  /** Calls `arrive` when a frame has crossed the link. */
  transmit(link: SimLink, arrive: () => void, stream?: SimStream, bytes?: number): void;
  carry(message: RaftMessage, sender: SimSocket): void;
  /** Called when a node reads a frame of a peer that is not a Raft message. */
  onPeerFrame(link: SimLink, text: string): void;
  /** Called when a running process sends a frame that is not a Raft message. */
  onFrameSent(link: SimLink, text: string): void;
}

const STATE = { connecting: 0, open: 1, closing: 2, closed: 3 } as const;
/** The code that a WebSocket reports if it ends without a closing handshake. */
const ABNORMAL_CLOSURE = 1006;
const CLOSE_MS = 2_000;
const EMPTY = Buffer.alloc(0);

type Listener = (...args: never[]) => void;
type Frame = (receiver: SimSocket) => void;

/**
 * One end of a simulated WebSocket. The ports (sim-ports.ts) create both ends when a process dials,
 * and give each to its process. Frames arrive in order, and wait while their link is cut. Raft
 * messages take their own way through the network, on which faults and the debugger can lose,
 * repeat or hold each one.
 */
export class SimSocket implements FrameSocket {
  readonly OPEN = STATE.open;
  readonly CLOSED = STATE.closed;
  readonly bufferedAmount = 0;
  readyState: number = STATE.connecting;
  /** Called while a large message is arriving over a slow link. */
  receivePart: () => void = () => {};
  /** The link on which this end sends. */
  readonly link: SimLink;
  /** Null until a port has taken the handshake. */
  owner: SimProcess | null = null;
  other: SimSocket = this;
  readonly #network: SimCarrier;
  readonly #stream: SimStream = { sentAt: Number.NEGATIVE_INFINITY };
  readonly #listeners = new Map<string, Listener[]>();
  #receiveMessage: ((message: RaftMessage) => void) | null = null;
  /** Frames that have arrived while reading is paused; null if it is not. */
  #unread: Frame[] | null = null;
  /** The connection on which a relaying node passes on every frame that arrives here. */
  #onward: SimSocket | null = null;
  #closedBy: 'self' | 'other' | 'power-loss' | null = null;

  readonly raft: RaftMessagePort = {
    send: (message) => this.#network.carry(message, this),
    listen: (receive, receivePart) => {
      this.receivePart = receivePart;
      this.#receiveMessage = receive;
    },
  };

  constructor(network: SimCarrier, link: SimLink) {
    this.#network = network;
    this.link = link;
  }

  get isPaused(): boolean {
    return this.#unread !== null;
  }

  /** Whether the connection has ended although this end would have kept it. */
  get wasClosedByOther(): boolean {
    return this.#closedBy === 'other';
  }

  on(event: string, listener: Listener): void {
    this.#listeners.set(event, [...(this.#listeners.get(event) ?? []), listener]);
  }

  send(text: string): void {
    if (this.owner?.isAlive === true) this.#network.onFrameSent(this.link, text);
    this.transmit((receiver) => {
      if (receiver.#receiveMessage !== null && receiver.readyState === STATE.open) {
        this.#network.onPeerFrame(this.link, text);
      }
      receiver.#emit('message', Buffer.from(text), false);
    }, text.length);
  }

  ping(text = ''): void {
    const data = text === '' ? EMPTY : Buffer.from(text);
    this.transmit((receiver) => {
      receiver.transmit((sender) => sender.#emit('pong', data));
      receiver.#emit('ping', data);
    });
  }

  pause(): void {
    this.#unread ??= [];
  }

  resume(): void {
    const unread = this.#unread ?? [];
    this.#unread = null;
    for (const frame of unread) this.owner?.clock.nextTurn(() => this.#read(frame));
  }

  close(code = 1005, reason = ''): void {
    if (this.readyState !== STATE.open) return;
    this.readyState = STATE.closing;
    this.#closedBy = 'self';
    this.transmit((receiver) => {
      receiver.transmit((sender) => sender.end(code, reason));
      receiver.end(code, reason);
    });
    this.owner?.clock.after(CLOSE_MS, () => this.terminate());
  }

  terminate(): void {
    if (this.readyState === STATE.closed) return;
    this.readyState = STATE.closing;
    this.#closedBy ??= 'self';
    this.#network.dropUnsent(this.link);
    this.#hangUp();
    this.owner?.clock.nextTurn(() => this.end());
  }

  /** Closes this end at once, without a word to the other one. */
  end(code = ABNORMAL_CLOSURE, reason = ''): void {
    if (this.readyState === STATE.closed) return;
    this.readyState = STATE.closed;
    this.#closedBy ??= 'other';
    this.#emit('close', code, Buffer.from(reason));
  }

  /**
   * The system closes the sockets of a process that has ended. After a power loss, it does so when
   * the next frame arrives.
   */
  abandon(hasLostPower: boolean): void {
    this.readyState = STATE.closed;
    this.#closedBy = hasLostPower ? 'power-loss' : 'self';
    if (!hasLostPower) this.#hangUp();
  }

  /** Runs `frame` in the process at the other end, after all that was sent before. */
  transmit(frame: Frame, bytes = 0): void {
    const { other } = this;
    const arrive = (): void => {
      if (this.#closedBy === 'power-loss') return;
      other.noteArrival();
      other.owner?.enter(() => other.#read(frame));
    };
    this.#network.transmit(this.link, arrive, this.#stream, bytes);
  }

  /**
   * Called when anything reaches the machine of this end. A machine that does not know the
   * connection resets it.
   */
  noteArrival(): void {
    if (this.#closedBy !== 'power-loss') return;
    this.#closedBy = 'self';
    this.#hangUp();
  }

  /**
   * From now on, frames are not read here but sent on `onward`, as a relaying node copies bytes.
   */
  pipe(onward: SimSocket): void {
    this.#onward = onward;
    if (this.readyState === STATE.closed) onward.terminate();
    else this.on('close', () => onward.terminate());
  }

  receiveMessage(message: RaftMessage): void {
    this.#receiveMessage?.(message);
  }

  #hangUp(): void {
    const { other } = this;
    this.#network.transmit(this.link, () => other.owner?.enter(() => other.end()), this.#stream);
  }

  #read(frame: Frame): void {
    if (this.readyState === STATE.closed) return;
    if (this.#onward !== null) this.#onward.transmit(frame);
    else if (this.#unread === null) frame(this);
    else this.#unread.push(frame);
  }

  #emit(event: string, ...args: unknown[]): void {
    for (const listener of this.#listeners.get(event) ?? []) listener(...(args as never[]));
  }
}
