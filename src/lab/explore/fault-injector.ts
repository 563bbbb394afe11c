import { asNodeId } from '../../base/brand.ts';
import { clamp } from '../../base/numbers.ts';
import { createSeededRandom } from '../../base/random.ts';
import { formatDuration } from '../../base/text/duration.ts';
import { toKeyBounds } from '../../client/range-pages.ts';
import { compareKeys } from '../../store/kv/key-order.ts';
import { isWriteMethod } from '../../store/wire/methods.ts';
import { ClientMachine } from '../sim/clients/client-machine.ts';
import type { SimCluster } from '../sim/machine/cluster.ts';
import { SIM_TOKENS } from '../sim/machine/host.ts';
import { simUrlOf } from '../sim/machine/node-settings.ts';
import { compactHistory } from './compact-history.ts';
import type { FaultSchedule } from './fault-schedule.ts';
import { type Fault, kindsAt, type Moment } from './faults.ts';
import type { Journal, Row } from './journal.ts';
import type { NumberedCall, Program, ProgramFaults, SentRequest } from './program.ts';
import { type Site, sourceLineOf } from './source-line.ts';
import type { CallOrigin } from './traced-client.ts';

/** Long enough for other programs to make a dozen calls. */
const DELAY_MS = 100;
export const RESTART_MS = 1_000;
/** A lost request or reply stays lost until this long after the call's deadline. */
const PAST_DEADLINE_MS = 100;
const LONGEST_DEADLINE_MS = 30_000;
/** A late request arrives this long after the deadline, when the program has already reacted to the error. */
const LATE_MS = 1_000;
/** The request has then reached the leader, and is not yet committed. */
const KILL_AFTER_MS = 2;
const LEADER_DOWN_MS = 2_000;
const COMPACTION_CUT_MS = 3_000;
const COMPACTION_MS = 500;
const OUTAGE = { pastLeaseMs: 2_000, minMs: 6_000, maxMs: 62_000 };
/** Outlasts ten attempts with the default deadline, and the pauses between them. */
const LONG_OUTAGE_MS = 90_000;
const WATCH_LAG_MS = 2_000;
/** The other requests are about nodes, sessions and connections. */
const STORE_METHOD = /^(?:kv\.(?!unwatch)|lease\.)/;

type Moments = Partial<Record<Moment<'test'>, boolean>>;

/** The request as a report names it. */
interface Subject extends Omit<CallOrigin, 'site'> {
  readonly site: Site | null;
}

export interface InjectorOptions {
  readonly cluster: SimCluster;
  readonly schedule: FaultSchedule;
  readonly programs: () => readonly Program[];
  readonly outageMs: number | undefined;
  readonly journal: Journal;
  readonly record: (row: Partial<Row> & Pick<Row, 'text'>) => void;
}

/** Injects the faults of one run of a test, when their calls and requests come. */
export class FaultInjector implements ProgramFaults {
  /** The virtual time at which all faults so far are over. */
  quietAt = 0;
  readonly #options: InjectorOptions;
  readonly #cluster: SimCluster;
  /** Belongs to no program, so it is never cut off. */
  readonly #outsider: ClientMachine;
  readonly #requestCounts = new Map<string, number>();

  constructor(options: InjectorOptions) {
    this.#options = options;
    this.#cluster = options.cluster;
    this.#outsider = new ClientMachine(options.cluster, 'outsider', createSeededRandom(1));
  }

  beforeCall(program: Program, call: NumberedCall): void {
    const moments = { call: true, 'write-call': call.isWrite, 'call-in-main': program.isMainRunning };
    for (const fault of this.#due(moments, program.name, call.number, placeOf(program, call))) {
      if (!program.isAlive) return;
      const hit = (text: string): void => this.#hit(fault, program, text, call.site);
      if (fault.kind === 'crash-before') {
        hit(`crashes before it sends ${call.text}`);
        this.#crash(program);
      } else {
        const ms = fault.kind === 'delay' ? (fault.ms ?? DELAY_MS) : this.#outageMs(program);
        hit(`is paused for ${formatDuration(ms)} before it sends ${call.text}`);
        this.#after(ms, program.pause());
      }
    }
  }

