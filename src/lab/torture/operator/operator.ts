/**
 * The steps of which the manual's procedures consist. A step throws if the cluster does not do what
 * the manual says.
 */
import { asNodeId } from '../../../base/brand.ts';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import type { RandomSource } from '../../../base/random.ts';
import { poll } from '../../../base/wait.ts';
import type { NodeConnection } from '../../../client/connection/connection.ts';
import { dialNode } from '../../../client/connection/dial.ts';
import { readRangePages } from '../../../client/reading/range-reader.ts';
import { parseRpcResult } from '../../../protocol/calls/check.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';
import type { MemberStatus } from '../../../protocol/status/status.ts';
import { ACKED_PREFIX } from './acked-writes.ts';
import { Programs } from './programs.ts';
import type { Site } from './site.ts';
import { withSlowdown } from './slowdown.ts';

/** A bound for one step that hangs, not for a slow machine. */
const STEP_MS = 30_000;
const REQUEST_MS = 5_000;
/** For a write that is expected to fail. */
const TRY_MS = 1_500;
const POLL_MS = 150;
const COMMAND_ATTEMPTS = 4;
const MAX_CHANGES_BEFORE_KILL = 12;

interface CommandOptions {
  /** Folders that the command writes. It is then interrupted half of the time, and repeated. */
  readonly writes?: readonly string[];
  /** The refusal of a repeated command whose work is complete. */
  readonly done?: RegExp;
}

export class Operator {
  readonly site: Site;
  readonly programs: Programs;
  readonly signal: AbortSignal;
  interruptions = 0;
  readonly #random: RandomSource;
  readonly #connections = new Map<string, NodeConnection>();
  #names = 0;

  constructor(site: Site, random: RandomSource, signal: AbortSignal) {
    this.site = site;
    this.programs = new Programs(site.path('prod'));
    this.signal = signal;
    this.#random = random;
  }

  get members(): readonly string[] {
    return this.programs.access.members.map(({ id }) => id);
  }

  urlOf(id: string): string {
    return this.programs.access.members.find((member) => member.id === id)?.url ?? '';
  }

  newName(): string {
    this.#names += 1;
    return `n${this.#names}`;
  }

  flip(): boolean {
    return this.#random.next() < 0.5;
  }

