/**
 * Ties a node to its disk (docs/decisions/0017-one-disk.md): describes the disk to the peers, checks theirs, watches its files,
 * and halts the replica when the disk is not what the node believes.
 */

import type { IncomingHttpHeaders } from 'node:http';
import type { NodeId } from '../../base/brand.ts';
import type { CancelTimer } from '../../base/clock.ts';
import { sameUrl } from '../../base/same-url.ts';
import type { PeerRefusal } from '../net/connection-gate.ts';
import type { PeerRoute } from '../net/handshake.ts';
import type { Applicant } from '../net/peers/disk-judge.ts';
import {
  DISK_HEADERS,
  type DiskClaim,
  type DiskReport,
  decodeDiskRefusal,
  encodeDiskHeader,
} from '../net/peers/disk-messages.ts';
import { PeerDisks } from '../net/peers/peer-disks.ts';
import type { DiskGate, PeerTransport } from '../net/peers/peer-transport.ts';
import { containsVoterMajority, listMemberIds } from '../raft/quorum.ts';
import { describeHalt, type Halt } from '../replica/halt.ts';
import type { KvReplica } from '../replica/replica.ts';
import { createId, type DataPlace, encodeOwnDisk, encodePeerDisks, readPeerDisks } from './data/disk-files.ts';
import { FileWatch } from './data/file-watch.ts';
import type { NodeStorageHandles } from './data/open-disk.ts';
import type { NodeHost } from './host.ts';
import type { LoadedNodeConfig } from './load-config.ts';
import type { NodeLogger } from './node-log.ts';

const CHECK_FILES_MS = 500;
/** Only a node that crashes together with a peer forgets what that peer has acknowledged in this time. */
const SAVE_PEERS_MS = 10_000;

export interface DiskGuardOptions {
  readonly host: NodeHost;
  readonly loaded: LoadedNodeConfig;
  readonly opened: NodeStorageHandles;
  readonly log: NodeLogger;
  readonly replica: () => KvReplica;
  readonly transport: () => PeerTransport;
  /** Called once, when this node's disk is outdated and the node should start again with an empty one. */
  readonly onRefill: () => void;
}

const isOutdated = (halt: Halt | null): boolean => halt?.cause === 'older-disk' || halt?.cause === 'second-copy';
const hasLostFiles = (halt: Halt | null): boolean => halt?.cause === 'files-removed' || halt?.cause === 'files-replaced';

export class DiskGuard implements DiskGate {
  readonly peers: PeerDisks;
  readonly #options: DiskGuardOptions;
  readonly #place: DataPlace;
  readonly #url: string;
  readonly #process: string;
  readonly #files: FileWatch;
  #timers: readonly CancelTimer[] = [];
  #savedPeers: string;
  #refills = false;