  beforeRequest(program: Program, request: SentRequest): void {
    const { decides, method, origin } = request;
    const isWrite = isWriteMethod(method) || decides.some((call) => call.isWrite);
    const isOfStore = STORE_METHOD.test(method);
    const usesFollower = isWrite ? program.hasWatch : this.#findLaggingRevision(request) !== null;
    const moments = { request: true, 'write-request': isWrite, 'store-request': isOfStore, 'use-of-follower': usesFollower };
    const offer = (target: string, number: number, place: string, subject: Subject): void => {
      for (const fault of this.#due(moments, target, number, place)) this.#strikeRequest(fault, program, subject, request);
    };
    for (const call of decides) offer(program.name, call.number, placeOf(program, call), call);
    if (decides.length > 0) return;
    const target = `${program.name}:${method}`;
    const number = (this.#requestCounts.get(target) ?? 0) + 1;
    this.#requestCounts.set(target, number);
    // Any call may have to connect first, which does not make it a new place.
    if (origin === undefined || (!isOfStore && 'number' in origin))
      offer(target, number, `${program.name} ${method}`, { text: method, site: null });
    else offer(target, number, `${placeOf(program, origin)} (${method})`, { ...origin, text: `${method} for ${origin.text}` });
  }

  afterResult(program: Program, number: number, origin: CallOrigin): void {
    const moments = { result: true, 'result-in-main': program.isMainRunning, 'result-with-watch': program.hasWatch };
    for (const fault of this.#due(moments, program.name, number, placeOf(program, origin))) {
      if (!program.isAlive) return;
      const hit = (text: string): void => this.#hit(fault, program, text, origin.site);
      const outageMs = this.#outageMs(program);
      if (fault.kind === 'crash') {
        hit('crashes before it sees this result');
        this.#crash(program);
      } else if (fault.kind === 'pause-after') {
        hit(`is paused for ${formatDuration(outageMs)} before it sees this result`);
        this.#after(outageMs, program.pause());
      } else if (fault.kind === 'cut-off') {
        hit(`is cut off from the cluster for ${formatDuration(outageMs)}`);
        this.#cut(program, outageMs);
      } else {
        hit(`is cut off for ${formatDuration(COMPACTION_CUT_MS)}, and the history is compacted meanwhile`);
        this.#cut(program, COMPACTION_CUT_MS);
        this.#after(COMPACTION_CUT_MS - COMPACTION_MS, () => void this.#compact(!program.watchesAllKeys));
      }
    }
  }

  #due(moments: Moments, target: string, number: number, place: string): readonly Fault[] {
    return this.#options.schedule.due(kindsAt('test', moments), target, number, place);
  }

  #crash(program: Program): void {
    this.#after(RESTART_MS, () => {});
    program.crash();
  }

  #strikeRequest(fault: Fault, program: Program, call: Subject, request: SentRequest): void {
    const hit = (text: string): void => this.#hit(fault, program, text, call.site);
    if (fault.kind === 'kill-leader') {
      this.#after(KILL_AFTER_MS, () => this.#killLeader((id) => hit(`loses the leader ${id}, which dies during ${call.text}`)));
    } else if (fault.kind === 'outage') {
      hit(`sends ${call.text}, but no program reaches the cluster for ${formatDuration(LONG_OUTAGE_MS)}`);
      for (const each of this.#options.programs()) this.#cut(each, LONG_OUTAGE_MS);
    } else if (fault.kind === 'lag') hit(`sends ${call.text}${this.#lag(program, request)}`);
    else this.#lose(fault, program, call, request);
  }

