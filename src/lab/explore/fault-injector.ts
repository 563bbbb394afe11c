import { clamp } from '../../base/numbers.ts';
import { createSeededRandom } from '../../base/random.ts';
import { formatDuration } from '../../base/text/duration.ts';
import { ClientMachine } from '../sim/clients/client-machine.ts';
import type { SimCluster } from '../sim/machine/cluster.ts';
import { SIM_TOKENS } from '../sim/machine/host.ts';
import { simUrlOf } from '../sim/machine/node-settings.ts';
import { FAULT_KINDS, MOMENTS, type Moment, type ProgramFault } from './faults.ts';
import type { Journal, Row } from './journal.ts';
import type { NumberedCall, Program, RequestTrap } from './program.ts';
import type { Site } from './source-line.ts';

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
/** Written and deleted before a compaction, as other applications would write, so that the watch is certain to be behind. */
const FILLER_KEY = '~explore/filler';

export interface InjectorOptions {
  readonly cluster: SimCluster;
  readonly faults: readonly ProgramFault[];
  readonly outageMs: number | undefined;
  readonly journal: Journal;
  readonly record: (row: Partial<Row> & Pick<Row, 'text'>) => void;
}

/** Injects the faults of one run when their calls come, and notes in the journal which other faults would have fitted. */
export class FaultInjector {
  /** Set when the test heals. */
  isDisarmed = false;
  /** The virtual time at which all faults so far are over. */
  quietAt = 0;
  readonly #options: InjectorOptions;
  readonly #cluster: SimCluster;
  /** Belongs to no program, so it is never cut off. */
  readonly #outsider: ClientMachine;

  constructor(options: InjectorOptions) {
    this.#options = options;
    this.#cluster = options.cluster;
    this.#outsider = new ClientMachine(options.cluster, 'outsider', createSeededRandom(1));
  }

  beforeCall(program: Program, call: NumberedCall): void {
    for (const fault of this.#due(program, call.number, call.isWrite ? ['call', 'write'] : ['call'])) {
      const hit = (text: string): void => this.#hit(fault, text, call.site);
      if (fault.kind === 'delay' || fault.kind === 'pause') {
        const ms = fault.kind === 'delay' ? (fault.ms ?? DELAY_MS) : this.#outageMs(program);
        hit(`is paused for ${formatDuration(ms)} before it sends ${call.text}`);
        this.#after(ms, program.pause());
      } else {
        program.setTrap(call, (...request) => this.isDisarmed || this.#strikeRequest(fault, program, call, request));
      }
    }
  }

  afterResult(program: Program, number: number, site: Site): void {
    const moments: Moment[] = ['result'];
    if (program.isMainRunning) moments.push('result-in-main');
    if (program.hasWatch) moments.push('result-with-watch');
    for (const fault of this.#due(program, number, moments)) {
      if (!program.isAlive) return;
      const hit = (text: string): void => this.#hit(fault, text, site);
      const outageMs = this.#outageMs(program);
      if (fault.kind === 'crash') {
        hit('crashes before it sees this result');
        this.#after(RESTART_MS, () => {});
        program.crash();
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

  #due({ name }: Program, call: number, moments: readonly Moment[]): readonly ProgramFault[] {
    if (this.isDisarmed) return [];
    const { faults, journal } = this.#options;
    const kinds = FAULT_KINDS.filter((kind) => moments.includes(MOMENTS[kind]));
    for (const kind of kinds) journal.openings.push({ atMs: this.#cluster.queue.now, fault: { kind, program: name, call } });
    return faults.filter((fault) => fault.program === name && fault.call === call && kinds.includes(fault.kind));
  }

  #strikeRequest(fault: ProgramFault, program: Program, call: NumberedCall, request: Parameters<RequestTrap>): void {
    const hit = (text: string): void => this.#hit(fault, text, call.site);
    const deadlineMs = Math.min(call.deadlineMs ?? program.deadlineMs, LONGEST_DEADLINE_MS);
    if (fault.kind === 'kill-leader') {
      this.#after(KILL_AFTER_MS, () => this.#killLeader((id) => hit(`loses the leader ${id}, which dies during ${call.text}`)));
      return;
    }
    this.#cut(program, deadlineMs + PAST_DEADLINE_MS, fault.kind === 'lose-reply');
    if (fault.kind === 'lose-reply') hit(`sends ${call.text}; it is executed, but the reply is lost`);
    else if (fault.kind === 'lose-request') hit(`sends ${call.text}, and the request is lost`);
    else {
      hit(`sends ${call.text}, and the request is held up for ${formatDuration(deadlineMs + LATE_MS)}`);
      this.#after(deadlineMs + LATE_MS, () => void this.#deliverLate(program, call, request));
    }
  }

  #hit(fault: ProgramFault, text: string, site: Site): void {
    this.#options.journal.hits.push({ atMs: this.#cluster.queue.now, fault });
    this.#options.record({ program: fault.program, text, site, isFault: true });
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
  async #deliverLate({ name }: Program, { text }: NumberedCall, [node, method, params]: Parameters<RequestTrap>): Promise<void> {
    this.#options.record({ program: name, text: `its late request for ${text} reaches the cluster` });
    const listeners = { onNotification: () => {}, onClose: () => {} };
    const options = { url: simUrlOf(node), token: SIM_TOKENS.client, ca: null, timeoutMs: LATE_MS, ...listeners };
    const connection = await this.#outsider.dial(options).catch(() => null);
    await connection?.request(method, params, LATE_MS).catch(() => null);
    connection?.close();
  }

  async #compact(writesFiller: boolean): Promise<void> {
    const client = this.#outsider.connect();
    try {
      if (writesFiller) await client.put(FILLER_KEY, '');
      const { revision } = await (writesFiller ? client.delete(FILLER_KEY) : client.get(FILLER_KEY));
      await client.compact(revision);
      this.#options.record({ text: `compacts its history up to revision ${revision}` });
    } catch {
      // Another fault of the run has taken the leader away, or an earlier compaction has left nothing to do.
    } finally {
      client.close();
    }
  }
}
