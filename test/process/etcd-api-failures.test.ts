/**
 * One script of kills, pauses and whole restarts runs on real etcd and on this store, under
 * watches, leases and locks of etcdctl. Each step waits for a condition, and each write takes
 * effect once, so both give the same events at the same revisions.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { expect, it, onTestFinished } from 'vitest';
import { stopAllNodes } from '../../src/hosting/local/launch/lifecycle.ts';
import type { WatchResponse } from '../../src/protocol/etcd/generated/messages.ts';
import type { Init } from '../../src/protocol/etcd/schema.ts';
import type { MethodName, RequestOf, ResponseOf } from '../../src/protocol/etcd/services.ts';
import { runShellLine } from '../../src/shell/run-line.ts';
import { EtcdGrpc } from '../support/etcd-grpc.ts';
import { startEtcdUnderTest } from '../support/etcd-under-test.ts';
import { needs } from '../support/programs.ts';
import { RUNS_FULL_SEARCHES, searchCases } from '../support/search-size.ts';
import { testCluster, until } from './in-home.ts';

const NODES = ['n1', 'n2', 'n3'];
const LEADER_FAULTS = searchCases(['kill', 'pause'], ['kill']);
const OUTAGES = searchCases(['kill', 'stop'], ['kill']);
const SNAPSHOT_ENTRIES = 5;
const WRITES_PER_STEP = 3 * SNAPSHOT_ENTRIES;
/** Longer than the test may take. */
const LONG_TTL = 600;
const ATTEMPT_MS = 2_000;
const bytes = (text: string): Buffer => Buffer.from(text);

interface Subject {
  readonly dir: string;
  readonly endpoints: readonly string[];
  /** Runs a line of `raftkv-tui sh`. */
  run(line: string): Promise<unknown>;
}

class Etcdctl {
  readonly lines: string[] = [];
  /** Resolves with what the program wrote to its standard error. */
  readonly ended: Promise<string>;
  hasEnded = false;
  readonly #child: ChildProcess;

