import { lazyValue } from '../../../base/once.ts';
import type { RandomSource } from '../../../base/random.ts';
import { readProgramVersion } from '../../../base/text/program-version.ts';
import type { KeyRule } from '../../../protocol/keys/key-rights.ts';
import { TokenLimits } from '../../../store/net/access/token-limits.ts';
import type { AccessToken } from '../../../store/net/handshake-authenticator.ts';
import type { NodeConfig } from '../../../store/node/config/config.ts';
import type { LoadedNodeConfig } from '../../../store/node/config/load-config.ts';
import { chooseInitialMembers, readMembersFile } from '../../../store/node/config/members-file.ts';
import type { FileReader } from '../../../store/node/data/file-reader.ts';
import type {
  EtcdApiHost,
  MemoryMonitor,
  NodeHost,
  NodeProbe,
  ProcessMonitor,
} from '../../../store/node/host.ts';
import type { NodeLogger } from '../../../store/node/log/node-log.ts';
import { CONFIG_DIR, DATA_DIR, type SimDisk } from './disk.ts';
import type { SimNodeRaftSettings } from './node-settings.ts';
import type { SimPorts } from './sim-ports.ts';
import type { SimProcess } from './sim-process.ts';

export const SIM_CLUSTER_ID = '0123456789abcdef0123456789abcdef';
export const SIM_CLUSTER_NAME = 'virtual';
export const SIM_TOKENS = {
  client: 'client-token',
  admin: 'admin-token',
  peer: 'peer-token',
} as const;

const ACCESS_TOKENS: readonly AccessToken[] = (['client', 'admin', 'peer'] as const).map(
  (role) => ({
    role,
    name: role,
    token: SIM_TOKENS[role],
  }),
);

/** Nodes list a client under the name of its token. */
export function createLimitedToken(name: string, rules: readonly KeyRule[]): AccessToken {
  return {
    role: 'client',
    name,
    token: `limited-${name}`,
    limits: new TokenLimits({ name, rules }, `${name}-secret`),
  };
}

const programVersion = lazyValue(readProgramVersion);

const GIB = 2 ** 30;
/** A simulated process has enough resources for its clients, and measures nothing. */
const IDLE_PROCESS: ProcessMonitor = {
  resources: { files: 65_536, memoryBytes: GIB, heapBytes: GIB },
  isOutOfFiles: false,
  usage: () => ({ loopDelay: { p99Ms: 0, maxMs: 0 }, memoryBytes: 0 }),
  stop: () => {},
};

export interface SimHostParts {
  readonly self: SimProcess;
  readonly ports: SimPorts;
  readonly disk: SimDisk;
  readonly random: RandomSource;
  readonly probe: NodeProbe;
  readonly log: NodeLogger;
  readonly memory: MemoryMonitor;
  readonly etcdApi?: EtcdApiHost | undefined;
}

export function createSimHost({
  self,
  ports,
  disk,
  random,
  probe,
  log,
  memory,
  etcdApi,
}: SimHostParts): NodeHost {
  const { clock, dial } = ports.dialHostOf(self);
  const { port } = disk;
  const randomByte = (): string => random.integer(0, 256).toString(16).padStart(2, '0');
  return {
    clock: { ...clock, soon: clock.nextTurn },
    traceClock: { now: clock.wallTime, after: clock.after },
    version: programVersion(),
    hasMetrics: false,
    files: disk.files,
    configDisk: disk.configPort,
    probe,
    etcdApi,
    createRandom: () => random.fork(String(random.next())),
    randomHex: (bytes) => Array.from({ length: bytes }, randomByte).join(''),
    createLogger: () => log,
    claimFolder: async () => ({
      disk: port,
      stopRecording: async () => port,
      release: async () => {},
    }),
    dial,
    listen: async (options) => ports.listen(self, options),
    // Code takes no virtual time, so no turn is long.
    onClientWork: () => () => {},
    monitorMemory: () => memory,
    monitorProcess: () => IDLE_PROCESS,
  };
}

export interface SimNodeJson extends SimNodeRaftSettings {
  readonly id: string;
  readonly leaseReads: boolean;
  readonly servesEtcdApi?: boolean;
  readonly limitedTokens?: readonly AccessToken[] | undefined;
  /** A simulated operator can lift the quota without a restart. */
  readonly readQuota: () => number | null;
}

/**
 * What `loadNodeConfig` would return for this node.json, and for the members.json on the machine.
 */
export function loadSimConfig(json: SimNodeJson, files: FileReader): LoadedNodeConfig {
  const { id, members, joins, heartbeatMs, electionMs, leaseReads, readQuota } = json;
  const config: NodeConfig = {
    id,
    clusterId: SIM_CLUSTER_ID,
    clusterName: SIM_CLUSTER_NAME,
    listen: { host: id, port: 80 },
    members: chooseInitialMembers(members, readMembersFile(CONFIG_DIR, files)),
    joins,
    logLevel: 'warn',
    dataDir: DATA_DIR,
    tokens: SIM_TOKENS,
    heartbeatMs,
    electionMs,
    leaseReads,
    ...(json.servesEtcdApi === true && { etcdApi: { port: 2379 } }),
    get quotaBytes() {
      return readQuota() ?? undefined;
    },
  };

  const secrets = {
    tokens: SIM_TOKENS,
    accessTokens: [...ACCESS_TOKENS, ...(json.limitedTokens ?? [])],
    tls: null,
  };

  return {
    config,
    dataDir: DATA_DIR,
    folder: CONFIG_DIR,
    planFile: null,
    operationLog: null,
    configuredMembers: members,
    ...secrets,
  };
}
