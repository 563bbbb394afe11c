/**
 * Injects and heals faults. Each fault is written to the ledger before it is injected, so that any
 * process can heal it.
 */

import { randomInt } from 'node:crypto';
import type { NodeId } from '../../base/brand.ts';
import { ClusterError, errorMessageOf } from '../../base/cluster-error.ts';
import { majority } from '../../base/majority.ts';
import { createSeededRandom, type RandomSource } from '../../base/random.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import { type ActiveFaultRules, NO_ACTIVE_FAULT_RULES } from '../../protocol/fault/plan.ts';
import { MAX_LINK_FAULT_RULES, MAX_NODE_FAULT_RULES } from '../../protocol/fault/plan-limits.ts';
import type { ClusterActionResult, RepairAction } from '../actions.ts';
import type { EndedFault, NodeProcessState, OwnFaults } from '../driver.ts';
import { MAX_ACTIVE_FAULTS } from './active-fault.ts';
import { isClientFaultAction, NO_CLIENT_FAULTS } from './client-faults.ts';
import {
  buildFaultRules,
  type ClusterFaultKind,
  formatFaultCommand,
  type LastingFaultAction,
  listNodesAffectedByFault,
} from './cluster-faults.ts';
import { createBriefFault } from './ended-faults.ts';
import {
  addFaultToLedger,
  addOrReplaceLinkFault,
  combineActiveFaultRules,
  type FaultLedger,
  type LedgerEntry,
  removeFaultsFromLedger,
  removeNodesFromLedger,
  restorePreviousLinkFault,
  toActiveFault,
} from './ledger.ts';
import { coversLink, type LinkSet, listLinks } from './link-faults.ts';
import type {
  LogCorruptionFaultAction,
  PowerLossFaultAction,
  ProcessFaultAction,
} from './process-faults.ts';

type RuleAction = Exclude<LastingFaultAction, ProcessFaultAction | PowerLossFaultAction>;

/** Kinds of fault that keep a node's process down until they are healed. */
const DOWN_KINDS: readonly ClusterFaultKind[] = ['kill', 'power-loss'];

/**
 * The machines of a cluster, real or simulated. They store the ledger and apply what the controller
 * decides.
 */
export interface FaultHost {
  /**
   * Accepts any fault on a node in any state, without limits. Scenario files rely on this in
   * virtual time.
   */
  readonly isLenient?: boolean;
  /** Runs `work` while no other controller changes the ledger. */
  lock<T>(work: () => Promise<T>): Promise<T>;
  read(): Promise<FaultLedger>;
  /** Also records the faults that this ledger ends, at the time `endedAt` or now. */
  write(ledger: FaultLedger, endedAt?: number): Promise<void>;
  recordEnded(faults: readonly EndedFault[]): Promise<void>;
  now(): number;
  members(): Promise<readonly NodeId[]>;
  state(node: NodeId): Promise<NodeProcessState>;
  /** Resolves with the id of the process, if it has one. */
  control(
    node: NodeId,
    verb: 'start' | 'stop' | 'kill' | 'pause' | 'resume',
  ): Promise<number | null>;
  /** Drops unsynced changes from the disk of a killed node. */
  losePower(node: NodeId, random: RandomSource): Promise<void>;
  /** Flips bits in the log of a killed node, and describes where. */
  corrupt(node: NodeId, random: RandomSource): Promise<string>;
  /** Sends the rules to a running node. Absent if `write` is enough. */
  push?(node: NodeId, rules: ActiveFaultRules): Promise<unknown>;
  /** Whether the nodes apply faults to clients. */
  readonly hasClientFaults?: boolean;
  assertCanStart?(restarted?: readonly NodeId[]): Promise<void>;
  /** The line that starts these nodes. */
  startCommand?(nodes: readonly NodeId[]): string;
  assertCanLosePower?(node: NodeId): Promise<unknown>;
}

/** Gets the nodes that a repair has started, and that are therefore expected to answer soon. */
type StartListener = (nodes: readonly NodeId[]) => void;

export class FaultController {
  readonly #host: FaultHost;
  readonly #owner: string;
  #nodes: readonly NodeId[] = [];

  /** `owner` of the faults that this controller injects: `cli`, or a console's id. */
  constructor(host: FaultHost, owner: string) {
    this.#host = host;
    this.#owner = owner;
  }

