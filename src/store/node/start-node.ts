/** Starts one node: first its disk, then the replica, the port and the connections to peers. Stops them in the reverse order. */

import { randomInt } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { InvariantViolation } from '../../base/assert.ts';
import { asMillis, asNodeId, type Millis, type NodeId } from '../../base/brand.ts';
import { toError } from '../../base/cluster-error.ts';
import { LIMITS } from '../../base/limits.ts';
import { createSeededRandom, type RandomSource } from '../../base/random.ts';
import { readProgramVersion } from '../../base/text/program-version.ts';
import { pause } from '../../base/wait.ts';
import { historyLimitsFor } from '../kv/history.ts';
import { createPublicRpcHandlers } from '../net/api/client-api.ts';
import { LeaderForwarder } from '../net/api/forwarder.ts';
import { ReadPacer } from '../net/api/read-pacer.ts';
import { KeyWatchRegistry } from '../net/api/watches.ts';
import type { EtcdPort, EtcdPortOptions } from '../net/etcd-api/port.ts';
import type { HeartbeatRepeater } from '../net/peers/heartbeat-repeater.ts';
import { PeerTransport } from '../net/peers/peer-transport.ts';
import { CallAdmissionController, DEFAULT_ADMISSION_LIMITS } from '../net/rpc/call-admission.ts';
import type { RpcHandler } from '../net/rpc/rpc-handler.ts';
import { RpcSocket } from '../net/rpc/rpc-socket.ts';
import { type NodeWebSocketServer, startWebSocketServer } from '../net/server.ts';
import type { RaftEvent } from '../raft/messages.ts';
import { describeStateDivergence, type StateDivergence } from '../replica/divergence.ts';
import type { StorageGrowthGuard } from '../replica/growth-guard.ts';
import type { RecoveredNodeState } from '../replica/ports.ts';
import { KvReplica } from '../replica/replica.ts';
import { frequentSnapshotPolicy, staggeredSnapshotPolicy } from '../replica/snapshotter.ts';
import type { MemberStatus } from '../replica/status.ts';
import { StorageError } from '../storage/storage-error.ts';
import { AddressKeeper } from './address-keeper.ts';
import { type ClientLimits, countNodesHere, createClientLimits, createGrowthGuard } from './capacity.ts';
import { clusterSettingsOf, initialMembership } from './config.ts';
import { NodeCredentials } from './credentials.ts';
import { readDivergenceFile, writeDivergenceFile } from './data/divergence-file.ts';
import { encodeFeatures, readFeatures } from './data/features-file.ts';
import { hasFirstStartMark, writeFirstStartMark } from './data/first-start-mark.ts';
import { closeNodeStorage, type NodeStorageHandles, openNodeStorage, type RecoveredNodeStorage } from './data/open-disk.ts';
import { isNodeStateEmpty, logDamageFoundInStorage, refuseNewClusterWithData } from './data/recovered-state.ts';
import { setDataAside } from './data/set-aside.ts';
import { DiskGuard } from './disk-guard.ts';
import { PublishedFaults } from './faults/published-faults.ts';
import { EventLoopDelayMonitor } from './health.ts';
import { LazyMetrics } from './lazy-metrics.ts';
import type { LoadedNodeConfig } from './load-config.ts';
import { MemoryLimitMonitor } from './memory-limits.ts';
import { createNodeLogger, type NodeLogger } from './node-log.ts';
import { OpenFileMonitor } from './open-files.ts';
import { PeerMembership } from './peer-membership.ts';
import { NodeEventPublisher } from './publisher.ts';
import { createQuietLogger } from './quiet-log.ts';
import { createRaftTransport } from './raft-transport.ts';
import { systemClock } from './real-clock.ts';
import { collectMemberStatus, type NodeFailures, ReplicaService, type ReplicaServiceOptions } from './service.ts';
import { createNodeHttpStatusPages } from './status-pages.ts';
import { createTraceClock } from './trace/trace-clock.ts';
import { TracePublisher } from './trace/trace-publisher.ts';

