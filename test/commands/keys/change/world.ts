/**
 * A shell on a virtual cluster, with a plain map of what was written, a second writer, and faults
 * around each transaction.
 */

import { expect } from 'vitest';
import { RpcError } from '../../../../src/base/errors.ts';
import type { RandomSource } from '../../../../src/base/random.ts';
import type { Call } from '../../../../src/client/call.ts';
import type { KvClient } from '../../../../src/client/kv-client.ts';
import type { ClusterDriver } from '../../../../src/cluster/driver.ts';
import type { CommandResult } from '../../../../src/commands/command.ts';
import { type Journal, updateJournal } from '../../../../src/commands/keys/change/journal.ts';
import type {
  RpcMethodParamsInput,
  RpcMethodResult,
} from '../../../../src/protocol/calls/methods.ts';
import { parseShellLineToCommand } from '../../../../src/shell/run-line.ts';
import { driverWithHistory } from '../../../support/driver-with-history.ts';
import type { VirtualClients } from '../../../support/virtual-clients.ts';

export interface Version {
  readonly value: string;
  readonly lease: number | undefined;
}
export type Keys = Map<string, Version>;
export type Writes = Map<
  string,
  { readonly before: Version | undefined; readonly after: Version | undefined }
>;

export interface Typed {
  readonly preview: string;
  readonly text: string;
  readonly result: CommandResult;
  readonly writes: Writes;
}

/**
 * A lost request or reply comes without a session, as on etcd. In an outage, all later calls of the
 * command fail too.
 */
const FAULTS = [
  'other writer',
  'interruption',
  'cut link',
  'lost request',
  'lost reply',
  'outage',
] as const;
type Transaction = RpcMethodParamsInput<'kv.txn'>;
type Answer = RpcMethodResult<'kv.txn'>;

export const pick = <T>(random: RandomSource, items: readonly T[]): T =>
  items[Math.floor(random.next() * items.length)] as T;

export class World {
  readonly keys: Keys = new Map();
  readonly leases: number[] = [];
  /** The keys that the second writer has changed since the test last cleared this set. */
  readonly touched = new Set<string>();
  readonly transcript: string[] = [];
  journal: Journal = [];
  changeCount = 0;
  readonly #random: RandomSource;
  readonly #clients: VirtualClients;
  readonly #other: KvClient;
  readonly #driver: ClusterDriver;
  #command = {
    hasFaults: false,
    isDown: false,
    interrupt: new AbortController(),
    writes: new Map() as Writes,
  };

  constructor(random: RandomSource, kv: KvClient, clients: VirtualClients, historyChanges: number) {
    this.#random = random;
    this.#clients = clients;
    this.#other = clients.connect();
    const around = (call: Call) =>
      ((method, params, options) => {
        if (this.#command.isDown) return Promise.reject(new RpcError('NO_QUORUM'));
        return method === 'kv.txn'
          ? this.#transact(call, params as Transaction)
          : call(method, params, options);
      }) as Call;
    this.#driver = driverWithHistory(kv.wrap(around), historyChanges);
  }

  async fill(prefix: string, count: number): Promise<void> {
    const { id } = await this.#other.grantLease(3_600_000);
    this.leases.push(id);
    await Promise.all(
      Array.from({ length: count }, (_, i) =>
        this.#put(`${prefix}${this.changeCount}`, i % 20 === 0 ? id : undefined),
      ),
    );
  }

  /** The second writer changes one of these keys, adds a key beside it, or ends a lease. */
  async interfere(names: readonly string[]): Promise<void> {
    const key = names.length === 0 ? 'a/0' : pick(this.#random, names);
    const kind = pick(this.#random, ['put', 'put', 'create', 'delete', 'revoke']);
    this.transcript.push(`(other writer: ${kind} ${key})`);
    if (kind === 'put' || kind === 'create') {
      return this.#put(kind === 'put' ? key : `${key}+`, undefined);
    }

    const lease = kind === 'revoke' ? this.leases.shift() : undefined;
    await (lease === undefined ? this.#other.delete(key) : this.#other.revokeLease(lease));
    for (const [name, version] of this.keys) {
      if (lease === undefined ? name !== key : version.lease !== lease) continue;
      this.touched.add(name);
      this.#set(name, undefined);
    }
  }

  /** Types a line, and confirms its question. */
  async type(line: string, hasFaults: boolean): Promise<Typed> {
    this.#command = {
      hasFaults,
      isDown: false,
      interrupt: new AbortController(),
      writes: new Map(),
    };

    const { interrupt, writes } = this.#command;
    const context = {
      driver: this.#driver,
      marked: [],
      cursor: null,
      signal: interrupt.signal,
      isInteractive: true,
      journal: this.journal,
    };

    const parsed = parseShellLineToCommand(line, context);
    if (!parsed.ok) return expect.fail(`${line}: ${parsed.problem.lines}`);

    const question = await parsed.command.question('prompt');
    const preview = [...(question?.details ?? []), question?.text ?? ''].join('\n');
    this.transcript.push(`> ${line}`, preview);
    if (hasFaults && this.#random.next() < 0.2) await this.interfere([...this.keys.keys()]);
    const result = await parsed.command.run();
    this.journal = updateJournal(this.journal, line, result);
    this.transcript.push(...result.lines);
    return { preview, text: result.lines.join('\n'), result, writes };
  }

  async #put(key: string, lease: number | undefined): Promise<void> {
    const value = `v${this.changeCount}`;
    this.touched.add(key);
    this.#set(key, { value, lease });
    await this.#other.put(key, value, lease === undefined ? {} : { lease });
  }

  #set(key: string, version: Version | undefined): void {
    this.changeCount += 1;
    if (version === undefined) this.keys.delete(key);
    else this.keys.set(key, version);
  }

  async #transact(call: Call, request: Transaction): Promise<Answer> {
    const fault =
      this.#command.hasFaults && this.#random.next() < 0.5 ? pick(this.#random, FAULTS) : null;
    this.transcript.push(`(transaction: ${fault ?? 'no fault'})`);
    if (fault === 'other writer') {
      await this.interfere(request.compare?.map(({ key }) => key) ?? []);
    }

    if (fault === 'interruption') this.#command.interrupt.abort();
    if (fault === 'lost request') throw new RpcError('UNKNOWN_OUTCOME');

    const heal = fault === 'cut link' ? this.#clients.cut() : null;
    const answer = await call('kv.txn', request, heal === null ? {} : { deadlineMs: 50 }).catch(
      async (error: RpcError) => {
        heal?.();
        if (error.retry !== undefined) this.#record(request, (await error.retry()) as Answer);
        throw error;
      },
    );

    this.#record(request, answer);
    this.#command.isDown = fault === 'outage';
    if (fault === 'lost reply' || fault === 'outage') throw new RpcError('UNKNOWN_OUTCOME');

    return answer;
  }

  #record({ success = [] }: Transaction, { succeeded }: Answer): void {
    for (const step of succeeded ? success : []) {
      const after =
        step.type === 'put' ? { value: step.value ?? '', lease: step.lease } : undefined;
      const prefix = 'prefix' in step ? (step.prefix ?? '') : '';
      for (const key of step.key === undefined
        ? [...this.keys.keys()].filter((name) => name.startsWith(prefix))
        : [step.key]) {
        this.#command.writes.set(key, { before: this.keys.get(key), after });
        this.#set(key, after);
      }
    }
  }
}
