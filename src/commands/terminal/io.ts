/** The streams, the environment and the clusters that a command uses. Tests pass their own. */

import { lazyValue } from '../../base/once.ts';
import type { TypedFlags } from '../../base/text/advised-line.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import { isPath } from '../../hosting/local/folder/home.ts';
import type { ProgramFlags } from '../program-commands.ts';
import { isEtcdUrl, readEtcdCredentials } from './etcd-target.ts';
import type { Connection } from './remote-clusters.ts';
import { StandardOutput } from './standard-output.ts';

export interface TextSink {
  write(text: string | Uint8Array): boolean;
  once(event: 'drain', listener: () => void): unknown;
  /** Resolves when everything is written, and rejects with an OutputError if it never will be. */
  flush?(): Promise<void>;
  on?(event: 'resize', listener: () => void): unknown;
  off?(event: 'resize', listener: () => void): unknown;
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
}

/**
 * Selects a local cluster by name, one on several machines by its `init` folder, or any by its
 * URLs.
 */
export interface ClusterTarget extends Connection {
  readonly home: string | null;
  /** `--cluster` and `--home` as they were typed, without preferences and defaults. */
  readonly named?: { readonly cluster: string | null; readonly home: string | null };
}

export interface CliDriverOptions {
  readonly watch: boolean;
  readonly ownsNodes?: boolean;
  /** Whether the cluster driver refuses changes until the user allows them. Default false. */
  readonly isReadOnly?: boolean;
  /** Whether the folder of `init` opens its cluster even if no node answers. Default false. */
  readonly mayBeSilent?: boolean;
  /**
   * The node whose own data the command reads, even if a restore or a recovery has replaced its
   * cluster.
   */
  readonly readsNode?: string | undefined;
  /** How long a remote node of this store may take to answer while the cluster is opened. */
  readonly timeoutMs?: number;
}

export interface CliIo {
  readonly out: TextSink;
  readonly err: TextSink;
  readonly input: NodeJS.ReadStream;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly open: (target: ClusterTarget, options: CliDriverOptions) => Promise<ClusterDriver>;
}

export interface GlobalCliOptions extends ClusterTarget {
  /** The typed flags that select the cluster, for advised lines. */
  readonly clusterFlags: TypedFlags;
  readonly json: boolean;
  readonly table?: boolean;
  readonly color: boolean;
  readonly quiet: boolean;
  readonly yes: boolean;
  /**
   * The error of a preferences file that may select a cluster but cannot be read; null if there is
   * none.
   */
  readonly unclear?: string | null;
}

/** One call from the command line. `Name` types its flags. */
export type CliCommandInvocation<Name extends keyof ProgramFlags = never> = Invocation<
  [Name] extends [never] ? object : ProgramFlags[Name]
>;

interface Invocation<Flags> {
  readonly io: CliIo;
  readonly globals: GlobalCliOptions;
  readonly args: readonly string[];
  readonly flags: Flags;
  /** The flags as words of a Unix shell, for advice that repeats the command. */
  readonly flagWords: readonly string[];
}

export interface ProcessIo extends CliIo {
  readonly out: StandardOutput;
}

const standardOutput = lazyValue(() => new StandardOutput());

export function createProcessIo(): ProcessIo {
  return {
    out: standardOutput(),
    err: process.stderr,
    // Node sets the stream up at the first access, which most commands can spare.
    get input() {
      return process.stdin;
    },
    env: process.env,
    open: openTarget,
  };
}

/**
 * Opens the cluster that a command acts on, behind a write gate, which refuses changes to read-only
 * clusters.
 */
async function openTarget(
  target: ClusterTarget,
  options: CliDriverOptions,
): Promise<ClusterDriver> {
  const { protectWrites, findPinnedLocalName } = await import('./write-access.ts');
  const localName = target.urls.some(isEtcdUrl)
    ? await findPinnedLocalName(process.env, target.home, target.urls)
    : undefined;
  const driver = await applyRemoteName(await openUnprotected(target, options), target);
  return protectWrites(driver, {
    env: process.env,
    isOpen: options.isReadOnly !== true,
    localName,
  });
}

/** Closes the driver and rejects if the name was stored for another cluster. */
async function applyRemoteName(
  driver: ClusterDriver,
  { remote }: ClusterTarget,
): Promise<ClusterDriver> {
  if (remote === undefined) return driver;
  const { describeIdentity, otherClusterError, withRemoteName } = await import(
    './remote-clusters.ts'
  );
  // The id is unknown only if no node has answered.
  const { clusterId = remote.id } = driver;
  if (clusterId === remote.id) return withRemoteName(driver, remote.name);

  await driver.close();
  throw otherClusterError(remote, describeIdentity(driver.status().name, clusterId));
}

async function openUnprotected(
  target: ClusterTarget,
  options: CliDriverOptions,
): Promise<ClusterDriver> {
  if (target.urls.some(isEtcdUrl)) return openEtcdUrls(target, options);
  const { connectByFolder, connectByUrls } = await import('../../drivers/native/open-driver.ts');
  const { mayBeSilent, readsNode, timeoutMs, watch } = options;
  if (target.urls.length > 0) {
    const { UsageError } = await import('../../base/usage-error.ts');
    if (target.tokenFile === null) {
      throw new UsageError('a token is required to connect by URL', {
        next: 'add --token-file FILE',
      });
    }
    const caFile = target.caFile === null ? {} : { caFile: target.caFile };
    return connectByUrls(target.urls, target.tokenFile, { watch, readsNode, timeoutMs, ...caFile });
  }
  if (isPath(target.cluster)) {
    return connectByFolder(target.cluster, { watch, mayBeSilent, readsNode, timeoutMs });
  }

  const home = target.home === null ? {} : { home: target.home };
  const { isInNodeFolder } = await import('../../hosting/local/processes/find-cluster.ts');
  if (
    options.ownsNodes !== true &&
    target.named?.cluster === null &&
    isInNodeFolder({ ...home, name: target.cluster })
  ) {
    return connectByFolder('.', { watch, mayBeSilent, readsNode });
  }

  const { openAnyLocalCluster } = await import('./open-local.ts');
  const { listRemoteNames } = await import('./remote-clusters.ts');
  return openAnyLocalCluster(target.cluster, {
    ...home,
    remoteNames: listRemoteNames(process.env),
    watch: options.watch,
    ownsNodes: options.ownsNodes ?? false,
  });
}

async function openEtcdUrls(
  target: ClusterTarget,
  { watch }: CliDriverOptions,
): Promise<ClusterDriver> {
  const { caFile, etcd, urls } = target;
  const other = urls.find((url) => !isEtcdUrl(url));
  if (other !== undefined) {
    const { UsageError } = await import('../../base/usage-error.ts');
    throw new UsageError(`${other} is not an etcd URL`, {
      next: 'name the members of one cluster: http:// and https:// are etcd',
    });
  }

  const { openEtcdCluster } = await import('../../drivers/etcd/open-etcd.ts');
  const { loginEnvironmentOf } = await import('./remote-clusters.ts');
  return openEtcdCluster(urls, {
    watch,
    credentials: await readEtcdCredentials(etcd, caFile, loginEnvironmentOf(target, process.env)),
  });
}

export function writeWithBackpressure(sink: TextSink, text: string | Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    if (sink.write(text)) resolve();
    else sink.once('drain', () => resolve());
  });
}