export interface RunningNode {
  readonly id: NodeId;
  readonly port: number;
  /** Uses new access tokens and TLS certificates from now on, and ignores other changes. Throws for a foreign authority. */
  replaceCredentials(loaded: LoadedNodeConfig): void;
  /** Applies the faults of the plan file, if the node has one. */
  readFaultPlan(): void;
  /** Reports in the node's status that the credentials could not be read again. */
  noteReloadFailure(error: Error): void;
  /** Stops the node: fails all waiting calls, closes the port and the log, and releases the data directory. */
  stop(): Promise<void>;
}

/** Upper bound of the random number that identifies one start of the node; `randomInt` allows no wider range. */
const MAX_INCARNATION = 2 ** 48 - 1;

const MAX_ERROR_LENGTH = 400;
/** How long a node with a failed disk looks for lost files before it exits. */
const LAST_CHECK_MS = 1_000;

/** What an operator has confirmed for this start of the node. Default: nothing. */
export interface NodeStartConfirmations {
  /** The node starts with the undamaged part of its log, although no other node has the rest. */
  readonly acceptLoss?: boolean;
  /** The operator confirms that the cluster is new, so an empty data directory does not mean that data was lost. */
  readonly isNewCluster?: boolean;
}

export interface NodeStartOptions extends NodeStartConfirmations {
  readonly onFatal: (error: Error) => void;
  /** Called with the term each time this node has become leader and can answer linearizable reads. */
  readonly onServing?: ((term: number) => void) | null;
}

/**
 * Starts a node. Rejects with StorageError, DirectoryLockHeldError, InsecureListenError or a system error, after closing
 * everything it had opened.
 */
export async function startNodeInThisProcess(loaded: LoadedNodeConfig, hooks: NodeStartOptions): Promise<RunningNode> {
  let config = loaded;
  let isStopping = false;
  let refilled: Promise<void> = Promise.resolve();
  /** Moves outdated data aside, and starts again as a node with an empty disk, which the leader fills. */
  const refill = async (): Promise<void> => {
    await started;
    if (isStopping) return;
    let keptIn = '';
    await node.stop(async () => {
      // A simulated power loss would bring the old data back.
      if (config.operationLog !== null) await rm(config.operationLog, { force: true });
      keptIn = await setDataAside(config.dataDir);
    });
    node = await startParts(config, { ...hooks, acceptLoss: false, isNewCluster: false, onRefill, outdatedDisk: { keptIn } });
  };
  const onRefill = (): void => {
    refilled = refilled.then(refill).catch((error) => hooks.onFatal(toError(error)));
  };
  const started = startParts(loaded, { ...hooks, onRefill });
  let node = await started;
  return {
    id: node.id,
    get port() {
      return node.port;
    },
    replaceCredentials: (next) => {
      node.replaceCredentials(next);
      const { accessTokens, tokens, tls, etcdTls } = next;
      config = { ...loaded, accessTokens, tokens, tls, ...(etcdTls !== undefined && { etcdTls }) };
    },
    readFaultPlan: () => node.readFaultPlan(),
    noteReloadFailure: (error) => node.noteReloadFailure(error),
    stop: async () => {
      isStopping = true;
      await refilled;
      await node.stop();
    },
  };
}

interface PartsOptions extends NodeStartOptions, Pick<MemberStatus, 'outdatedDisk'> {
  readonly onRefill: () => void;
}

