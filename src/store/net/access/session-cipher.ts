import { createHmac } from 'node:crypto';
import { LIMITS } from '../../../base/limits.ts';

const HALF = 2 ** 26;
const ROUNDS = Array.from({ length: 10 }, (_, round) => round);

/**
 * A session's id is a log index, which is easy to guess, and a retry in a session returns the
 * stored reply. So a limited token gets and sends encrypted ids. The cipher is a Feistel network
 * over 52 bits, since an id must be a safe integer. A guessed id decrypts to a random one, for
 * which the store has no session.
 */
export class SessionCipher {
  readonly #secret: string;
  readonly #decrypted = new Map<number, number>();

  constructor(secret: string) {
    this.#secret = secret;
  }

  encrypt(session: number): number {
    return this.#permute(session, ROUNDS);
  }

  decrypt(encrypted: number): number {
    const known = this.#decrypted.get(encrypted);
    if (known !== undefined) return known;
    if (this.#decrypted.size >= LIMITS.sessions) this.#decrypted.clear();
    const session = this.#permute(encrypted, ROUNDS.toReversed());
    this.#decrypted.set(encrypted, session);
    return session;
  }

  #permute(id: number, rounds: readonly number[]): number {
    let left = Math.floor((id - 1) / HALF) % HALF;
    let right = (id - 1) % HALF;
    for (const round of rounds) {
      const mask =
        createHmac('sha256', this.#secret)
          .update(`session ${round} ${right}`)
          .digest()
          .readUInt32BE() % HALF;
      [left, right] = [right, left ^ mask];
    }
    return right * HALF + left + 1;
  }
}
