import { createHmac } from 'node:crypto';
import { RpcError } from '../../../base/errors.ts';
import { quoteConsoleShellWord as quote } from '../../../base/text/quote.ts';
import { prefixRangeEnd, smallestKeyAfter } from '../../../protocol/keys/key-order.ts';
import type { KeyRangeBounds } from '../../../protocol/keys/key-range.ts';
import {
  describeRules,
  formatRules,
  KeyRights,
  type KeyRule,
  type NamedRules,
  type Right,
} from '../../../protocol/keys/key-rights.ts';
import type { Lease } from '../../kv/lease-table.ts';
import { SessionCipher } from './session-cipher.ts';

/**
 * One right that a call needs. `use-lease` renews a lease or attaches a key to it. `write-any`
 * needs any rule with `write`.
 */
export type Need<LeaseId> =
  | readonly [Right, string | KeyRangeBounds]
  | readonly ['use-lease' | 'revoke-lease', LeaseId]
  | readonly ['write-any'];

/**
 * A mark and its random digits make a positive 64-bit integer, above the spare aliases of
 * kv/lease-table.ts.
 */
const LEASE_MARKS = { first: 5_000_000, count: 4_000_000 };
const RANDOM_DIGITS = 12;
const MAX_SHOWN_UNITS = 100;

/**
 * The check of a limited token (docs/decisions/0024-limited-tokens.md). Each port has a table that
 * declares the needs of its methods. The node that receives a call passes them to `check`, before
 * it runs or forwards the call.
 */
export class TokenLimits implements NamedRules {
  readonly name: string;
  readonly rules: readonly KeyRule[];
  readonly rights: KeyRights;
  readonly sessions: SessionCipher;
  /** The first digits of the public id of each lease that this token is granted. */
  readonly leaseMark: string;
  /** Changes with the rules and with the secret. */
  readonly version: string;

  /** All nodes know `secret`, but the user of the token does not. */
  constructor({ name, rules }: NamedRules, secret: string) {
    const derive = (text: string): Buffer => createHmac('sha256', secret).update(text).digest();
    this.name = name;
    this.rules = rules;
    this.rights = new KeyRights(rules);
    this.sessions = new SessionCipher(secret);
    this.leaseMark = String(
      LEASE_MARKS.first + (derive('leases').readUInt32BE() % LEASE_MARKS.count),
    );
    this.version = derive(`rules ${formatRules(rules)}`).toString('hex');
  }

  createLeaseId(randomHex: (bytes: number) => string): string {
    return (
      this.leaseMark +
      String(Number.parseInt(randomHex(6), 16) % 10 ** RANDOM_DIGITS).padStart(RANDOM_DIGITS, '0')
    );
  }

  ownsLease(publicId = ''): boolean {
    return (
      publicId.length === this.leaseMark.length + RANDOM_DIGITS &&
      publicId.startsWith(this.leaseMark)
    );
  }

  /**
   * Throws FORBIDDEN. `findLease` returns undefined for a lease through which the call cannot reach
   * any key.
   */
  check<Id>(
    needs: readonly Need<Id>[],
    findLease: (id: Id) => Pick<Lease, 'alias' | 'keys'> | undefined,
  ): void {
    for (const need of needs) {
      switch (need[0]) {
        case 'read':
        case 'write':
          this.#checkKeys(need[0], need[1]);
          break;
        case 'write-any':
          this.#checkMayUseLeases();
          break;
        default:
          this.#checkLease(need[0] === 'revoke-lease', String(need[1]), findLease(need[1]));
      }
    }
  }

  refuse(action: string): RpcError {
    const detail = `The token ${quote(this.name)} may not ${action}. It may ${shorten(describeRules(this.rules))}.`;
    return new RpcError('FORBIDDEN', { detail, reason: 'limited-token' });
  }

  #checkKeys(right: Right, keys: string | KeyRangeBounds): void {
    const isAllowed =
      typeof keys === 'string'
        ? this.rights.allowsKey(right, keys)
        : this.rights.allowsRange(right, keys);
    if (!isAllowed) throw this.refuse(`${right} ${shorten(describeKeys(keys))}`);
  }

  #checkMayUseLeases(): void {
    if (this.rights.ranges.write.length === 0) {
      throw this.refuse('use leases, which need the right to write');
    }
  }

  #checkLease(
    revokes: boolean,
    id: string,
    lease: Pick<Lease, 'alias' | 'keys'> | undefined,
  ): void {
    this.#checkMayUseLeases();
    if (lease === undefined) return;

    const isOwn = this.ownsLease(lease.alias);
    if (isOwn && !revokes) return;

    const action = `${revokes ? 'revoke' : 'use'} lease ${id}`;
    if (!isOwn && (revokes || lease.keys.size === 0)) {
      throw this.refuse(`${action}, which was not granted to it`);
    }

    for (const key of lease.keys) {
      if (!this.rights.allowsKey('write', key)) {
        throw this.refuse(`${action}, which has keys that it may not write`);
      }
    }
  }
}

const shorten = (text: string): string =>
  text.length > MAX_SHOWN_UNITS ? `${text.slice(0, MAX_SHOWN_UNITS).toWellFormed()}…` : text;

function describeKeys(keys: string | KeyRangeBounds): string {
  if (typeof keys === 'string') return `the key ${quote(keys)}`;
  const { start, end } = keys;
  if (end === smallestKeyAfter(start)) return describeKeys(start);
  if (end === prefixRangeEnd(start)) {
    return start === '' ? 'all keys' : `the prefix ${quote(start)}`;
  }
  return `the keys from ${quote(start)} ${end === null ? 'on' : `to ${quote(end)}`}`;
}
