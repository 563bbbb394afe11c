import { assert } from '../../../base/assert.ts';
import { asRevision } from '../../../base/brand.ts';
import { sleep } from '../../../base/clock.ts';
import type { RandomSource } from '../../../base/random.ts';
import type { Int64, KeyValue, ResponseHeader } from '../../../protocol/etcd/generated/messages.ts';
import type { Init } from '../../../protocol/etcd/schema.ts';
import type { MethodName, RequestOf, ResponseOf } from '../../../protocol/etcd/services.ts';
import type { StoredKeyValue } from '../../../store/kv/commands.ts';
import { CODES, EtcdError, etcdError, notRunError } from '../../../store/net/etcd-api/errors.ts';
import { ClientMachine } from '../clients/client-machine.ts';
import { REPEATABLE_VALUE } from '../clients/history.ts';
import type { SimCluster } from '../machine/cluster.ts';
import { drawMs, type MillisecondRange } from '../machine/disk.ts';
import { DATA_KEYS, LOCK_NAME } from './etcd-keys.ts';
import { EtcdWatcher } from './etcd-watcher.ts';
import { SimEtcdClient } from './sim-etcd-client.ts';
import type { SimEtcdPorts } from './sim-etcd-ports.ts';

export interface EtcdProgramOptions {
  readonly cluster: SimCluster;
  readonly ports: SimEtcdPorts;
  readonly random: RandomSource;
  readonly slowdown: number;
  readonly note: (who: string, what: string) => void;
}

const PAUSE: MillisecondRange = [5, 250];
const HOLD: MillisecondRange = [0, 300];
const TIMEOUTS_MS = [100, 400, 2_000] as const;
const CALM_TIMEOUT_MS = 3_000;
const TTL_SECONDS = 2;
const RENEW_MS = 400;
const LOCK_ATTEMPTS = 3;
/** These say that a write was not proposed. */
const DEFINITE = [
  etcdError('noLeader'),
  etcdError('tooManyRequests'),
  etcdError('noSpace'),
  notRunError(),
].map(({ message }) => message);
/** A node answers with these only if it has a bug, or if it misjudges a valid request. */
const NEVER: readonly number[] = [
  CODES.invalid,
  CODES.denied,
  CODES.unimplemented,
  CODES.unauthenticated,
];

export const isDefiniteEtcdError = ({ message }: EtcdError): boolean => DEFINITE.includes(message);

/**
 * A program for etcd, which writes, reads, watches and takes a lock. It checks each response
 * against the reference model. After `finish`, it repeats each task until it succeeds, and waits
 * for its watch.
 */
export class EtcdProgram {
  readonly machine: ClientMachine;
  isDone = false;
  readonly #options: EtcdProgramOptions;
  readonly #client: SimEtcdClient;
  readonly #watcher: EtcdWatcher;
  readonly #neverWritten: string[] = [];
  #writtenAt = 0;
  #values = 0;
  #isFinishing = false;

  constructor(name: string, options: EtcdProgramOptions) {
    const { cluster, ports, random } = options;
    this.#options = options;
    this.machine = new ClientMachine(cluster, name, random.fork('machine'));
    const connect = (use: string): SimEtcdClient =>
      new SimEtcdClient(cluster, ports, this.machine, random.fork(use));
    this.#client = connect('calls');
    this.#watcher = new EtcdWatcher(
      connect('watches'),
      cluster.referee.model,
      this.machine.runtime.clock,
      random.fork('watcher'),
    );

    Promise.all([this.#run(), this.#watcher.run()]).catch((error: unknown) =>
      cluster.queue.fail(error),
    );
  }

  finish(): void {
    this.#isFinishing = true;
  }

  checkEnd(): void {
    for (const value of this.#neverWritten) this.#options.cluster.referee.checkNeverHappened(value);
  }

  async #run(): Promise<void> {
    const tasks = [() => this.#put(), () => this.#read(), () => this.#lock()];
    while (!this.#isFinishing) {
      await this.#pause(PAUSE);
      await this.#pick([...tasks, ...tasks.slice(0, 2)])();
    }
    for (const task of tasks) while (!(await task())) await this.#pause(PAUSE);
    while (this.#watcher.revision < this.#writtenAt) await this.#pause(PAUSE);
    this.#watcher.stop();
    this.isDone = true;
  }

  #pause(range: MillisecondRange): Promise<void> {
    return sleep(this.machine.runtime.clock, drawMs(this.#options.random, range));
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#options.random.integer(0, choices.length)] as T;
  }

  async #call<M extends MethodName>(
    method: M,
    request: Init<RequestOf<M>>,
  ): Promise<ResponseOf<M> | EtcdError> {
    const { note, slowdown } = this.#options;
    const ended = await this.#client.unary(
      method,
      request,
      slowdown * (this.#isFinishing ? CALM_TIMEOUT_MS : this.#pick(TIMEOUTS_MS)),
    );

    const error = ended instanceof EtcdError ? ended : null;
    note(this.machine.name, `${method}: ${error?.message ?? 'ok'}`);
    assert(!NEVER.includes(error?.code ?? 0), "etcd's API accepts a valid request", () => [
      method,
      error?.message,
    ]);

    return ended;
  }

  /** The newest revision that any client knows. */
  get #floor(): number {
    return Math.max(this.#options.cluster.referee.newestRevision, this.#writtenAt);
  }

  async #put(): Promise<boolean> {
    this.#values += 1;
    const value = `${this.machine.name}.${this.#values}`;
    const floor = this.#floor;
    const written = await this.#call('Put', {
      key: Buffer.from(this.#pick(DATA_KEYS)),
      value: Buffer.from(value),
    });
    if (written instanceof EtcdError) {
      if (isDefiniteEtcdError(written)) this.#neverWritten.push(value);
      return false;
    }

    const revision = revisionOf(written);
    this.#options.cluster.referee.checkHappened(value, revision);
    assert(revision > floor, 'a write comes after all that ended before it began', () => ({
      value,
      revision,
      floor,
    }));

    this.#writtenAt = revision;
    return true;
  }