async function startParts(loaded: LoadedNodeConfig, hooks: PartsOptions): Promise<NodeParts> {
  const startedAt = systemClock.now();
  const log = createQuietLogger(createNodeLogger(loaded.config.id), loaded.config.logLevel);
  for (const warning of loaded.warnings ?? []) log('warn', warning);
  if (hooks.outdatedDisk !== undefined)
    log('warn', 'the disk was outdated: starting again with an empty one', hooks.outdatedDisk);
  const memory = new MemoryLimitMonitor(countNodesHere(loaded.config));
  const { opened, recovered } = await openNodeStorage(loaded, hooks.acceptLoss ?? false, log, memory.fileBytes);
  logDamageFoundInStorage(log, recovered);
  let node: NodeParts | null = null;
  try {
    if (hooks.isNewCluster === true) {
      refuseNewClusterWithData(loaded, recovered);
      writeFirstStartMark(opened.faults.disk, loaded.dataDir, log);
    }
    node = new NodeParts(loaded, { opened, recovered, memory }, log, hooks, startedAt);
    await node.open();
    const { entries, hardState, snapshot, tornBytes } = recovered;
    const from = snapshot?.snapshot.last.index ?? 0;
    log('info', 'serving', { port: node.port, snapshot: from, entries: entries.length, term: hardState.term, tornBytes });
    return node;
  } catch (error) {
    await (node === null ? closeNodeStorage(opened) : node.stop());
    throw error;
  }
}

