/**
 * Bounds the memory of all requests on the port, from their first byte until their answer.
 *
 * A transport calls `reserve` when it knows the size of a request, and reads no further until the
 * reservation is granted. The client is then held back by the window of its HTTP/2 stream or of its
 * TCP connection, so nothing is refused. The transport calls `complete` when it has the whole
 * request, and `release` after the answer. Connections that wait take turns.
 */
import { LIMITS } from '../../../base/limits.ts';
import type { NetworkLogger } from '../../../protocol/connection/rpc/rpc-handler.ts';

/**
 * Twice what admission control runs at once for a connection, so that the next requests arrive
 * meanwhile.
 */
export const CONNECTION_BYTES = 2 * LIMITS.inflightPerConnectionBytes;
export const BUDGET_BYTES = 4 * CONNECTION_BYTES;
/**
 * Each connection may hold this much in any case, so that small calls are served beside a flood.
 */
const GUARANTEED_BYTES = 64 * 1_024;
const STALLED_MS = LIMITS.requestDeadlineMs;

export interface Reservation {
  readonly bytes: number;
  readonly isGranted: boolean;
  /**
   * `bytes` is the true size, which is smaller if the request was compressed or had no stated
   * length.
   */
  complete(bytes: number): void;
  /** Also withdraws a reservation that is not granted yet. Further calls do nothing. */
  release(): void;
}

interface Sender {
  readonly socket: { readonly bytesRead: number; destroy(): void };
}

interface Claim {
  bytes: number;
  state: 'waiting' | 'reading' | 'complete' | 'released';
  readonly onGranted: () => void;
}

interface Account {
  readonly sender: Sender;
  readonly waiting: Set<Claim>;
  bytes: number;
  /** The granted requests that are not complete. */
  reading: number;
  progress: { readonly bytesRead: number; readonly at: number } | null;
}

export class RequestBudget {
  readonly #log: NetworkLogger;
  readonly #accounts = new WeakMap<Sender, Account>();
  /** In the order in which they are served. */
  readonly #waiting = new Set<Account>();
  /**
   * The accounts that were granted a request lately. `closeStalled` removes those whose requests
   * are complete.
   */
  readonly #reading = new Set<Account>();
  #bytes = 0;

  constructor(log: NetworkLogger) {
    this.#log = log;
  }

  get usedBytes(): number {
    return this.#bytes;
  }

  /** `onGranted` is called only if the reservation is not granted immediately. */
  reserve(sender: Sender, bytes: number, onGranted: () => void): Reservation {
    const account = this.#accountOf(sender);
    const claim: Claim = { bytes, state: 'waiting', onGranted };
    const isGuaranteed = account.bytes + bytes <= GUARANTEED_BYTES;
    if (isGuaranteed || (this.#waiting.size === 0 && this.#fits(account, claim))) {
      this.#grant(account, claim);
    } else {
      this.#enqueue(account, claim);
    }
    return new BudgetReservation(claim, (state, size) => this.#settle(account, claim, state, size));
  }

  /**
   * Closes the connections that have stopped in the middle of a request while others wait. Call it
   * regularly.
   */
  closeStalled(now: number): void {
    for (const account of this.#reading) {
      if (account.reading === 0) {
        this.#reading.delete(account);
        continue;
      }
      const { socket } = account.sender;
      if (account.progress?.bytesRead !== socket.bytesRead) {
        account.progress = { bytesRead: socket.bytesRead, at: now };
      }
      const othersWait = this.#waiting.size > (this.#waiting.has(account) ? 1 : 0);
      if (!othersWait || now - account.progress.at < STALLED_MS) continue;
      this.#log(
        'warn',
        "a client of etcd's API has stopped in the middle of a request while others wait: its connection is closed",
      );
      socket.destroy();
    }
  }

  #accountOf(sender: Sender): Account {
    let account = this.#accounts.get(sender);
    if (account === undefined) {
      account = { sender, waiting: new Set(), bytes: 0, reading: 0, progress: null };
      this.#accounts.set(sender, account);
    }
    return account;
  }

  #fits(account: Account, { bytes }: Claim): boolean {
    return account.bytes + bytes <= CONNECTION_BYTES && this.#bytes + bytes <= BUDGET_BYTES;
  }

  #enqueue(account: Account, claim: Claim): void {
    account.waiting.add(claim);
    this.#waiting.add(account);
    // Those before it may be waiting only for their own connection's share.
    queueMicrotask(() => this.#serve());
  }

  #grant(account: Account, claim: Claim): void {
    claim.state = 'reading';
    account.reading += 1;
    this.#reading.add(account);
    account.bytes += claim.bytes;
    this.#bytes += claim.bytes;
  }

  #settle(account: Account, claim: Claim, state: 'complete' | 'released', bytes: number): void {
    if (claim.state === 'released') return;
    if (claim.state === 'waiting') {
      this.#dequeue(account, claim);
    } else {
      if (claim.state === 'reading') account.reading -= 1;
      account.bytes += bytes - claim.bytes;
      this.#bytes += bytes - claim.bytes;
    }
    claim.state = state;
    claim.bytes = bytes;
    if (this.#waiting.size > 0) this.#serve();
  }

  #dequeue(account: Account, claim: Claim): void {
    account.waiting.delete(claim);
    if (account.waiting.size === 0) this.#waiting.delete(account);
  }

  /**
   * Stops at the first request for which the port has no room, so that smaller ones do not starve
   * it.
   */
  #serve(): void {
    for (const account of this.#waiting) {
      const [claim] = account.waiting;
      if (claim === undefined || account.bytes + claim.bytes > CONNECTION_BYTES) continue;
      if (!this.#fits(account, claim)) return;
      this.#dequeue(account, claim);
      if (this.#waiting.delete(account)) this.#waiting.add(account);
      this.#grant(account, claim);
      claim.onGranted();
    }
  }
}

class BudgetReservation implements Reservation {
  readonly #claim: Claim;
  readonly #settle: (state: 'complete' | 'released', bytes: number) => void;

  constructor(claim: Claim, settle: (state: 'complete' | 'released', bytes: number) => void) {
    this.#claim = claim;
    this.#settle = settle;
  }

  get bytes(): number {
    return this.#claim.bytes;
  }

  get isGranted(): boolean {
    return this.#claim.state !== 'waiting';
  }

  complete(bytes: number): void {
    this.#settle('complete', bytes);
  }

  release(): void {
    this.#settle('released', 0);
  }
}
