/**
 * Finds the nodes whose memory may be the last copy of the data. A node whose files were removed,
 * replaced or damaged has its data only in memory. That matters unless a majority serves from
 * intact files.
 */
import { asNodeId, type NodeId } from '../../../base/brand.ts';
import { poll } from '../../../base/wait.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import { tallyVotes } from '../../../protocol/raft/quorum.ts';
import { hasLostFiles } from '../../../protocol/status/halt.ts';
import {
  hasDamagedFiles,
  type MemberStatus,
  whyNotServing,
} from '../../../protocol/status/status.ts';
import { mayHoldLog } from '../../../store/offline/data-files.ts';
import { clusterFilePaths } from '../folder/directory.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { findMemberProcesses, type MemberWithProcess } from '../processes/find-cluster.ts';
import { findNodeProcess, pauseNode, resumeNode } from '../processes/processes.ts';

const STATUS_TIMEOUT_MS = 1_000;
/** The time that a busy node gets to answer. */
export const BUSY_TIMEOUT_MS = 10_000;
/** A node that runs notices within this time that its files were replaced. */
const HALT_TIMEOUT_MS = 1_000;

export interface RunningMember extends Pick<MemberWithProcess, 'pid'> {
  readonly id: NodeId;
  /** Null if the node is silent. */
  readonly status: MemberStatus | null;
  readonly isPaused: boolean;
  readonly lacksLog: boolean;
}

export interface StopRequest {
  /** Null for all nodes. */
  readonly nodes: readonly string[] | null;
  /**
   * False for nodes that have only just started, and so have nothing but what they read from their
   * disks. Default true.
   */
  readonly awaitsSilent?: boolean;
  readonly signal?: AbortSignal | undefined;
  /** Gets a line before a long wait. */
  readonly onProgress?: ((line: string) => void) | undefined;
}

export interface Danger {
  /** All nodes that run. */
  readonly members: readonly RunningMember[];
  /** The stopping nodes that have their data only in memory. */
  readonly endangered: readonly RunningMember[];
  /** The stopping nodes of which that is unknown. */
  readonly silent: readonly RunningMember[];
}

/** A node needs up to a second to notice a deletion, and a script may stop it sooner. */
export const hasLostData = ({ lacksLog, status }: RunningMember): boolean =>
  lacksLog || hasLostFiles(status?.halted ?? null);

const isEndangered = (member: RunningMember): boolean =>
  hasLostData(member) || hasDamagedFiles(member.status);

const isSilent = ({ isPaused, status }: RunningMember): boolean => status === null && !isPaused;

function hasServingMajority(members: readonly RunningMember[]): boolean {
  const serving = members
    .flatMap((member) => (isEndangered(member) ? [] : (member.status ?? [])))
    .filter((status) => whyNotServing(status) === null);
  const ids = new Set(serving.map(({ id }) => id));
  return serving.some(
    ({ configuration, role }) =>
      role === 'leader' && tallyVotes(configuration, ids, new Set()) === 'won',
  );
}

/**
 * One look at a cluster before a stop. Call `findDanger` once, and `pauseAgain` when the stop has
 * ended or was given up.
 */
export class StopSurvey {
  readonly #client: ClusterClient;
  readonly #dir: string;
  readonly #request: StopRequest;
  readonly #resumed: RunningMember[] = [];

  constructor(client: ClusterClient, dir: string, request: StopRequest) {
    this.#client = client;
    this.#dir = dir;
    this.#request = request;
  }

