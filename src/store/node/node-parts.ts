/** Connects the parts of a running node: the replica, the ports and the links to peers. Stops them in the reverse order. */

import { InvariantViolation } from '../../base/assert.ts';
import { asMillis, asNodeId, type Millis, type NodeId } from '../../base/brand.ts';
import { sleep } from '../../base/clock.ts';
import { defined } from '../../base/defined.ts';
import { LIMITS } from '../../base/limits.ts';
import type { RandomSource } from '../../base/random.ts';
import { FaultyTransport } from '../fault/faulty-transport.ts';
import { historyLimitsFor } from '../kv/history.ts';
import { createPublicRpcHandlers } from '../net/api/client-api.ts';
import { Forwarder } from '../net/api/forwarder.ts';
import { ReadPacer } from '../net/api/read-pacer.ts';
import { WatchRegistry } from '../net/api/watch-registry.ts';
import { NO_LIFE } from '../net/clients/client-name.ts';
import { ClientTable } from '../net/clients/client-table.ts';
import type { EtcdPort, EtcdPortOptions } from '../net/etcd-api/port.ts';
import type { ClientIdentity } from '../net/handshake-authenticator.ts';
import type { HeartbeatRepeater } from '../net/peers/heartbeat-repeater.ts';
import { PeerTransport } from '../net/peers/peer-transport.ts';
import { CallAdmission, DEFAULT_ADMISSION_LIMITS } from '../net/rpc/call-admission.ts';
import type { RpcHandler } from '../net/rpc/rpc-handler.ts';
import { RpcSocket } from '../net/rpc/rpc-socket.ts';
import { ServedSockets } from '../net/rpc/served-sockets.ts';
import type { FrameSocket } from '../net/socket.ts';
import type { RaftMessage } from '../raft/messages.ts';
import type { GrowthGuard } from '../replica/growth-guard.ts';
import type { ReplicaOptions } from '../replica/options.ts';
import type { RecoveredNodeState } from '../replica/ports.ts';
import { Replica } from '../replica/replica.ts';
import { frequentSnapshotPolicy, staggeredSnapshotPolicy } from '../replica/snapshotter.ts';
import { describeStateDivergence } from '../replica/state-comparison.ts';
import type { MemberStatus } from '../replica/status.ts';
import type { DropReason } from '../replica/trace.ts';
import { StorageError } from '../storage/storage-error.ts';
import { AddressKeeper } from './address-keeper.ts';
import { type ClientLimits, createClientLimits, createGrowthGuard } from './capacity.ts';
import { clusterSettingsOf, initialMembership } from './config.ts';
import { NodeCredentials } from './credentials.ts';
import { readDivergenceFile } from './data/divergence-file.ts';
import { encodeFeatures, readFeatures } from './data/features-file.ts';
import { hasFirstStartMark } from './data/first-start-mark.ts';
import { closeNodeStorage, type NodeStorageHandles, type RecoveredNodeStorage } from './data/open-disk.ts';
import { isNodeStateEmpty } from './data/recovered-state.ts';
import { DiskGuard } from './disk-guard.ts';
import { PublishedFaults } from './faults/published-faults.ts';
import type { HealthMonitor } from './health/health-monitor.ts';
import type { ClaimedFolder, MemoryMonitor, NodeHost, NodeListener, ProcessMonitor } from './host.ts';
import { LazyMetrics } from './lazy-metrics.ts';
import type { LoadedNodeConfig } from './load-config.ts';
import type { NodeLogger } from './node-log.ts';
import { stopInOrder } from './orderly-stop.ts';
import { PeerMembership } from './peer-membership.ts';
import { NodePublisher } from './publisher.ts';
import { createRaftTransport } from './raft-transport.ts';
import { MAX_ERROR_LENGTH, ReplicaReporter } from './replica-reporter.ts';
import { collectMemberStatus, type NodeFailures, ReplicaService, type ReplicaServiceOptions } from './replica-service.ts';
import { createNodeHttpStatusPages } from './status-pages.ts';
import { TracePublisher } from './trace/trace-publisher.ts';

/** The length of the random number that identifies one start of the node. */
const INCARNATION_BYTES = 6;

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
  /** Whether the first member of a new cluster campaigns as soon as it reaches a majority. Default: true. */
  readonly campaignsAtOnce?: boolean;
  readonly onFatal: (error: Error) => void;
  /** Called with the term each time this node has become leader and can answer linearizable reads. */
  readonly onServing?: ((term: number) => void) | null;
}

export interface PartsOptions extends NodeStartOptions, Pick<MemberStatus, 'outdatedDisk'> {
  readonly onRefill: () => void;
}