  shuffle<T>(items: readonly T[]): T[] {
    const left = [...items];
    return items.flatMap(() => left.splice(this.#random.integer(0, left.length), 1));
  }

  /** The three members in random order. */
  draw(): readonly [string, string, string] {
    const [a = '', b = '', c = ''] = this.shuffle(this.members.toSorted());
    return [a, b, c];
  }

  stop(...ids: readonly string[]): Promise<void> {
    return this.site.stop(ids, this.flip() ? 'SIGKILL' : 'SIGTERM');
  }

  /** Repeats a command that fails, as the manual allows. Returns the output of all attempts. */
  async command(line: string, { writes = [], done }: CommandOptions = {}): Promise<string> {
    const interruption = this.flip()
      ? { folders: writes, changes: this.#random.integer(1, MAX_CHANGES_BEFORE_KILL) }
      : null;

    let output = '';
    for (let attempt = 1; ; attempt += 1) {
      const { exit, text } = await this.site.run(line, attempt === 1 ? interruption : null);
      output += text;
      if (exit === null) this.interruptions += 1;
      if (exit === 0 || (attempt > 1 && done?.test(text) === true)) return output;
      if (attempt === COMMAND_ATTEMPTS) {
        throw new Error(`${line} fails: ${text.trim().split('\n').at(-1)}`);
      }
    }
  }

  /** Runs a command that updates the operator's folder. */
  async prod(line: string, options: CommandOptions = {}): Promise<void> {
    await this.command(`${line} --yes --cluster ./prod`, {
      writes: ['prod', ...this.members.map((id) => `prod/${id}`)],
      ...options,
    });
  }

  async add(address?: string): Promise<string> {
    const id = this.newName();
    await this.prod(`member add ${id}=${address ?? (await this.site.newAddress())}`);
    this.site.install(id);
    await this.settle();
    return id;
  }

  async remove(id: string): Promise<void> {
    await this.prod(`member remove ${id}`, { done: /is not a member/ });
    if (this.site.running.includes(id)) await this.stop(id);
  }

  async makeLeader(id: string): Promise<void> {
    await this.until(`${id} does not become leader`, async () => {
      const { leader } = await this.status(id);
      if (leader !== null && leader !== id) {
        await this.#request(this.urlOf(leader), 'cluster.transferLeadership', { to: id });
      }
      return leader === id;
    });
  }

  status(id: string): Promise<MemberStatus> {
    return this.statusAt(this.urlOf(id));
  }

  async statusAt(url: string): Promise<MemberStatus> {
    return parseRpcResult('node.status', await this.#request(url, 'node.status', {}));
  }

  /** Waits until each running member has its vote, and serves linearizable reads. */
  async settle(): Promise<void> {
    const running = this.members.filter((id) => this.site.running.includes(id));
    for (const id of running) {
      await this.until(`${id} does not serve, although ${running.join(', ')} run`, async () => {
        const { configuration, leader, repairing, waitsFor } = await this.status(id);
        if (leader === null) throw new Error(waitsFor ?? 'it knows no leader');
        const { outgoing, voters } = configuration;
        if (
          repairing ||
          outgoing.length > 0 ||
          !running.every((each) => voters.includes(asNodeId(each)))
        ) {
          return false;
        }
        return this.#request(this.urlOf(id), 'kv.get', { key: 'probe' });
      });
    }
  }

  /** A new client writes and takes a lease. */
  async write(count = 1): Promise<void> {
    const { client, write } = this.programs.createWriter();
    const { ackedWrites } = this.programs;
    try {
      for (let i = 0; i < count; i += 1) await this.until('a new client cannot write', write);
      const { id } = await this.until('no lease is granted', () => client.grantLease(STEP_MS));
      ackedWrites.noteGrowing('lease id', id);
      ackedWrites.noteGrowing(
        'revision',
        (await this.until('a new client cannot read', () => client.get('probe'))).revision,
      );
    } finally {
      client.close();
    }
  }

  /**
   * A new client writes once. Returns whether the write was acknowledged; if so, the cluster must
   * keep it.
   */
  async tryWrite(): Promise<boolean> {
    const { client, write } = this.programs.createWriter(false, TRY_MS);
    return write()
      .then(() => true)
      .catch(() => false)
      .finally(() => client.close());
  }

  async startPrograms(): Promise<void> {
    await this.programs.stopWriters();
    const client = this.programs.connect();
    // The locks of the former cluster's programs would take minutes to expire.
    await this.until('leases cannot be revoked', async () => {
      await Promise.all((await client.listLeases()).leases.map(({ id }) => client.revokeLease(id)));
    }).finally(() => client.close());
    this.programs.start(2 * STEP_MS);
  }

  async check(): Promise<void> {
    await this.settle();
    await this.write();
    const client = this.programs.connect();
    const read = async (): Promise<readonly KeyValue[]> => {
      const all: KeyValue[] = [];
      for await (const { kvs } of readRangePages(
        client,
        { prefix: ACKED_PREFIX },
        { deadlineMs: STEP_MS, signal: this.signal },
      )) {
        all.push(...kvs);
      }
      return all;
    };

    const found = await this.programs.ackedWrites.check(read).finally(() => client.close());
    const violations =
      found.length > 0 ? found : await this.programs.checkWatchesAndLocks(this.signal);
    if (violations.length > 0) throw new Error(violations.join('; '));
  }

  /** Repeats `probe` while it rejects or returns false. */
  async until<T>(
    violation: string,
    probe: () => Promise<T | false>,
    timeoutMs = STEP_MS,
  ): Promise<T> {
    let cause = '';
    const attempt = async (): Promise<{ readonly value: T } | false> => {
      this.site.assertNoCrash();
      try {
        const value = await probe();
        cause = '';
        return value !== false && { value };
      } catch (error) {
        cause = `: ${errorMessageOf(error)}`;
        return false;
      }
    };

    const result = await poll(attempt, {
      timeoutMs: withSlowdown(timeoutMs),
      intervalMs: withSlowdown(POLL_MS),
      signal: this.signal,
    });
    if (result === null) throw new Error(violation + cause);

    return result.value;
  }

  dial(url: string, token?: string): Promise<NodeConnection> {
    const admin = this.programs.credentials('admin');
    const listeners = { onNotification: (): void => {}, onClose: (): void => {} };
    return dialNode({
      url,
      ca: admin.ca,
      token: token ?? admin.token,
      timeoutMs: withSlowdown(REQUEST_MS),
      ...listeners,
    });
  }

  async close(): Promise<void> {
    for (const connection of this.#connections.values()) connection.close();
    await Promise.all([
      this.programs.stopWriters(),
      this.programs.stopWatchesAndLocks(),
      this.site.close(),
    ]);
  }

  async #request(url: string, method: string, params: object): Promise<unknown> {
    const known = this.#connections.get(url);
    const connection = known?.open === true ? known : await this.dial(url);
    this.#connections.set(url, connection);
    return connection.request(method, params, withSlowdown(REQUEST_MS));
  }
}