class NodeParts implements RunningNode {
  readonly id: NodeId;
  readonly #loaded: LoadedNodeConfig;
  readonly #credentials: NodeCredentials;
  readonly #opened: NodeStorageHandles;
  readonly #log: NodeLogger;
  readonly #hooks: PartsOptions;
  readonly #guard: DiskGuard;
  readonly #peers: PeerTransport;
  readonly #transport: HeartbeatRepeater;
  readonly #replica: KvReplica;
  readonly #growth: StorageGrowthGuard;
  readonly #publisher: NodeEventPublisher;
  readonly #trace: TracePublisher;
  readonly #loop = new EventLoopDelayMonitor();
  readonly #openFiles: OpenFileMonitor;
  readonly #limits: ClientLimits;
  readonly #faults: PublishedFaults;
  readonly #forwarder: LeaderForwarder;
  readonly #handlers: ReadonlyMap<string, RpcHandler>;
  readonly #membership: PeerMembership;
  readonly #addresses: AddressKeeper;
  /** What both protocols share. */
  readonly #api: Pick<EtcdPortOptions, 'self' | 'clusterId' | 'service' | 'pace' | 'forwarder'> & {
    readonly admin: ReplicaService;
    readonly watches: KeyWatchRegistry;
  };
  #server: NodeWebSocketServer | null = null;
  #etcd: EtcdPort | null = null;
  readonly #readStatus: () => MemberStatus;
  readonly #metrics = new LazyMetrics(() => this.#readStatus());
  readonly #failures: { -readonly [Name in keyof NodeFailures]: NodeFailures[Name] } = {};
  #begun = false;

  constructor(
    loaded: LoadedNodeConfig,
    { opened, recovered, memory }: RecoveredNodeStorage & { readonly memory: MemoryLimitMonitor },
    log: NodeLogger,
    hooks: PartsOptions,
    startedAt: Millis,
  ) {
    const { config } = loaded;
    const random = createSeededRandom(randomInt(2 ** 32));
    this.id = asNodeId(config.id);
    this.#loaded = loaded;
    this.#opened = opened;
    this.#log = log;
    this.#hooks = hooks;
    this.#credentials = new NodeCredentials(loaded, log);
    this.#openFiles = new OpenFileMonitor(log);
    this.#limits = createClientLimits(config, this.#wireLog);
    this.#trace = new TracePublisher(this.id, createTraceClock());
    const { onRefill, outdatedDisk } = hooks;
    if (outdatedDisk !== undefined) this.#failures.outdatedDisk = outdatedDisk;
    this.#guard = new DiskGuard({ loaded, opened, log, replica: () => this.#replica, transport: () => this.#peers, onRefill });
    this.#peers = this.#createPeers(random);
    this.#transport = this.#createTransport();
    this.#membership = new PeerMembership(loaded, this.#peers, log);
    this.#growth = createGrowthGuard(config, memory, log);
    this.#replica = this.#createReplica(random, recovered);
    this.#addresses = new AddressKeeper(this.#replica, opened.faults.clock);
    const parts: ReplicaServiceOptions = {
      id: this.id,
      cluster: config.clusterName,
      version: readProgramVersion(),
      dataDir: loaded.dataDir,
      replica: this.#replica,
      logStore: opened.logStore,
      links: () => this.#peers.links(),
      urlOf: (peer) => this.#peers.urlOf(peer),
      loop: this.#loop,
      clock: opened.faults.clock,
      growth: this.#growth,
      startedAt,
      certificateEndsAt: () => this.#credentials.certificateEndsAt,
      failures: () => (this.#openFiles.isExhausted ? { ...this.#failures, isOutOfFiles: true } : this.#failures),
    };
    this.#readStatus = this.#createStatusReader(parts);
    this.#publisher = new NodeEventPublisher(this.id, this.#readStatus);
    this.#forwarder = this.#createForwarder();
    this.#faults = new PublishedFaults({
      enabled: config.faults?.enabled === true,
      injector: opened.faults,
      publisher: this.#publisher,
      log,
    });
    const service = new ReplicaService({ ...parts, status: this.#readStatus }, this.#publisher, this.#faults);
    const shared = {
      pace: new ReadPacer().run,
      watches: new KeyWatchRegistry(service, this.#limits.watches),
      forwarder: this.#forwarder,
    };
    this.#api = { self: this.id, clusterId: config.clusterId, service, admin: service, ...shared };
    this.#handlers = this.#createHandlers();
  }

  get port(): number {
    return this.#server?.port ?? 0;
  }

  async open(): Promise<void> {
    const { accessTokens, config, tls } = this.#loaded;
    this.readFaultPlan();
    await this.#guard.start();
    const admission = new CallAdmissionController(DEFAULT_ADMISSION_LIMITS, systemClock);
    const pages = createNodeHttpStatusPages({
      version: readProgramVersion(),
      status: this.#readStatus,
      metrics: () => this.#metrics.load(),
      openMetrics: config.openMetrics === true,
    });
    this.#server = await startWebSocketServer({
      ...config.listen,
      tls,
      self: this.id,
      clusterId: config.clusterId,
      ...this.#membership.serverOptions(this.#replica.members.addresses),
      memberList: () => this.#replica.memberList,
      decidesAlone: () => this.#replica.peerView.decidesAlone,
      onPeerMembers: (peer, list) => this.#replica.onPeerMembers(peer, list),
      judgeDisk: (peer, route) => this.#guard.judge(peer, route),
      leases: config.leaseReads === true,
      tokens: accessTokens,
      connections: this.#limits.connections,
      onAccept: () => admission.accepted(),
      log: this.#wireLog,
      pages,
      onConnection: (socket, identity) => {
        if (identity.role === 'peer') this.#peers.accept(identity.node, socket, identity.route);
        else {
          const { name, role } = identity;
          new RpcSocket(socket, {
            role,
            callerName: name,
            handlers: this.#handlers,
            admission,
            pollMs: this.#limits.connections.pollMs,
            log: this.#wireLog,
            onBug: this.#onBug,
          });
        }
      },
    });
    if (config.etcdApi !== undefined) await this.#openEtcdPort(config.etcdApi, this.#server, { admission, pages });
    this.#peers.start();
    this.#transport.start();
    void this.#metrics.load().then((metrics) => this.#opened.observeSyncs((ms) => metrics.observeSync(ms)));
    // A single-node cluster has elected its leader before the port is open, so whether the node can serve is checked again after
    // opening it.
    this.#reportServing();
  }

  async #openEtcdPort(
    { port, url, noLogin = false }: NonNullable<LoadedNodeConfig['config']['etcdApi']>,
    { authenticator }: NodeWebSocketServer,
    shared: Pick<EtcdPortOptions, 'admission' | 'pages'>,
  ): Promise<void> {
    const { config, configuredMembers = config.members, etcdTls: tls = this.#loaded.tls } = this.#loaded;
    const { hostname } = new URL(configuredMembers.find(({ id }) => id === this.id)?.url ?? '');
    const { EtcdPort } = await import('../net/etcd-api/port.ts');
    const etcd = new EtcdPort({
      ...this.#api,
      host: config.listen.host,
      port,
      tls,
      needsLogin: !noLogin,
      authenticator,
      ...shared,
      url: url ?? `${tls === null ? 'http' : 'https'}://${hostname}:${port}`,
      connections: this.#limits.connections,
      maxStreams: this.#limits.connections.limit.limit + this.#limits.watches.limit,
      term: () => this.#replica.term,
      measure: this.#metrics.measureCall,
      log: this.#wireLog,
      onBug: this.#onBug,
    });
    await etcd.listen();
    this.#etcd = etcd;
  }

  noteReloadFailure({ message }: Error): void {
    this.#failures.reloadFailure = message.slice(0, MAX_ERROR_LENGTH);
  }

  readFaultPlan(): void {
    const { planFile } = this.#loaded;
    if (planFile !== null) this.#faults.readPlan(planFile);
  }

  replaceCredentials(loaded: LoadedNodeConfig): void {
    this.#credentials.replace(loaded);
    delete this.#failures.reloadFailure;
    this.#server?.replaceCredentials(loaded.accessTokens, loaded.tls);
    this.#etcd?.replaceCredentials(loaded.etcdTls ?? loaded.tls);
  }

  async stop(whileLocked?: () => Promise<void>): Promise<void> {
    this.#transport.stop();
    this.#guard.stop();
    this.#credentials.stop();
    this.#addresses.stop();
    this.#replica.stop();
    this.#publisher.stop();
    this.#trace.stop();
    this.#loop.stop();
    this.#openFiles.stop();
    this.#forwarder.close();
    this.#peers.close();
    await Promise.all([this.#server?.close(), this.#etcd?.close()]);
    await this.#membership.close();
    await closeNodeStorage(this.#opened, whileLocked);
  }

  /** An unexpected error in a handler affects only its own call, but a violated invariant stops the node. */
  readonly #onBug = (error: unknown): void => {
    if (error instanceof InvariantViolation) this.#hooks.onFatal(error);
  };

  readonly #wireLog = (
    level: 'debug' | 'info' | 'warn' | 'error',
    message: string,
    detail?: Readonly<Record<string, unknown>>,
  ): void => {
    if (level !== 'debug') this.#log(level, message, detail);
  };

  #createHandlers(): ReadonlyMap<string, RpcHandler> {
    const credentials = (): NodeCredentials['fingerprints'] => this.#credentials.fingerprints;
    const { pollMs } = this.#limits.connections;
    return this.#metrics.measure(createPublicRpcHandlers({ ...this.#api, credentials, pollMs, trace: this.#trace }));
  }

  #createStatusReader(parts: ReplicaServiceOptions): () => MemberStatus {
    const settings = clusterSettingsOf(this.#loaded.config);
    return () => ({
      ...collectMemberStatus(parts),
      settings,
      connections: this.#limits.connections.limit.status(),
      watches: this.#limits.watches.status(),
      ...(this.#etcd && { etcdApi: this.#etcd.status() }),
    });
  }

  #createForwarder(): LeaderForwarder {
    const credentials = this.#credentials;
    return new LeaderForwarder({
      self: this.id,
      get token() {
        return credentials.current.tokens.client;
      },
      get peerToken() {
        return credentials.current.tokens.peer;
      },
      get tls() {
        const { tls } = credentials.current;
        return tls && { ca: tls.ca };
      },
      fate: (from, to) => this.#opened.faults.links.fate(from, to),
      log: this.#wireLog,
    });
  }

  #createPeers(random: RandomSource): PeerTransport {
    const { config, configuredMembers = config.members } = this.#loaded;
    const configuredUrl = (node: string): string | undefined => configuredMembers.find(({ id }) => id === node)?.url;
    const credentials = this.#credentials;
    return new PeerTransport({
      self: this.id,
      clusterId: config.clusterId,
      leases: config.leaseReads === true,
      get token() {
        return credentials.current.tokens.peer;
      },
      peers: config.members
        .filter(({ id }) => id !== config.id)
        .map(({ id, url }) => ({ id: asNodeId(id), url: configuredUrl(id) ?? url })),
      ownUrls: () => {
        const recorded = this.#replica.members.recordedUrl(this.id);
        return recorded === undefined ? [] : [configuredUrl(this.id) ?? recorded, recorded];
      },
      onLocated: (node, url) => this.#addresses.located(node, url),
      get tls() {
        return credentials.current.tls;
      },
      disks: this.#guard,
      random: random.fork('peers'),
      log: this.#wireLog,
      onMessage: (message) => this.#replica.receive(message),
      onDrop: (message) => this.#trace.tracer.dropped(message, 'no-connection'),
      memberList: () => this.#replica.memberList,
      onPeerMembers: (peer, list) => this.#replica.onPeerMembers(peer, list),
      onPeerOpen: (peer) => this.#replica.peerOpened(peer),
      onReached: (peers) => this.#beginCluster(peers),
      onPeerClosed: (peer) => this.#replica.peerClosed(peer),
      isCut: (peer) => this.#opened.faults.links.isCut(peer),
      onRoundTrip: (peer, ms) => this.#metrics.loaded?.observeRoundTrip(peer, ms),
      isOutOfFiles: () => this.#openFiles.isExhausted,
      onDialFailed: (peer) => this.#metrics.loaded?.countPeerFailure(peer),
    });
  }

  /** Lets the first member of a new cluster campaign as soon as it is connected to a majority. */
  #beginCluster(reached: number): void {
    const { members } = this.#loaded.config;
    if (this.#begun || this.#hooks.isNewCluster !== true || members[0]?.id !== this.id || 1 + reached <= members.length / 2)
      return;
    this.#begun = true;
    this.#replica.campaign();
  }

  /** Calls `onServing` once a linearizable read succeeds: the leader has then committed an entry of its own term. */
  #reportServing(): void {
    const { onServing = null } = this.#hooks;
    const { role, term } = this.#replica.coreStatus();
    if (onServing === null || this.#server === null || role !== 'leader') return;
    const deadline = asMillis(this.#opened.faults.clock.now() + LIMITS.requestDeadlineMs);
    this.#replica.read(deadline, ({ ok }) => {
      if (ok) onServing(term);
    });
  }

  #createTransport(): HeartbeatRepeater {
    const parts = { config: this.#loaded.config, links: this.#opened.faults.links, trace: this.#trace };
    return createRaftTransport(this.#peers, { ...parts, replica: () => this.#replica });
  }

  #createReplica(random: RandomSource, recovered: RecoveredNodeState): KvReplica {
    const { config } = this.#loaded;
    const divergence = readDivergenceFile(this.#loaded.dataDir);
    if (divergence !== null) this.#log('error', describeStateDivergence(this.id, divergence), { ...divergence });
    const { electionMs = LIMITS.electionMs, historyChanges = config.etcdApi && LIMITS.etcdHistoryChanges } = config;
    const voters = config.members.map(({ id }) => asNodeId(id));
    return new KvReplica({
      id: this.id,
      configuration: initialMembership(config),
      version: readProgramVersion(),
      recovered,
      clock: this.#opened.faults.clock,
      random: random.fork('raft'),
      logStore: this.#opened.logStore,
      snapshots: this.#opened.snapshots,
      snapshotPolicy:
        config.snapshotEntries === undefined
          ? staggeredSnapshotPolicy(voters.indexOf(this.id), voters.length)
          : frequentSnapshotPolicy(config.snapshotEntries),
      ...(historyChanges === undefined ? {} : { historyLimits: historyLimitsFor(historyChanges) }),
      refusesGrowth: (dataBytes) => this.#growth.refuses(dataBytes),
      transport: this.#transport,
      tracer: this.#trace.tracer,
      incarnation: randomInt(MAX_INCARNATION),
      isNewCluster: this.#hooks.isNewCluster === true || (isNodeStateEmpty(recovered) && hasFirstStartMark(this.#loaded.dataDir)),
      heartbeatMs: config.heartbeatMs ?? LIMITS.heartbeatMs,
      electionMs,
      ...(config.leaseReads === true ? { leaseMs: electionMs * LIMITS.leaseShare } : {}),
      divergence,
      knownFeatures: readFeatures(this.#loaded.dataDir),
      onFeatures: (known) => this.#opened.features.set(encodeFeatures(known)),
      onMembers: (members, isCommitted) => this.#membership.follow(members, isCommitted, this.#server),
      onDivergence: (divergence) => this.#reportDivergence(divergence),
      onChange: () => this.#publisher.changed(),
      onEvent: (event) => {
        this.#publisher.raft(event);
        this.#metrics.loaded?.observeRaftEvent(event);
        if (event.type === 'repair' && event.state === 'done')
          this.#log('info', 'repaired: the log is complete again', { since: event.since });
        if (event.type === 'snapshot') this.#noteSnapshot(event);
        if (event.type !== 'role') return;
        this.#log('info', 'role', { ...event, type: undefined });
        if (event.role === 'leader') this.#reportServing();
      },
      onTrouble: (error) => this.#snapshotFailed(error),
      onHistoryLost: (error) => this.#historyLost(error),
      halted: this.#opened.ownDisk.halt,
      onHalt: (halt) => {
        this.#guard.halted(halt);
        this.#publisher.changed();
      },
      onFatal: (error) => void this.#replicaFailed(error),
    });
  }

  /** The replica has stopped. If its files are gone, the process stays, since it has the only copy of the data. */
  async #replicaFailed(error: Error): Promise<void> {
    if (error instanceof StorageError) {
      // The first check may have begun before the files went.
      await Promise.race([this.#guard.checkFiles().then(() => this.#guard.checkFiles()), pause(LAST_CHECK_MS)]);
      if (this.#guard.isHalted) return;
    }
    this.#hooks.onFatal(error);
  }

  #noteSnapshot(event: Extract<RaftEvent, { type: 'snapshot' }>): void {
    this.#log('info', 'snapshot', { ...event, type: undefined });
    if (event.state !== 'sending') delete this.#failures.snapshotFailure;
    if (event.state !== 'installed' || this.#opened.snapshots.newest?.historyBytes !== undefined) return;
    const causes = 'the leader has none, or a member runs an older release or has not started yet';
    this.#log('warn', `the snapshot came without history, so earlier revisions count as compacted here: ${causes}`);
  }

  #historyLost(error: Error): void {
    const text = error instanceof StorageError ? `${error.file}: ${error.detail}` : error.message;
    this.#log('warn', 'a snapshot has no usable history: after it is loaded, earlier revisions count as compacted', {
      error: text,
    });
  }

  #snapshotFailed({ message }: Error): void {
    this.#failures.snapshotFailure = {
      error: message.slice(0, MAX_ERROR_LENGTH),
      count: (this.#failures.snapshotFailure?.count ?? 0) + 1,
    };
    this.#metrics.loaded?.countSnapshotFailure();
    this.#log('warn', 'a snapshot failed and will be repeated', { error: message });
  }

  #reportDivergence(divergence: StateDivergence | null): void {
    if (divergence === null) {
      this.#log('info', 'the data agrees with the other nodes again');
      return;
    }
    const text = describeStateDivergence(this.id, divergence);
    this.#log(divergence.stopped ? 'error' : 'warn', text, { ...divergence });
    if (!divergence.stopped) return;
    writeDivergenceFile(this.#opened.faults.disk, this.#loaded.dataDir, divergence, (error) => {
      if (error !== null) this.#log('warn', 'cannot save the divergence for the next start', { error: error.message });
    });
  }
}