export class NodeParts {
  readonly id: NodeId;
  readonly #host: NodeHost;
  readonly #loaded: LoadedNodeConfig;
  readonly #credentials: NodeCredentials;
  readonly #opened: NodeStorageHandles;
  readonly #log: NodeLogger;
  readonly #hooks: PartsOptions;
  readonly #guard: DiskGuard;
  /** Whether the disk is empty, and an operator has confirmed that the cluster is new. */
  readonly #isFirstStart: boolean;
  readonly #peers: PeerTransport;
  readonly #faultyTransport: FaultyTransport;
  readonly #transport: HeartbeatRepeater;
  readonly #replica: Replica;
  readonly #growth: GrowthGuard;
  readonly #publisher: NodePublisher;
  readonly #trace: TracePublisher;
  readonly #process: ProcessMonitor;
  readonly #health: HealthMonitor | undefined;
  readonly #limits: ClientLimits;
  readonly #clients: ClientTable;
  readonly #faults: PublishedFaults;
  readonly #forwarder: Forwarder;
  readonly #handlers: ReadonlyMap<string, RpcHandler>;
  readonly #membership: PeerMembership;
  readonly #addresses: AddressKeeper;
  /** The parts that both protocols share. */
  readonly #api: Pick<EtcdPortOptions, 'self' | 'clusterId' | 'service' | 'pace' | 'forwarder'> & {
    readonly admin: ReplicaService;
    readonly watches: WatchRegistry;
  };
  readonly #served: ServedSockets;
  #server: NodeListener | null = null;
  #etcd: EtcdPort | null = null;
  readonly #readStatus: () => MemberStatus;
  readonly #metrics = new LazyMetrics(() => this.#readStatus());
  readonly #reporter: ReplicaReporter;
  #reloadFailure: string | undefined;
  #hasCampaigned = false;

  constructor(
    host: NodeHost,
    loaded: LoadedNodeConfig,
    { opened, recovered, memory }: RecoveredNodeStorage & { readonly memory: MemoryMonitor },
    log: NodeLogger,
    hooks: PartsOptions,
    startedAt: Millis,
  ) {
    const { config } = loaded;
    const { clock } = host;
    const random = host.createRandom();
    this.#host = host;
    this.id = asNodeId(config.id);
    this.#loaded = loaded;
    this.#opened = opened;
    this.#log = log;
    this.#hooks = hooks;
    this.#credentials = new NodeCredentials(loaded, log, clock);
    this.#process = host.monitorProcess(config, log);
    const stalledMs = (): number => this.#process.stalledMs ?? 0;
    this.#health = host.monitorHealth?.({ dataDir: loaded.dataDir, neededFiles: opened.neededFiles, stalledMs, log });
    this.#limits = createClientLimits(config, this.#process.resources, this.#wireLog, clock);
    this.#trace = new TracePublisher(this.id, host.traceClock);
    this.#reporter = new ReplicaReporter({ id: this.id, dataDir: loaded.dataDir, opened, log, metrics: this.#metrics });
    const isConfirmed = hooks.isNewCluster === true || hasFirstStartMark(host.files, loaded.dataDir);
    this.#isFirstStart = isConfirmed && isNodeStateEmpty(recovered);
    this.#guard = this.#createGuard(recovered);
    this.#peers = this.#createPeers(random);
    const transport = new FaultyTransport(this.#peers, opened.faults.links, clock);
    transport.onDrop = (message) => this.#onDrop(message, 'link-fault');
    this.#faultyTransport = transport;
    this.#transport = createRaftTransport(transport, { config, clock, replica: () => this.#replica });
    this.#membership = new PeerMembership(host, loaded, this.#peers, log);
    this.#growth = createGrowthGuard(config, memory, log, clock);
    this.#replica = this.#createReplica(random, recovered);
    this.#addresses = new AddressKeeper(this.#replica, opened.faults.clock);
    const parts = this.#serviceOptions(startedAt);
    this.#readStatus = this.#createStatusReader(parts);
    this.#publisher = new NodePublisher(this.id, this.#readStatus, clock);
    this.#forwarder = this.#createForwarder();
    const enabled = config.faults?.enabled === true;
    this.#faults = new PublishedFaults({ enabled, injector: opened.faults, publisher: this.#publisher, log });
    const hasLease = (lease: string): boolean => this.#replica.machine.leaseIds.find(lease) !== null;
    this.#clients = new ClientTable(opened.faults.clients, hasLease, clock);
    const { writerOf } = this.#clients;
    const service = new ReplicaService(
      { ...parts, status: this.#readStatus, writerOf, probe: host.probe?.calls },
      this.#publisher,
      this.#faults,
    );
    const watches = new WatchRegistry(service, clock, this.#limits.watches);
    const shared = { pace: new ReadPacer(clock, () => this.#replica.machine.isBusy).run, watches, forwarder: this.#forwarder };
    this.#api = { self: this.id, clusterId: config.clusterId, service, admin: service, ...shared };
    this.#handlers = this.#createHandlers();
    this.#served = new ServedSockets(clock, () => Math.max(0, ...this.#peers.links().map(({ rttMs }) => rttMs ?? 0)));
    const probed = { replica: this.#replica, handlers: this.#handlers, status: this.#readStatus };
    host.probe?.onAssembled({ ...probed, faults: opened.faults, transport, trustDisk: () => this.#guard.trust() });
  }

  get port(): number {
    return this.#server?.port ?? 0;
  }

  /** The limits in force, by the names of their settings. */
  get limits(): { readonly maxConnections: number; readonly maxWatches: number } {
    return { maxConnections: this.#limits.connections.limit.limit, maxWatches: this.#limits.watches.limit };
  }

  async open(): Promise<void> {
    const { accessTokens, config, tls } = this.#loaded;
    const { clock } = this.#host;
    this.readFaultPlan();
    await this.#guard.start();
    const admission = new CallAdmission(DEFAULT_ADMISSION_LIMITS, clock);
    const pages = createNodeHttpStatusPages({
      version: this.#host.version,
      status: this.#readStatus,
      metrics: () => this.#metrics.load(),
      openMetrics: config.openMetrics === true,
    });
    this.#server = await this.#host.listen({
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
      memberUrl: (member) => this.#memberUrl(member),
      onAccept: () => admission.accepted(),
      log: this.#wireLog,
      pages,
      onConnection: (socket, identity, isInternal) => {
        if (identity.role !== 'peer') return this.#serveClient(socket, identity, isInternal, admission);
        this.#peers.accept(identity.node, socket, identity.route);
        if (identity.route.claim !== null) this.#health?.links.noteProcess(identity.node, identity.route.claim.process);
      },
    });
    if (config.etcdApi !== undefined) await this.#openEtcdPort(config.etcdApi, this.#server, { admission, pages });
    this.#health?.start();
    this.#peers.start();
    this.#transport.start(this.#host.onClientWork);
    if (this.#host.hasMetrics)
      void this.#metrics.load().then((metrics) => this.#opened.observeSyncs((ms) => metrics.observeSync(ms)));
    // A single-node cluster has elected its leader before the port is open, so whether the node can serve is checked again after
    // opening it.
    this.#reportServing();
  }

  /** During a move, the recorded address is not yet the one at which the member listens. */
  #memberUrl(member: NodeId): string | null {
    const recorded = this.#replica.members.addresses.get(member);
    return recorded === undefined ? null : (this.#peers.urlOf(member) ?? recorded);
  }

  #serveClient(socket: FrameSocket, identity: ClientIdentity, isInternal: boolean, admission: CallAdmission): void {
    const { life, name, role } = identity;
    const ends = { terminate: () => socket.terminate(), whenClosed: (run: () => void) => socket.on('close', run) };
    // Faults are healed with the admin token, so they never affect it here.
    const link = isInternal ? undefined : this.#clients.join({ name, port: 'json-rpc', isExempt: role === 'admin', ...ends });
    const served = new RpcSocket(socket, {
      clock: this.#host.clock,
      role,
      link,
      callerName: name,
      handlers: this.#guard.life.guard(this.#handlers, life),
      admission,
      pollMs: this.#limits.connections.pollMs,
      log: this.#wireLog,
      onBug: this.#onBug,
    });
    this.#served.add(served, isInternal);
    if (life === NO_LIFE) this.#guard.life.greet(served);
  }

  async #openEtcdPort(
    { port, url, noLogin = false }: NonNullable<LoadedNodeConfig['config']['etcdApi']>,
    { authenticator }: NodeListener,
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
      clients: this.#clients,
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
    this.#reloadFailure = message.slice(0, MAX_ERROR_LENGTH);
  }

  readFaultPlan(): void {
    const { planFile } = this.#loaded;
    if (planFile !== null) this.#faults.readPlan(planFile);
  }

  replaceCredentials(loaded: LoadedNodeConfig): void {
    this.#credentials.replace(loaded);
    this.#reloadFailure = undefined;
    this.#server?.replaceCredentials(loaded.accessTokens, loaded.tls);
    this.#etcd?.replaceCredentials(loaded.etcdTls ?? loaded.tls);
  }

  async drain(): Promise<void> {
    const hasFinished = await stopInOrder({
      clock: this.#host.clock,
      electionMs: this.#loaded.config.electionMs ?? LIMITS.electionMs,
      status: () => this.#replica.coreStatus(),
      links: () => this.#peers.links(),
      transferLeadership: (to) => this.#replica.transferLeadership(to),
      refuseForwardedCalls: () => this.#served.refuseForwardedCalls(),
      ports: this.#etcd === null ? [this.#served] : [this.#served, this.#etcd],
    });
    if (!hasFinished) this.#log('info', 'not waiting longer for calls in flight');
    this.#served.close();
  }

  async stop(whileLocked?: (folder: ClaimedFolder) => Promise<void>): Promise<void> {
    this.#transport.stop();
    this.#faultyTransport.close();
    this.#guard.stop();
    this.#credentials.stop();
    this.#addresses.stop();
    this.#replica.stop();
    this.#publisher.stop();
    this.#trace.stop();
    this.#process.stop();
    this.#health?.stop();
    this.#clients.stop();
    this.#forwarder.close();
    this.#peers.close();
    await Promise.all([this.#server?.close(), this.#etcd?.close()]);
    await this.#membership.close();
    await closeNodeStorage(this.#opened, whileLocked);
  }

  /** An unexpected error in a handler affects only its own call, but a violated invariant stops the node. */
  readonly #onBug = (error: unknown): void => {
    this.#host.probe?.onBug(error);
    if (error instanceof InvariantViolation) this.#hooks.onFatal(error);
  };

  readonly #wireLog = (
    level: 'debug' | 'info' | 'warn' | 'error',
    message: string,
    detail?: Readonly<Record<string, unknown>>,
  ): void => {
    if (level !== 'debug') this.#log(level, message, detail);
  };

  #failures(): NodeFailures {
    return defined({
      outdatedDisk: this.#hooks.outdatedDisk,
      reloadFailure: this.#reloadFailure,
      snapshotFailure: this.#reporter.snapshotFailure,
      isOutOfFiles: this.#process.isOutOfFiles || undefined,
    });
  }

  #createHandlers(): ReadonlyMap<string, RpcHandler> {
    const { hostNames } = this.#loaded.config;
    const credentials = (): NodeCredentials['fingerprints'] => this.#credentials.fingerprints;
    const { pollMs } = this.#limits.connections;
    const listClients = (): ReturnType<ClientTable['list']> => this.#clients.list(this.#api.watches.countByClient());
    return this.#metrics.measure(
      createPublicRpcHandlers({
        ...this.#api,
        clock: this.#host.clock,
        credentials,
        heldCalls: this.#clients.heldCalls,
        hostNames,
        listClients,
        pollMs,
        trace: this.#trace,
        trustDisk: () => this.#guard.trust(),
      }),
    );
  }

  #serviceOptions(startedAt: Millis): ReplicaServiceOptions {
    return {
      id: this.id,
      cluster: this.#loaded.config.clusterName,
      version: this.#host.version,
      dataDir: this.#loaded.dataDir,
      replica: this.#replica,
      logStore: this.#opened.logStore,
      links: () => this.#peers.links().map((link) => ({ ...link, ...this.#health?.links.describe(link) })),
      urlOf: (peer) => this.#peers.urlOf(peer),
      host: this.#host,
      process: this.#process,
      clock: this.#opened.faults.clock,
      growth: this.#growth,
      startedAt,
      certificateEndsAt: () => this.#credentials.certificateEndsAt,
      failures: () => this.#failures(),
    };
  }

  #createStatusReader(parts: ReplicaServiceOptions): () => MemberStatus {
    const settings = clusterSettingsOf(this.#loaded.config);
    return () => ({
      ...collectMemberStatus(parts),
      ...defined({ life: this.#guard.life.savedId }),
      ...this.#health?.report(),
      settings,
      connections: this.#limits.connections.limit.status(),
      watches: this.#limits.watches.status(),
      ...(this.#etcd && { etcdApi: this.#etcd.status() }),
    });
  }

  #createGuard({ offset, entries }: RecoveredNodeState): DiskGuard {
    return new DiskGuard({
      host: this.#host,
      loaded: this.#loaded,
      opened: this.#opened,
      log: this.#log,
      isFirstStart: this.#isFirstStart,
      lastIndex: offset.index + entries.length,
      replica: () => this.#replica,
      transport: () => this.#peers,
      onChange: () => this.#publisher.changed(),
      onRefill: this.#hooks.onRefill,
    });
  }

  #createForwarder(): Forwarder {
    const credentials = this.#credentials;
    return new Forwarder(
      {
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
      },
      this.#host,
    );
  }

  #createPeers(random: RandomSource): PeerTransport {
    const { config, configuredMembers = config.members } = this.#loaded;
    const configuredUrl = (node: string): string | undefined => configuredMembers.find(({ id }) => id === node)?.url;
    const credentials = this.#credentials;
    return new PeerTransport({
      host: this.#host,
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
      onPeerSending: (peer) => {
        this.#replica.peerSending(peer);
        this.#transport.repeatReply(peer);
      },
      onDrop: (message) => this.#onDrop(message, 'no-connection'),
      memberList: () => this.#replica.memberList,
      onPeerMembers: (peer, list) => this.#replica.onPeerMembers(peer, list),
      onPeerOpen: (peer) => this.#replica.peerOpened(peer),
      onReached: (peers) => this.#beginCluster(peers),
      onPeerClosed: (peer) => this.#replica.peerClosed(peer),
      isCut: (peer) => this.#opened.faults.links.isCut(peer),
      onRoundTrip: (peer, ms) => {
        this.#metrics.loaded?.observeRoundTrip(peer, ms);
        this.#health?.links.noteRoundTrip(peer, ms);
      },
      isOutOfFiles: () => this.#process.isOutOfFiles,
      onDialFailed: (peer, url, failure) => {
        this.#metrics.loaded?.countPeerFailure(peer);
        this.#health?.links.noteFailure(peer, url, failure);
      },
    });
  }

  /** Lets the first member of a new cluster campaign as soon as it is connected to a majority. */
  #beginCluster(reached: number): void {
    const { members } = this.#loaded.config;
    if (
      this.#hasCampaigned ||
      this.#hooks.isNewCluster !== true ||
      this.#hooks.campaignsAtOnce === false ||
      members[0]?.id !== this.id ||
      1 + reached <= members.length / 2
    )
      return;
    this.#hasCampaigned = true;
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

  #onDrop(message: RaftMessage, reason: DropReason): void {
    this.#trace.tracer.dropped(message, reason);
    this.#host.probe?.onDrop(message, reason);
  }

  #createReplica(random: RandomSource, recovered: RecoveredNodeState): Replica {
    const { config } = this.#loaded;
    const { files, probe, randomHex } = this.#host;
    const divergence = readDivergenceFile(files, this.#loaded.dataDir);
    if (divergence !== null) this.#log('error', describeStateDivergence(this.id, divergence), { ...divergence });
    const { electionMs = LIMITS.electionMs, historyChanges = config.etcdApi && LIMITS.etcdHistoryChanges } = config;
    const voters = config.members.map(({ id }) => asNodeId(id));
    const options: ReplicaOptions = {
      id: this.id,
      configuration: initialMembership(config),
      version: this.#host.version,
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
      incarnation: Number.parseInt(randomHex(INCARNATION_BYTES), 16),
      isNewCluster: this.#isFirstStart,
      heartbeatMs: config.heartbeatMs ?? LIMITS.heartbeatMs,
      electionMs,
      ...(config.leaseReads === true ? { leaseMs: electionMs * LIMITS.leaseShare } : {}),
      divergence,
      knownFeatures: readFeatures(files, this.#loaded.dataDir),
      onFeatures: (known) => this.#opened.features.set(encodeFeatures(known)),
      onMembers: (members, isCommitted) => this.#membership.follow(members, isCommitted, this.#server),
      onDivergence: (divergence) => this.#reporter.onDivergence(divergence),
      onChange: () => this.#publisher.changed(),
      onEvent: (event) => {
        this.#publisher.raft(event);
        this.#reporter.onEvent(event);
        if (event.type === 'role' && event.role === 'leader') this.#reportServing();
      },
      onSnapshotError: (error) => this.#reporter.onSnapshotFailed(error),
      onHistoryLost: (error) => this.#reporter.onHistoryLost(error),
      halted: this.#opened.ownDisk.halt,
      onCommit: () => this.#guard.committed(),
      onHalt: (halt) => this.#guard.halted(halt),
      onFatal: (error) => void this.#onReplicaFailed(error),
    };
    return new Replica(probe?.adjustReplica(options) ?? options);
  }

  /** The replica has stopped. If its files are gone, the process stays, since it has the only copy of the data. */
  async #onReplicaFailed(error: Error): Promise<void> {
    if (error instanceof StorageError) {
      // The first check may have begun before the files were removed.
      await Promise.race([this.#guard.checkFiles().then(() => this.#guard.checkFiles()), sleep(this.#host.clock, LAST_CHECK_MS)]);
      if (this.#guard.hasHaltedForGood) return;
    }
    this.#hooks.onFatal(error);
  }
}