  set(action: LastingFaultAction): Promise<ClusterActionResult> {
    return this.#withLock(async (ledger) => {
      if (!this.#host.isLenient && ledger.faults.length >= MAX_ACTIVE_FAULTS) {
        throw new ClusterError(`${MAX_ACTIVE_FAULTS} faults are active: heal some first.`);
      }

      switch (action.type) {
        case 'kill':
          return this.#kill(ledger, action);
        case 'power-loss':
          return this.#losePower(ledger, action);
        case 'pause':
          return this.#pause(ledger, action);
        default:
          return this.#setRules(ledger, action);
      }
    });
  }

  repair(action: RepairAction, onStarted?: StartListener): Promise<ClusterActionResult> {
    if (action.type === 'heal') return this.heal(action.fault, onStarted);
    if (action.type === 'undo') return this.undo(onStarted);
    return action.type === 'restart'
      ? this.restart(action.nodes, onStarted)
      : this.resume(action.nodes);
  }

  /**
   * Starts nodes that are down, and restarts the others. Ends their kill, power-loss and pause
   * faults.
   */
  restart(nodes: readonly NodeId[], onStarted?: StartListener): Promise<ClusterActionResult> {
    return this.#withLock(async (ledger) => {
      await this.#host.assertCanStart?.(nodes);
      await this.#host.recordEnded([createBriefFault('restart', nodes, this.#host.now())]);
      await this.#host.write(removeNodesFromLedger(ledger, nodes, [...DOWN_KINDS, 'pause']));
      const pids = await Promise.all(
        nodes.map(async (node) => {
          await this.#host.control(node, 'stop');
          return this.#host.control(node, 'start');
        }),
      );
      onStarted?.(nodes);
      return { text: `restarted ${withPids(nodes, pids)}`, fault: null };
    });
  }

  resume(nodes: readonly NodeId[]): Promise<ClusterActionResult> {
    return this.#withLock(async (ledger) => {
      const states = await this.#states(nodes);
      const paused = nodes.filter((node) => this.#host.isLenient || states.get(node) === 'paused');
      if (paused.length === 0) {
        throw new ClusterError(`${describe(nodes, states)}: there is nothing to resume.`);
      }
      const left = removeNodesFromLedger(ledger, nodes, ['pause']);
      await this.#host.write(left);
      await Promise.all(paused.map((node) => this.#host.control(node, 'resume')));
      await this.#push(left, paused);
      return { text: `resumed ${paused.join(', ')}`, fault: null };
    });
  }

  heal(id: number | null, onStarted?: StartListener): Promise<ClusterActionResult> {
    return this.#withLock(async (ledger) => {
      if (id !== null && !ledger.faults.some((fault) => fault.id === id)) {
        const active = ledger.faults.map((fault) => fault.id).join(', ');
        throw new ClusterError(
          `There is no active fault ${id}${active === '' ? '' : `; active faults: ${active}`}.`,
        );
      }
      const result = await this.#end(ledger, (fault) => id === null || fault.id === id, onStarted);
      const notes = ledger.faults.length === 0 ? await this.#describeDownNodes() : [];
      return notes.length === 0 ? result : { ...result, notes };
    });
  }

  /** A node can be down without a fault, as after a heal that could not start it. */
  async #describeDownNodes(): Promise<readonly string[]> {
    if (this.#host.startCommand === undefined) return [];
    const states = await this.#states(this.#nodes);
    const down = this.#nodes.filter((node) => states.get(node) === 'down');
    if (down.length === 0) return [];
    const advice = down.length === 1 ? 'is down. Start it' : 'are down. Start them';
    return [`${down.join(', ')} ${advice} with: ${this.#host.startCommand(down)}`];
  }

  /**
   * Heals the newest fault of the cluster, or restores its previous setting if it is a changed link
   * fault.
   */
  undo(onStarted?: StartListener): Promise<ClusterActionResult> {
    return this.#withLock(async (ledger) => {
      const newest = ledger.faults.at(-1);
      if (newest === undefined) {
        throw new ClusterError(
          'No fault is active: there is nothing to undo. To take back a change to keys, use revert.',
        );
      }
      return (
        (await this.#takeBack(ledger, newest)) ??
        this.#end(ledger, (fault) => fault === newest, onStarted)
      );
    });
  }

  /**
   * Restores the previous setting of a changed link fault. Returns null if there is none, or if
   * that setting has expired.
   */
  async #takeBack(ledger: FaultLedger, newest: LedgerEntry): Promise<ClusterActionResult | null> {
    const former = restorePreviousLinkFault(ledger, newest, this.#host.now());
    if (former === null) return null;
    await this.#host.write(former.ledger);
    const unreached = await this.#push(former.ledger);
    const faults = [newest, ...former.ledger.faults.slice(-1)];
    return {
      ...describeFaults(faults, unreached, ([from, to]) => `undid ${from}: back to ${to}`),
      fault: former.id,
    };
  }

  /** Undefined for a single command, whose faults outlast it. */
  get ownFaults(): OwnFaults | undefined {
    const owner = this.#owner;
    return owner === 'cli' ? undefined : { owner, end: () => this.endOwner(owner) };
  }

  endOwner(owner: string): Promise<ClusterActionResult> {
    return this.#withLock((ledger) => this.#end(ledger, (fault) => fault.owner === owner));
  }

  /** `now` is wall-clock time. If no fault has expired, this only reads the ledger. */
  async expire(now: number): Promise<ClusterActionResult | null> {
    const due = (fault: LedgerEntry): boolean => fault.until !== null && fault.until <= now;
    const { faults } = await this.#host.read();
    return faults.some(due) ? this.#withLock((ledger) => this.#end(ledger, due)) : null;
  }

  /**
   * Ends this console's pauses of nodes that were resumed or killed from outside. A script may
   * still want to heal its own.
   */
  endOvertakenPauses(): Promise<void> {
    return this.#withLock(async (ledger) => {
      const isOwn = (owner: string): boolean => owner === this.#owner && owner !== 'cli';
      const own = ledger.faults.flatMap(({ kind, nodes, owner }) =>
        kind === 'pause' && isOwn(owner) ? nodes : [],
      );
      const states = await this.#states(own);
      const overtaken = own.filter((node) => states.get(node) !== 'paused');
      if (overtaken.length === 0) return;
      const left = removeNodesFromLedger(ledger, overtaken, ['pause']);
      await this.#host.write(left);
      await this.#push(left, overtaken);
    });
  }

  async #withLock<T>(work: (ledger: FaultLedger) => Promise<T>): Promise<T> {
    return this.#host.lock(async () => {
      this.#nodes = await this.#host.members();
      return work(await this.#host.read());
    });
  }

  async #kill(ledger: FaultLedger, action: ProcessFaultAction): Promise<ClusterActionResult> {
    const states = await this.#states(action.nodes);
    const alive = action.nodes.filter(
      (node) => this.#host.isLenient || states.get(node) !== 'down',
    );
    if (alive.length === 0) throw new ClusterError(`${describe(action.nodes, states)} already.`);

    const fault = this.#record('kill', `kill ${alive.join(',')}`, alive, action.forMs);
    const next = addFaultToLedger(
      removeNodesFromLedger(ledger, alive, [...DOWN_KINDS, 'pause']),
      fault,
    );

    await this.#host.write(next.ledger);
    const pids = await Promise.all(alive.map((node) => this.#host.control(node, 'kill')));
    return { text: `killed ${withPids(alive, pids)}`, fault: next.id };
  }

  /**
   * Kills all nodes before it changes any disk, so that no node runs on after another has lost
   * power.
   */
  async #losePower(
    ledger: FaultLedger,
    { nodes, seed, forMs }: PowerLossFaultAction,
  ): Promise<ClusterActionResult> {
    for (const node of nodes) await this.#host.assertCanLosePower?.(node);
    const fault = this.#record('power-loss', `power-loss ${nodes.join(',')}`, nodes, forMs);
    const next = addFaultToLedger(
      removeNodesFromLedger(ledger, nodes, [...DOWN_KINDS, 'pause']),
      fault,
    );
    await this.#host.write(next.ledger);
    await Promise.all(nodes.map((node) => this.#host.control(node, 'kill')));
    const random = createSeededRandom(seed ?? randomInt(2 ** 32));
    for (const node of nodes) await this.#host.losePower(node, random.fork(node));
    return { text: `power lost on ${nodes.join(', ')}`, fault: next.id };
  }

  /**
   * Flips bits in the nodes' logs and restarts them. No command heals this fault; the cluster may
   * repair the logs.
   */
  rot(action: LogCorruptionFaultAction, voters: readonly NodeId[]): Promise<ClusterActionResult> {
    return this.#withLock(async (ledger) => {
      await this.#host.assertCanStart?.(action.nodes);
      const rotten = [...new Set([...ledger.rotten, ...action.nodes])].filter((node) =>
        this.#nodes.includes(node),
      );

      if (!this.#host.isLenient) refuseMajority(rotten, voters, action.force);
      await this.#host.recordEnded([createBriefFault('rot', action.nodes, this.#host.now())]);
      await this.#host.write({
        ...removeNodesFromLedger(ledger, action.nodes, [...DOWN_KINDS, 'pause']),
        rotten,
      });

      const random = createSeededRandom(action.seed ?? randomInt(2 ** 32));
      const words: string[] = [];
      for (const node of action.nodes) {
        await this.#host.control(node, 'kill');
        words.push(`${node} (${await this.#host.corrupt(node, random.fork(node))})`);
        await this.#host.control(node, 'start');
      }

      return { text: `damaged ${words.join(', ')}`, fault: null };
    });
  }

  /** Records a stall that the nodes have just begun. It happens even if that fails. */
  recordStall(nodes: readonly NodeId[], ms: number): Promise<void> {
    const stall = createBriefFault('stall', nodes, this.#host.now(), ms);
    return this.#host.lock(() => this.#host.recordEnded([stall])).catch(() => {});
  }

  async #pause(ledger: FaultLedger, action: ProcessFaultAction): Promise<ClusterActionResult> {
    const states = await this.#states(action.nodes);
    const up = action.nodes.filter((node) => this.#host.isLenient || states.get(node) === 'up');
    if (up.length === 0) {
      throw new ClusterError(`${describe(action.nodes, states)}: there is nothing to pause.`);
    }
    const fault = this.#record('pause', `pause ${up.join(',')}`, up, action.forMs);
    const next = addFaultToLedger(removeNodesFromLedger(ledger, up, ['pause']), fault);
    await this.#host.write(next.ledger);
    const pids = await Promise.all(up.map((node) => this.#host.control(node, 'pause')));
    return { text: `paused ${withPids(up, pids)}`, fault: next.id };
  }

  async #setRules(ledger: FaultLedger, action: RuleAction): Promise<ClusterActionResult> {
    if (isClientFaultAction(action) && this.#host.hasClientFaults !== true) {
      throw new ClusterError(NO_CLIENT_FAULTS);
    }
    const command = formatFaultCommand(action);
    const record = this.#record(
      action.type,
      command,
      listNodesAffectedByFault(action),
      action.forMs,
    );

    const whole = {
      ...record,
      ...buildFaultRules(action, this.#nodes, record.until, `${ledger.nextId}-${record.since}`),
    };

    const changes = action.type === 'link' && action.instead === true;
    const next = changes ? addOrReplaceLinkFault(ledger, whole) : addFaultToLedger(ledger, whole);
    if (!this.#host.isLenient) refuseTooMany(combineActiveFaultRules(next.ledger));
    await this.#host.write(next.ledger);
    const unreached = await this.#push(next.ledger);

    const notes = changes ? describeOverlaps(next.ledger.faults.slice(0, -1), action) : [];
    const result = { text: command, fault: next.id, ...(notes.length > 0 && { notes }) };
    return unreached === '' ? result : { ...result, text: `${command} (${unreached})`, unreached };
  }

  #record(
    kind: LedgerEntry['kind'],
    command: string,
    nodes: readonly NodeId[],
    forMs: number | null,
  ): Omit<LedgerEntry, 'id'> {
    const since = this.#host.now();
    const until = forMs === null ? null : since + forMs;
    return {
      kind,
      command,
      nodes: [...nodes],
      ...NO_ACTIVE_FAULT_RULES,
      since,
      until,
      owner: this.#owner,
    };
  }

  /** Paused nodes are resumed first, since they cannot receive a new fault plan. */
  async #end(
    ledger: FaultLedger,
    ended: (fault: LedgerEntry) => boolean,
    onStarted?: StartListener,
  ): Promise<ClusterActionResult> {
    const over = ledger.faults.filter(ended);
    if (over.length === 0) return { text: 'no fault is active', fault: null };

    const left = removeFaultsFromLedger(ledger, ended);
    const hasFault = (node: NodeId, kinds: readonly ClusterFaultKind[]): boolean =>
      left.faults.some(({ kind, nodes }) => kinds.includes(kind) && nodes.includes(node));
    const affected = (
      kinds: readonly ClusterFaultKind[],
      holding: readonly ClusterFaultKind[],
    ): readonly NodeId[] =>
      [
        ...new Set(over.filter(({ kind }) => kinds.includes(kind)).flatMap(({ nodes }) => nodes)),
      ].filter((node) => !hasFault(node, holding));

    const resumed = affected(['pause'], ['pause']);
    const endedAt = this.#host.now();
    await Promise.all(resumed.map((node) => this.#host.control(node, 'resume')));
    await this.#host.write(left, endedAt);
    const ruled = over.some(
      ({ links, disks, clocks, clients = [] }) => [links, disks, clocks, clients].flat().length > 0,
    );

    const unreached = await this.#push(left, ruled ? this.#nodes : resumed);
    // Healing a fault also restarts the nodes that are down because of it. Disk faults are
    // included, since a node stops by itself when its disk fails.
    const states = await this.#states(affected([...DOWN_KINDS, 'disk'], DOWN_KINDS));
    const down = [...states].flatMap(([node, state]) => (state === 'down' ? [node] : []));
    if (down.length > 0) await this.#host.assertCanStart?.();
    await Promise.all(down.map((node) => this.#host.control(node, 'start')));

    // A disk fault that is still active may rightly keep its node from starting.
    onStarted?.(down.filter((node) => !hasFault(node, ['disk'])));
    return {
      ...describeFaults(over, unreached, (names) => `healed ${names.join(', ')}`),
      fault: null,
    };
  }

  /**
   * Sends the fault plan to those of the nodes that run. Describes the ones that did not receive
   * it; empty if all did.
   */
  async #push(ledger: FaultLedger, wanted: readonly NodeId[] = this.#nodes): Promise<string> {
    const states = await this.#states(wanted);
    const nodes = wanted.filter((node) => states.get(node) === 'up');
    const plan = combineActiveFaultRules(ledger);
    const results = await Promise.all(
      nodes.map((node) =>
        this.#host.push?.(node, plan).then(
          () => null,
          (error: unknown) => `${node} could not be notified: ${errorMessageOf(error)}`,
        ),
      ),
    );

    return results.filter((result) => typeof result === 'string').join('; ');
  }

  async #states(nodes: readonly NodeId[]): Promise<ReadonlyMap<NodeId, NodeProcessState>> {
    const found = await Promise.all(nodes.map((node) => this.#host.state(node)));
    return new Map(nodes.map((node, index) => [node, found[index] ?? 'down']));
  }
}

/** `--json` and recordings name a fault by its stored command, and people see its label. */
function describeFaults(
  faults: readonly LedgerEntry[],
  unreached: string,
  sentence: (names: readonly string[]) => string,
): Pick<ClusterActionResult, 'text' | 'label'> {
  const remark = unreached === '' ? '' : ` (${unreached})`;
  const text = sentence(faults.map(({ command }) => command)) + remark;
  const label = sentence(faults.map((fault) => toActiveFault(fault).label)) + remark;
  return label === text ? { text } : { text, label };
}

/** Names the link faults that `--instead` has not replaced, and whose effects add to the new one. */
function describeOverlaps(others: readonly LedgerEntry[], set: LinkSet): readonly string[] {
  return others
    .map(toActiveFault)
    .filter(
      ({ action }) =>
        action.type === 'link' && listLinks(action).some((link) => coversLink(set, link)),
    )
    .map(({ id, label }) => `Fault ${id} still applies too: ${label}`);
}

function refuseMajority(
  damaged: readonly NodeId[],
  voters: readonly NodeId[],
  force: boolean,
): void {
  const rotten = damaged.filter((node) => voters.includes(node));
  const count = voters.length;
  if (force || rotten.length <= count - majority(count)) return;
  throw new ClusterError(
    `Together with earlier faults, this would damage ${rotten.length} of ${formatCountWithNoun(count, 'voter')} (${rotten.join(', ')}), and acknowledged writes could be lost. Keep a majority undamaged, or add --force.`,
  );
}

function refuseTooMany({ links, disks, clocks }: ActiveFaultRules): void {
  if (
    links.length <= MAX_LINK_FAULT_RULES &&
    disks.length <= MAX_NODE_FAULT_RULES &&
    clocks.length <= MAX_NODE_FAULT_RULES
  ) {
    return;
  }
  throw new ClusterError(
    `All faults together may have ${MAX_LINK_FAULT_RULES} rules for links and ${MAX_NODE_FAULT_RULES} each for disks and clocks: heal some first.`,
  );
}

function withPids(nodes: readonly NodeId[], pids: readonly (number | null)[]): string {
  return nodes
    .map((node, index) => (pids[index] == null ? node : `${node} (pid ${pids[index]})`))
    .join(', ');
}

function describe(nodes: readonly NodeId[], states: ReadonlyMap<NodeId, NodeProcessState>): string {
  return nodes.map((node) => `${node} is ${states.get(node) ?? 'unknown'}`).join(', ');
}