  /** Returns the end of the sentence that reports it. */
  #lag(program: Program, request: SentRequest): string {
    const revision = this.#findLaggingRevision(request);
    if (revision !== null) {
      request.params = { ...request.params, revision };
      return ` to a follower that is still at revision ${revision}`;
    }
    program.delayWatches(WATCH_LAG_MS);
    this.#after(WATCH_LAG_MS, () => {});
    return `, and the follower that serves its watches lags for ${formatDuration(WATCH_LAG_MS)}`;
  }

  /**
   * For a stale read, returns the revision before the last change of its keys. A read at that revision gets the answer of a follower
   * that lacks only this change. Cutting a follower off instead would have to begin before the read is known.
   */
  #findLaggingRevision({ method, node, origin, params }: SentRequest): number | null {
    const { consistency, key, revision: pinned } = Object(params);
    if (!['kv.get', 'kv.range'].includes(method) || consistency !== 'stale' || pinned !== undefined) return null;
    const machine = this.#cluster.nodes.get(asNodeId(node))?.replica?.machine;
    if (machine === undefined || origin?.node === this.#cluster.leader()?.id) return null;
    const { start, end } = toKeyBounds(params);
    const isRead = (changed: string): boolean =>
      key === undefined ? compareKeys(changed, start) >= 0 && (end === null || compareKeys(changed, end) < 0) : changed === key;
    for (let revision: number = machine.revision; revision > machine.compactedBelow; revision -= 1) {
      const changes = [...machine.history.changesOf(revision)];
      if (changes.some((change) => isRead(change.type === 'put' ? change.kv.key : change.key))) return revision - 1;
    }
    return null;
  }

  #lose(fault: Fault, program: Program, call: Subject, request: SentRequest): void {
    const hit = (text: string): void => this.#hit(fault, program, text, call.site);
    const deadlineMs = Math.min(call.deadlineMs ?? program.deadlineMs, LONGEST_DEADLINE_MS);
    this.#cut(program, deadlineMs + PAST_DEADLINE_MS, fault.kind === 'lose-reply');
    if (fault.kind === 'lose-reply') hit(`sends ${call.text}; it is executed, but the reply is lost`);
    else if (fault.kind === 'lose-request') hit(`sends ${call.text}, and the request is lost`);
    else {
      hit(`sends ${call.text}, and the request is held up for ${formatDuration(deadlineMs + LATE_MS)}`);
      this.#after(deadlineMs + LATE_MS, () => void this.#deliverLate(program, call, request));
    }
  }

  #hit(fault: Fault, { name }: Program, text: string, site: Site | null): void {
    this.#options.schedule.noteHit(fault);
    this.#options.record({ program: name, text, site, isFault: true });
  }

  #outageMs({ longestLeaseMs }: Program): number {
    return this.#options.outageMs ?? clamp(longestLeaseMs + OUTAGE.pastLeaseMs, OUTAGE.minMs, OUTAGE.maxMs);
  }

  #after(ms: number, run: () => void): void {
    const { queue } = this.#cluster;
    this.quietAt = Math.max(this.quietAt, queue.now + ms);
    queue.after(ms, run);
  }

  /** The connections break at the end, so that nothing which the cut has held back is delivered. */
  #cut({ machine: { name } }: Program, ms: number, isRepliesOnly = false): void {
    const { network, nodes } = this.#cluster;
    for (const node of nodes.keys()) {
      const ends = [network.sever(node, name), ...(isRepliesOnly ? [] : [network.sever(name, node)])];
      this.#after(ms, () => {
        network.reset(name, node);
        for (const end of ends) end();
      });
    }
  }

  /** It kills none while another node is down, so a majority always runs. */
  #killLeader(onKill: (id: string) => void): void {
    const { journal } = this.#options;
    const leader = this.#cluster.leader();
    if (leader === null || [...this.#cluster.nodes.values()].some(({ state }) => state !== 'up')) return;
    onKill(leader.id);
    journal.commands.push({ before: journal.rows.length, line: 'kill leader' });
    leader.crash();
    this.#after(LEADER_DOWN_MS, () => {
      journal.commands.push({ before: journal.rows.length, line: 'heal' });
      leader.start();
    });
  }

  /** The request keeps its session and sequence number, so the store may refuse it, as it would a real late one. */
  async #deliverLate({ name }: Program, { text }: Subject, { node, method, params }: SentRequest): Promise<void> {
    this.#options.record({ program: name, text: `its late request for ${text} reaches the cluster` });
    const listeners = { onNotification: () => {}, onClose: () => {} };
    const options = { url: simUrlOf(node), token: SIM_TOKENS.client, ca: null, timeoutMs: LATE_MS, ...listeners };
    const connection = await this.#outsider.dial(options).catch(() => null);
    await connection?.request(method, params, LATE_MS).catch(() => null);
    connection?.close();
  }

  async #compact(writesFiller: boolean): Promise<void> {
    const client = this.#outsider.connect();
    const revision = await compactHistory(client, writesFiller);
    client.close();
    if (revision !== null) this.#options.record({ text: `compacts its history up to revision ${revision}` });
  }
}

/** For example `shop put at shop.js:12`. */
function placeOf({ name }: Program, { text, site }: CallOrigin): string {
  const line = sourceLineOf(site);
  return `${name} ${text.split(' ', 1)[0]}${line && ` at ${line}`}`;
}