  constructor(options: DiskGuardOptions) {
    const { config, configuredMembers = config.members, dataDir } = options.loaded;
    this.#options = options;
    const { host } = options;
    this.#place = { host, dataDir, clusterId: config.clusterId };
    this.#process = createId(this.#place);
    this.#url = configuredMembers.find(({ id }) => id === config.id)?.url ?? '';
    this.#files = new FileWatch(host.files, options.opened.neededFiles);
    this.peers = new PeerDisks({
      known: readPeerDisks(this.#place),
      now: () => host.clock.now(),
      view: (peer) => {
        const { leader, term, commitIndex } = this.#replica.coreStatus();
        const isCurrent = leader !== null && this.#replica.terms(commitIndex, commitIndex)[0] === term;
        return { memberUrl: this.#memberUrl(peer), isCurrent };
      },
      onMilestone: () => this.#savePeers(),
      onRoom: (peer, room) => this.#replica.fullDisk.setPeer(peer, room),
    });
    this.#savedPeers = encodePeerDisks(this.#place, this.peers.known);
  }

  get #replica(): KvReplica {
    return this.#options.replica();
  }

  get isHalted(): boolean {
    return this.#replica.halted !== null;
  }

  async start(): Promise<void> {
    const { halted } = this.#replica;
    if (halted !== null) this.#logHalt(halted);
    await this.checkFiles();
    const { clock } = this.#options.host;
    this.#timers = [
      clock.every(CHECK_FILES_MS, () => void this.checkFiles()),
      clock.every(SAVE_PEERS_MS, () => this.#savePeers()),
    ];
  }

  stop(): void {
    this.#savePeers();
    for (const cancel of this.#timers) cancel();
    this.#timers = [];
  }

  /** Halts the node if its files were removed or replaced. */
  async checkFiles(): Promise<void> {
    const halt = this.isHalted ? null : await this.#files.check();
    if (halt !== null) this.#replica.halt(halt);
  }

  halted(halt: Halt): void {
    const { opened, transport } = this.#options;
    this.#logHalt(halt);
    transport().disconnect();
    // This node must not change the files that have replaced its own.
    if (!hasLostFiles(halt)) opened.ownDiskFile.set(encodeOwnDisk(this.#place, { history: opened.ownDisk.history, halt }));
  }

  report(): DiskReport {
    const { durable, state } = this.#replica.disk;
    return { ...durable, state, room: this.#replica.fullDisk.room };
  }

  headers(peer: NodeId, url: string): Readonly<Record<string, string>> {
    const mayRefill = sameUrl(url, this.#memberUrl(peer)) && this.#canSpare(peer);
    return { [DISK_HEADERS.claim]: encodeDiskHeader(this.#claim()), ...(mayRefill && { [DISK_HEADERS.mayRefill]: '1' }) };
  }

  applicant(peer: NodeId, { claim, ip, urls }: PeerRoute): Applicant {
    return { claim, ip, url: claim?.url ?? urls[0] ?? this.#memberUrl(peer) };
  }

  /** Judges a peer's handshake. Returns null if the peer may connect. */
  judge(peer: NodeId, route: PeerRoute): PeerRefusal | null {
    const { halted } = this.#replica;
    const applicant = this.applicant(peer, route);
    const verdict = halted === null ? this.peers.judge(peer, applicant) : { hint: describeHalt(this.#id, halted) };
    if (verdict === null) return null;
    if (route.mayRefill && isOutdated(halted)) this.#refill();
    // A copy of an older release does not hang up, and would keep getting the messages of its member.
    if (route.claim === null && verdict.cause !== undefined) this.#options.transport().hangUp(peer, applicant.url);
    const { hint, ...refusal } = verdict;
    return { hint, headers: { [DISK_HEADERS.refusal]: encodeDiskHeader({ ...refusal, by: this.#claim() }) } };
  }

  refusedBy(peer: NodeId, headers: IncomingHttpHeaders): 'halted' | 'serving' {
    const refusal = decodeDiskRefusal(headers[DISK_HEADERS.refusal]);
    if (refusal?.by.halt !== undefined) return 'halted';
    // A disk from another history of the cluster takes all the others for outdated, and must not stop them.
    if (refusal?.cause === undefined || this.peers.isOlder(peer, { claim: refusal.by, url: refusal.by.url, ip: '' }))
      return 'serving';
    const { cause, url = this.#url } = refusal;
    this.#replica.halt({ cause, peer, ...(!sameUrl(url, this.#url) && { address: url }) });
    return 'serving';
  }

  get #id(): string {
    return this.#options.loaded.config.id;
  }

  #memberUrl(peer: NodeId): string {
    return this.#replica.members.addresses.get(peer) ?? '';
  }

  #claim(): DiskClaim {
    const replica = this.#replica;
    const { commitIndex, lastIndex, term } = replica.coreStatus();
    return {
      ...this.#options.opened.ownDisk.history,
      process: this.#process,
      url: this.#url,
      state: replica.disk.state,
      last: { term, index: lastIndex },
      committed: { term: replica.terms(commitIndex, commitIndex)[0] ?? 0, index: commitIndex },
      halt: replica.halted?.cause,
    };
  }

  /** Whether no process of `peer` is connected, and each majority includes a connected voter whose disk is intact. */
  #canSpare(peer: NodeId): boolean {
    const { disk, states } = this.#replica;
    if (this.isHalted || states.isStopped || disk.state !== 'whole' || this.peers.stateOf(peer) !== null) return false;
    const { configuration } = this.#replica.coreStatus();
    const doubtful = listMemberIds(configuration).filter((id) => id !== this.#id && this.peers.stateOf(id) !== 'whole');
    return !containsVoterMajority(configuration, new Set(doubtful));
  }

  #refill(): void {
    // A person must see diverged data first, and a node whose files name no other member would lead alone with an empty disk.
    if (this.#refills || this.#replica.states.isStopped || this.#options.loaded.config.members.length === 1) return;
    this.#refills = true;
    this.#options.onRefill();
  }

  #savePeers(): void {
    if (this.#timers.length === 0 || hasLostFiles(this.#replica.halted)) return;
    const text = encodePeerDisks(this.#place, this.peers.known);
    if (text !== this.#savedPeers) this.#options.opened.peerDisksFile.set(text);
    this.#savedPeers = text;
  }

  #logHalt(halt: Halt): void {
    this.#options.log('error', describeHalt(this.#id, halt), { ...halt });
  }
}