  /**
   * Null if the stop is safe. All nodes are asked at once, but the others' answers are awaited only
   * if a stopping node is suspect.
   */
  async findDanger(config: ClusterConfig): Promise<Danger | null> {
    const answers = await this.#askAll(config);
    const stopping = await Promise.all(
      [...answers].flatMap(([id, answer]) => (this.#isStopping(id) ? answer : [])),
    );
    if (!stopping.some((member) => this.#isSuspect(member))) return null;

    const firstAnswers = await Promise.all(answers.values());
    if (hasServingMajority(firstAnswers)) return null;

    const members = await this.#askAgain(config, firstAnswers);
    if (members === null) return null;

    const targets = members.filter(({ id }) => this.#isStopping(id));
    const silent = targets.filter((member) => this.#isAwaited(member) && !isEndangered(member));
    return { members, endangered: targets.filter(isEndangered), silent };
  }

  /** A node that has been restarted is another process, and stays as it is. */
  async pauseAgain(): Promise<void> {
    for (const { id, pid } of this.#resumed) {
      if ((await findNodeProcess(this.#dir, id)).pid === pid) await pauseNode(this.#dir, id);
    }
  }

  #isStopping(id: string): boolean {
    return this.#request.nodes?.includes(id) ?? true;
  }

  #isAwaited(member: RunningMember): boolean {
    return isSilent(member) && this.#request.awaitsSilent !== false;
  }

  /**
   * While other nodes continue to run, a resumed node could change what they do. So only a missing
   * log is a reason then.
   */
  #needsResuming({ isPaused, lacksLog }: RunningMember): boolean {
    return isPaused && (lacksLog || this.#request.nodes === null);
  }

  #isSuspect(member: RunningMember): boolean {
    const hasWithdrawn = member.status !== null && whyNotServing(member.status) !== null;
    return (
      isEndangered(member) || hasWithdrawn || this.#isAwaited(member) || this.#needsResuming(member)
    );
  }

  async #askAll(config: ClusterConfig): Promise<ReadonlyMap<string, Promise<RunningMember>>> {
    const processes = await findMemberProcesses(this.#dir, config).catch(() => []);
    return new Map(
      processes.filter(({ state }) => state !== 'down').map((node) => [node.id, this.#ask(node)]),
    );
  }

  async #ask({ id: name, pid, state }: MemberWithProcess): Promise<RunningMember> {
    const id = asNodeId(name);
    const status =
      state === 'up' ? await this.#askStatus(id, STATUS_TIMEOUT_MS, this.#request.signal) : null;
    return {
      id,
      pid,
      status,
      isPaused: state === 'paused',
      lacksLog: !mayHoldLog(clusterFilePaths.data(this.#dir, id)),
    };
  }

  #askStatus(
    id: NodeId,
    deadlineMs: number,
    signal: AbortSignal | undefined,
  ): Promise<MemberStatus | null> {
    return this.#client
      .status(id, { deadlineMs, retry: false, ...(signal && { signal }) })
      .catch(() => null);
  }

  /**
   * Waits for the stopping nodes that are paused or silent. Null if a majority begins to serve
   * while one of them is silent.
   */
  async #askAgain(
    config: ClusterConfig,
    members: readonly RunningMember[],
  ): Promise<readonly RunningMember[] | null> {
    const ended = new AbortController();
    const signal = AbortSignal.any([
      ended.signal,
      ...(this.#request.signal ? [this.#request.signal] : []),
    ]);
    const answers = Promise.all(members.map((member) => this.#askPatiently(member, signal)));
    const hasSilent = members.some(
      (member) => this.#isStopping(member.id) && this.#isAwaited(member),
    );
    if (hasSilent) {
      void this.#awaitMajority(config, signal).then((serves) => serves && ended.abort());
    }

    const found = await answers;
    const serves = ended.signal.aborted;
    ended.abort();
    return serves ? null : found.filter((member) => member !== null);
  }

  async #awaitMajority(config: ClusterConfig, signal: AbortSignal): Promise<boolean> {
    const serves = async (): Promise<boolean> =>
      hasServingMajority(await Promise.all((await this.#askAll(config)).values()));
    return (await poll(serves, { timeoutMs: BUSY_TIMEOUT_MS, signal })) !== null;
  }

  /** Null if the node has ended meanwhile. */
  async #askPatiently(member: RunningMember, signal: AbortSignal): Promise<RunningMember | null> {
    if (!this.#isStopping(member.id)) return member;
    if (this.#needsResuming(member)) return this.#resumeAndAsk(member, signal);
    return this.#isAwaited(member) ? this.#awaitAnswer(member, signal) : member;
  }

  async #awaitAnswer(member: RunningMember, interrupt: AbortSignal): Promise<RunningMember | null> {
    const timeoutMs = BUSY_TIMEOUT_MS - STATUS_TIMEOUT_MS;
    const signal = AbortSignal.any([interrupt, AbortSignal.timeout(timeoutMs)]);
    const ask = async (): Promise<MemberStatus | 'ended' | null> => {
      const status = await this.#askStatus(member.id, timeoutMs, signal);
      return (
        status ?? ((await findNodeProcess(this.#dir, member.id)).state === 'down' ? 'ended' : null)
      );
    };

    const answer = await poll(ask, { timeoutMs, signal });
    return answer === 'ended' ? null : { ...member, status: answer };
  }

  /**
   * A paused node notices that its files were replaced only once it runs. The stop would resume it
   * too.
   */
  async #resumeAndAsk(paused: RunningMember, signal: AbortSignal): Promise<RunningMember | null> {
    if ((await resumeNode(this.#dir, paused.id).catch(() => null)) === null) return paused;
    this.#resumed.push(paused);

    const member = await this.#awaitAnswer({ ...paused, isPaused: false }, signal);
    if (member === null || member.status === null || isEndangered(member)) return member;

    const findHalt = async (): Promise<MemberStatus | null> => {
      const status = await this.#askStatus(member.id, BUSY_TIMEOUT_MS, signal);
      return hasLostFiles(status?.halted ?? null) ? status : null;
    };
    return {
      ...member,
      status: (await poll(findHalt, { timeoutMs: HALT_TIMEOUT_MS, signal })) ?? member.status,
    };
  }
}