  async #read(): Promise<boolean> {
    const key = this.#pick(DATA_KEYS);
    const floor = this.#floor;
    const serializable = this.#options.random.next() < 0.2;
    const found = await this.#call('Range', { key: Buffer.from(key), serializable });
    if (found instanceof EtcdError) return false;

    const [kv] = found.kvs;
    this.#options.cluster.referee.read(
      key,
      revisionOf(found),
      kv === undefined ? null : toStored(kv),
      serializable ? 0 : floor,
    );

    return true;
  }

  async #lock(): Promise<boolean> {
    const lease = await this.#call('LeaseGrant', {
      TTL: Math.ceil(TTL_SECONDS * this.#options.slowdown),
    });
    if (lease instanceof EtcdError) return false;

    const stop = new AbortController();
    this.#renew(lease.ID, stop.signal).catch((error: unknown) =>
      this.#options.cluster.queue.fail(error),
    );

    const key = await this.#acquire(lease.ID);
    if (key !== null) await this.#pause(HOLD);
    if (key !== null && this.#options.random.next() < 0.7) await this.#call('Unlock', { key });
    stop.abort();
    await this.#call('LeaseRevoke', { ID: lease.ID });
    return key !== null;
  }

  /**
   * A call that is repeated with the same lease keeps its place, also at another node. Returns the
   * key of the lock.
   */
  async #acquire(lease: Int64): Promise<Buffer | null> {
    const request = { name: Buffer.from(LOCK_NAME), lease };
    const isElection = this.#options.random.next() < 0.3;
    for (let attempt = 0; attempt < LOCK_ATTEMPTS; attempt += 1) {
      const held = await (isElection
        ? this.#call('Campaign', { ...request, value: Buffer.from(REPEATABLE_VALUE) })
        : this.#call('Lock', request));
      if (held instanceof EtcdError) continue;
      const key = 'key' in held ? held.key : (held.leader?.key ?? Buffer.of());
      this.#checkOwner(key.toString(), revisionOf(held));
      return key;
    }

    return null;
  }

  /**
   * The key may have expired since the response was sent, so it must have been the oldest at any
   * revision from `from` on.
   */
  #checkOwner(key: string, from: number): void {
    const { model } = this.#options.cluster.referee;
    const ownerAt = (revision: number): string | undefined =>
      model
        .allAt(revision)
        .filter((kv) => kv.key.startsWith(`${LOCK_NAME}/`))
        .sort((a, b) => a.createRevision - b.createRevision)[0]?.key;

    let revision = from;
    while (revision <= model.revision && ownerAt(revision) !== key) revision += 1;
    assert(revision <= model.revision, 'a lock has one holder', () => ({
      key,
      from,
      owner: ownerAt(model.revision),
    }));
  }

  /** The lease monitor checks each renewal where it reaches the leader. */
  async #renew(lease: Int64, stop: AbortSignal): Promise<void> {
    const { clock } = this.machine.runtime;
    for (await sleep(clock, RENEW_MS, stop); !stop.aborted; await sleep(clock, RENEW_MS, stop)) {
      const stream = this.#client.start('LeaseKeepAlive', Number.POSITIVE_INFINITY, ({ ID }) =>
        assert(ID === lease, 'a renewal is answered for its own lease', () => [
          String(ID),
          String(lease),
        ]),
      );
      const cancelRenewals = clock.every(RENEW_MS, () => stream.send({ ID: lease }));
      stop.addEventListener('abort', stream.cancel);
      stream.send({ ID: lease });
      await stream.ended;
      cancelRenewals();
    }
  }
}

const revisionOf = ({ header }: { readonly header?: ResponseHeader }): number =>
  Number(header?.revision);

function toStored({
  key,
  value,
  create_revision,
  mod_revision,
  version,
}: KeyValue): StoredKeyValue {
  const revisions = {
    createRevision: asRevision(Number(create_revision)),
    modRevision: asRevision(Number(mod_revision)),
  };
  return { key: key.toString(), value: value.toString(), ...revisions, version: Number(version) };
}