  constructor(endpoints: readonly string[], ...args: string[]) {
    const flags = [`--endpoints=${endpoints.join()}`, '--dial-timeout=2m', '--command-timeout=2m'];
    const child = spawn('etcdctl', [...flags, ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
    let errors = '';
    child.stderr.on('data', (data) => {
      errors += data;
    });

    createInterface(child.stdout).on('line', (line) => this.lines.push(line));
    this.#child = child;
    this.ended = once(child, 'close').then(() => {
      this.hasEnded = true;
      return errors;
    });
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.ended;
  }
}

class Script {
  readonly #subject: Subject;
  readonly #programs: Etcdctl[] = [];
  #isOver = false;
  #turn = 0;
  #written = 0;

  constructor(subject: Subject) {
    this.#subject = subject;
    onTestFinished(async () => {
      this.#isOver = true;
      await Promise.all(this.#programs.map((program) => program.kill()));
    });
  }

  async run() {
    const { dir, endpoints, run } = this.#subject;
    const first = await this.#create('first');
    const watches = endpoints.map((endpoint) =>
      Promise.all([this.#watch(endpoint, 'app/'), this.#watch(endpoint, 'quiet/')]),
    );
    await this.#grant(1, LONG_TTL);
    await this.#create('app/leased', 1);
    const renewer = this.#start(endpoints, 'lease', 'keep-alive', '1');
    const holder = this.#start(endpoints, 'lock', `--ttl=${LONG_TTL}`, 'job');
    await until(() => (renewer.lines.length > 0 && holder.lines.length > 0) || null);
    const waiter = this.#start(endpoints, 'lock', `--ttl=${LONG_TTL}`, 'job');
    await until(async () => (await this.#range('job/')).count === 2 || null);
    await this.#write();

    for (const fault of LEADER_FAULTS) {
      const leader = await this.#leader();
      await run(`fault ${fault} ${NODES[leader]}`);
      await this.#write(endpoints.toSpliced(leader, 1));
      await run('fault heal');
    }
    for (const outage of OUTAGES) {
      await (outage === 'kill' ? run(`fault kill ${NODES.join()}`) : stopAllNodes(dir));
      await run(outage === 'kill' ? 'fault heal' : `fault restart ${NODES.join()}`);
      await this.#write();
    }

    const programs = [renewer, holder, waiter].map(({ hasEnded }) => (hasEnded ? 'ended' : 'runs'));
    const lockHolders = [holder, waiter].map(({ lines }) => lines.length > 0);
    const oldReads = await Promise.all(endpoints.map((endpoint) => this.#readAt(first, endpoint)));
    await this.#revoke(BigInt(`0x${holder.lines[0]?.slice('job/'.length)}`));
    await until(() => waiter.lines.length > 0 || waiter.hasEnded || null);
    await this.#revoke(1);
    for (const key of ['app/last', 'quiet/last']) await this.#create(key);
    const handover = waiter.hasEnded ? await waiter.ended : 'the waiter has the lock';
    return { programs, lockHolders, oldReads, handover, watches: await Promise.all(watches) };
  }

  #start(endpoints: readonly string[], ...args: string[]): Etcdctl {
    const program = new Etcdctl(endpoints, ...args);
    this.#programs.push(program);
    return program;
  }

  /**
   * Returns the events of one node up to the key `last`, or up to the error that ends the watch.
   * Both systems end it if an election takes long, which depends on the machine. It then resumes,
   * as a program would.
   */
  async #watch(endpoint: string, prefix: string): Promise<readonly string[]> {
    const events: string[] = [];
    for (let next = 2; !this.#isOver;) {
      const program = this.#start(
        [endpoint],
        'watch',
        '--prefix',
        prefix,
        `--rev=${next}`,
        '--prev-kv',
        '-w',
        'json',
      );
      const isLast = (): boolean => events.at(-1)?.includes(`${prefix}last`) === true;
      await until(() => {
        for (const line of program.lines.splice(0)) {
          for (const { type, kv, prev_kv } of (JSON.parse(line).Events ??
            []) as WatchResponse['events']) {
            const key = Buffer.from(String(kv?.key), 'base64');
            events.push(
              `${kv?.mod_revision} ${type === undefined ? 'put' : 'delete'} ${key} ${(prev_kv ?? kv)?.lease ?? 0}`,
            );
            next = Number(kv?.mod_revision) + 1;
          }
        }
        return isLast() || program.hasEnded || null;
      });
      if (isLast()) break;
      const error = await program.ended;
      if (!error.includes('no leader')) return [...events, error];
    }

    return events;
  }

  /**
   * Tries the nodes in turn until one answers. `isDone` names an error that a repeated call gets
   * after it has taken effect.
   */
  #call<M extends MethodName>(
    method: M,
    request: Init<RequestOf<M>>,
    {
      endpoints = this.#subject.endpoints,
      isDone,
    }: { readonly endpoints?: readonly string[]; readonly isDone?: RegExp } = {},
  ): Promise<Partial<ResponseOf<M>>> {
    return until(async () => {
      if (this.#isOver) throw new Error('the test has ended');
      this.#turn += 1;
      // A new client has no backoff from earlier failures.
      const client = new EtcdGrpc(endpoints[this.#turn % endpoints.length] ?? '');
      const response = client.call(method, request, ATTEMPT_MS).finally(() => client.close());
      return response.catch(({ details }) => (isDone?.test(details) ? {} : null));
    }, 100);
  }

  /** Creates the key unless an earlier attempt has, and returns the store's revision. */
  async #create(name: string, lease = 0, endpoints = this.#subject.endpoints): Promise<number> {
    const key = bytes(name);
    const compare = [{ key, target: 'VERSION', result: 'EQUAL', version: 0 }] as const;
    const { header } = await this.#call(
      'Txn',
      { compare, success: [{ request_put: { key, lease } }] },
      { endpoints },
    );
    return Number(header?.revision);
  }

  async #write(endpoints = this.#subject.endpoints): Promise<void> {
    for (const end = this.#written + WRITES_PER_STEP; this.#written < end; this.#written += 1) {
      await this.#create(`app/${this.#written}`, 0, endpoints);
    }
  }

  #grant(ID: number, TTL: number): Promise<unknown> {
    return this.#call('LeaseGrant', { ID, TTL }, { isDone: /lease already exists/ });
  }

  #revoke(ID: number | bigint): Promise<unknown> {
    return this.#call('LeaseRevoke', { ID }, { isDone: /lease not found/ });
  }

  #range(prefix: string): Promise<Partial<ResponseOf<'Range'>>> {
    return this.#call('Range', { key: bytes(prefix), range_end: bytes(`${prefix}~`) });
  }

  async #readAt(revision: number, endpoint: string): Promise<readonly string[] | 'compacted'> {
    const request = { key: bytes('a'), range_end: bytes('z'), revision };
    const { kvs } = await this.#call('Range', request, {
      endpoints: [endpoint],
      isDone: /compacted/,
    });
    return kvs?.map(({ key }) => String(key)) ?? 'compacted';
  }

  /** The position of a node that has just reported that it leads. */
  #leader(): Promise<number> {
    return until(async () => {
      for (const [at, endpoint] of this.#subject.endpoints.entries()) {
        const { header, leader } = await this.#call('Status', {}, { endpoints: [endpoint] });
        if (leader === header?.member_id) return at;
      }
      return null;
    });
  }
}

async function startReal(): Promise<Subject> {
  const { close, driver, urls } = await startEtcdUnderTest({ snapshotEntries: SNAPSHOT_ENTRIES });
  onTestFinished(close);
  const run = async (line: string): Promise<void> => {
    await driver.refresh(500);
    const { exit, lines } = await runShellLine(line, {
      driver,
      marked: [],
      cursor: null,
      signal: new AbortController().signal,
    });
    expect(exit, lines.join('\n')).toBe(0);
  };

  return { dir: driver.status().dir ?? '', endpoints: urls.map((url) => new URL(url).host), run };
}

async function startOurs(): Promise<Subject> {
  const cluster = await testCluster({ etcdApi: 'no-login', snapshotEntries: SNAPSHOT_ENTRIES });
  const endpoints = ((await cluster.etcdEnv())['ETCDCTL_ENDPOINTS'] ?? '').split(',');
  return { dir: cluster.dir, endpoints, run: (line) => cluster.run(line) };
}

it('keeps watches, leases and locks through failures as etcd does', {
  ...needs('etcd'),
  timeout: 240_000,
}, async () => {
  // `npm test` relies on the results below, which full searches confirm on real etcd.
  const subjects = [await startOurs(), ...(RUNS_FULL_SEARCHES ? [await startReal()] : [])];
  const [ours, real] = await Promise.all(subjects.map((subject) => new Script(subject).run()));
  if (RUNS_FULL_SEARCHES) expect(ours).toEqual(real);
  expect(ours).toMatchObject({
    programs: ['runs', 'runs', 'runs'],
    lockHolders: [true, false],
    oldReads: NODES.map(() => ['first']),
    handover: 'the waiter has the lock',
  });

  expect(ours?.watches.map((each) => each.map(({ length }) => length))).toEqual(
    NODES.map(() => [(LEADER_FAULTS.length + OUTAGES.length + 1) * WRITES_PER_STEP + 3, 1]),
  );
});
